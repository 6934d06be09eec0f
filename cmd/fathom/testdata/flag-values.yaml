apiVersion: v1
kind: Node
metadata:
  name: boss
  creationTimestamp: "2026-03-01T07:00:00Z"
  labels: {node-role.kubernetes.io/control-plane: ""}
  annotations: {node.alpha.kubernetes.io/ttl: "0"}
---
apiVersion: v1
kind: Node
metadata: {name: hand, creationTimestamp: "2026-03-01T07:00:00Z"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: logs, creationTimestamp: "2026-03-01T07:00:00Z"}
rules: [{apiGroups: [""], resources: [pods/log], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: logs, creationTimestamp: "2026-03-01T07:00:00Z"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: logs}
subjects: [{kind: User, name: log-reader}]
---
apiVersion: v1
kind: Event
metadata: {name: a, namespace: shop, creationTimestamp: "2026-03-01T08:00:00Z"}
involvedObject: {apiVersion: v1, kind: Pod, name: ancient, namespace: shop}
type: Warning
reason: Failed
message: timed out
lastTimestamp: "2026-03-01T08:00:00Z"
---
apiVersion: v1
kind: Event
metadata: {name: b, namespace: shop, creationTimestamp: "2026-03-01T12:00:00Z"}
involvedObject: {apiVersion: v1, kind: Pod, name: recent, namespace: shop}
type: Warning
reason: Failed
message: error=refused
lastTimestamp: "2026-03-01T12:00:00Z"
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ancient, namespace: shop, creationTimestamp: "2026-03-01T08:00:00Z"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: recent, namespace: shop, creationTimestamp: "2026-03-01T12:00:00Z"}

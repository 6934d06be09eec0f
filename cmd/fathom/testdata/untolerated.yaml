apiVersion: v1
kind: Node
metadata: {name: plain, creationTimestamp: "1999-06-01T09:00:00Z", uid: plain, labels: {}}
spec: {taints: []}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: cp-one, creationTimestamp: "1999-06-01T09:00:00Z", uid: cp-one, labels: {}}
spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: fast, creationTimestamp: "1999-06-01T09:00:00Z", uid: fast, labels: {pool: fast}}
spec: {taints: [{key: accelerator, effect: NoSchedule}]}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: train, namespace: shop, uid: train, creationTimestamp: "1999-06-01T11:00:00Z"}
spec: {nodeSelector: {pool: fast}, containers: [{name: app, image: "app:1"}]}
status:
  phase: Pending
  conditions:
  - type: PodScheduled
    status: "False"
    reason: Unschedulable
    lastTransitionTime: "1999-06-01T11:00:00Z"
    message: "0/3 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 2 node(s) had untolerated taint(s)."

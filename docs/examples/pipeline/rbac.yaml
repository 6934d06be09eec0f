# The job that checks a pull request only reads, and reads no Secret.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: check
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: deploy
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pipeline-view
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects:
- {kind: ServiceAccount, name: check}
- {kind: ServiceAccount, name: deploy}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: deploy
rules:
# The kinds in your manifests. Only Helm needs delete.
- apiGroups: ["", apps]
  resources: [configmaps, services, deployments]
  verbs: [create, patch, delete]
# Only for Helm, which keeps its releases in Secrets.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: deploy
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: deploy}
subjects:
- {kind: ServiceAccount, name: deploy}

command: who-can delete secrets -n kube-system
identity: [kind, name, binding]
claims: [where, names]
asks:
  - clusterrolebindings.rbac.authorization.k8s.io
  - clusterroles.rbac.authorization.k8s.io
  - rolebindings.rbac.authorization.k8s.io
  - roles.rbac.authorization.k8s.io

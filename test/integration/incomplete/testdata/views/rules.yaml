ref:
  view: rules
  object: {kind: ServiceAccount, namespace: kube-system, name: token-cleaner}
identity: [where, resource]
claims: [get, list, create, delete]
asks:
  - clusterrolebindings.rbac.authorization.k8s.io
  - clusterroles.rbac.authorization.k8s.io
  - rolebindings.rbac.authorization.k8s.io
  - roles.rbac.authorization.k8s.io

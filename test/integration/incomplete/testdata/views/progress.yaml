ref:
  view: progress
  namespace: shop
  object: {gvr: {group: apps, version: v1, resource: deployments}, kind: Deployment, namespace: shop, name: payments}
identity: [name]
needs: [pods]
ignores:
  replicasets.apps: without them, the name of its ReplicaSet shows whose a pod is

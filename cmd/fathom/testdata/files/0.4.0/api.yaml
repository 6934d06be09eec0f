# The items of an API server's lists, by resource. All other lists are empty.
deployments:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, uid: d1, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec:
    replicas: 1
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec: &pod
        containers:
        - {name: app, image: app, resources: {requests: {cpu: "1", memory: 1Gi}, limits: {cpu: "2", memory: 2Gi}}}
pods:
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-7d9c5b6f4-x2k8p
    namespace: shop
    uid: p1
    creationTimestamp: "2026-01-01T00:00:00Z"
    labels: {app: web, pod-template-hash: 7d9c5b6f4}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7d9c5b6f4, uid: r1, controller: true}]
  spec: *pod
  status: {phase: Running, startTime: "2026-01-01T00:00:00Z"}

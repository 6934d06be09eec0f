# A rollback reuses its ReplicaSet, so its time comes from the event.
objects:
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:00:00Z"}
    spec:
      replicas: 2
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - apiVersion: apps/v1
    kind: ReplicaSet
    metadata:
      {name: web-1, namespace: shop, uid: replicaset-shop-web-1, creationTimestamp: "2026-03-01T09:00:00Z",
       annotations: {deployment.kubernetes.io/revision: "3", deployment.kubernetes.io/revision-history: "1"},
       ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-shop-web, controller: true}]}
    spec:
      replicas: 1
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - apiVersion: apps/v1
    kind: ReplicaSet
    metadata:
      {name: web-2, namespace: shop, uid: replicaset-shop-web-2, creationTimestamp: "2026-03-01T10:00:00Z",
       annotations: {deployment.kubernetes.io/revision: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-shop-web, controller: true}]}
    spec:
      replicas: 1
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:2", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - {apiVersion: v1, kind: Event, metadata: {name: e8, namespace: shop, uid: e8}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:00:00Z", firstTimestamp: "2026-03-01T12:00:00Z", message: "Scaled up replica set web-1 from 0 to 1",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}

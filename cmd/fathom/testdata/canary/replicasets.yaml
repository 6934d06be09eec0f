apiVersion: apps/v1
kind: ReplicaSetList
items:
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: api-1
    namespace: shop
    uid: api-1
    creationTimestamp: "1999-06-01T11:50:00Z"
    labels: {app: api}
    annotations: {deployment.kubernetes.io/revision: "2", kubernetes.io/change-cause: TEXT}
    ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: api, uid: api, controller: true}]
  spec:
    replicas: 1
    template: {metadata: {labels: {app: api}}, spec: {containers: [{name: app, image: "api:1"}]}}

apiVersion: apps/v1
kind: DeploymentList
items:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: api, namespace: shop, uid: api, creationTimestamp: "1999-06-01T11:00:00Z", annotations: {kubernetes.io/change-cause: TEXT}}
  spec:
    replicas: 1
    selector: {matchLabels: {app: api}}
    template: {metadata: {labels: {app: api}}, spec: {containers: [{name: app, image: "api:1", args: [TEXT]}]}}
  status: {conditions: [{type: ReplicaFailure, status: "True", reason: FailedCreate, message: TEXT}]}

apiVersion: apps/v1
kind: DeploymentList
metadata: {}
items:
- metadata: {name: web, namespace: shop, uid: web, creationTimestamp: "1999-06-01T09:00:00Z"}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "app:1"}]}}
  status: {replicas: 2, updatedReplicas: 2}
- metadata: {name: stock, namespace: shop, uid: stock, creationTimestamp: "1999-06-01T09:00:00Z"}
  spec:
    replicas: 1
    selector: {matchLabels: {app: stock}}
    template: {metadata: {labels: {app: stock}}, spec: {containers: [{name: app, image: "app:1"}]}}
  status: {replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}

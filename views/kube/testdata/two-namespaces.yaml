apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: prod
  generation: 7
  annotations: {deployment.kubernetes.io/revision: "7"}
spec:
  replicas: 5
  template: {spec: {containers: [{name: app, image: "web:1"}]}}
status: {readyReplicas: 5}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: staging
  generation: 31
  annotations: {deployment.kubernetes.io/revision: "31"}
spec:
  replicas: 5
  template: {spec: {containers: [{name: app, image: "web:2"}]}}
status: {readyReplicas: 1}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: prod}
data: {user: c2hvcA==, word: Y2FuYXJ5LTE=}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: staging}
data: {user: c2hvcA==, word: Y2FuYXJ5LTI=}
---
apiVersion: v1
kind: Service
metadata: {name: a, namespace: prod}
spec: {clusterIP: 10.96.0.7, clusterIPs: [10.96.0.7], ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: b, namespace: staging}
spec: {clusterIP: 10.96.0.8, clusterIPs: [10.96.0.8], ports: [{port: 80}]}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: prod, labels: {topology.kubernetes.io/zone: west}}, spec: {nodeName: worker-a}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: staging, labels: {topology.kubernetes.io/zone: east}}, spec: {nodeName: worker-b}}

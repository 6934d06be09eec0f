# A service's selector has a typo.
# path: typo/web api:80
# stops at: endpoints
apiVersion: v1
kind: Namespace
metadata: {name: typo}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: typo}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: "typo/web:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: typo}
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: main, image: "typo/api:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: typo}
spec: {selector: {app: apj}, ports: [{port: 80, targetPort: http}]}

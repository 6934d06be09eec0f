# A service only serves clients on the node of its pod.
# path: local/web api:80
# stops at: endpoints
apiVersion: v1
kind: Namespace
metadata: {name: local}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: local}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {nodeName: worker-a1, containers: [{name: main, image: "local/web:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: local}
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {nodeName: worker-b1, containers: [{name: main, image: "local/api:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: local}
spec: {internalTrafficPolicy: Local, selector: {app: api}, ports: [{port: 80, targetPort: http}]}

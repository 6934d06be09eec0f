# A short name is used from another namespace.
# path: short/web ledger:80
# stops at: name
apiVersion: v1
kind: Namespace
metadata: {name: short}
---
apiVersion: v1
kind: Namespace
metadata: {name: short-other}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: short}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: "short/web:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger, namespace: short-other}
spec:
  replicas: 1
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec: {containers: [{name: main, image: "short-other/ledger:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: ledger, namespace: short-other}
spec: {selector: {app: ledger}, ports: [{port: 80, targetPort: http}]}

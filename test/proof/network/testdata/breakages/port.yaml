# An ingress names a port that its service does not have.
# path: http://port.example.com/
# stops at: service
apiVersion: v1
kind: Namespace
metadata: {name: port}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: port}
spec:
  replicas: 1
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: main, image: "port/api:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: port}
spec: {selector: {app: api}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: port}
spec: {controller: example.com/port}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: api, namespace: port}
spec:
  ingressClassName: port
  rules: [{host: port.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: api, port: {number: 8080}}}}]}}]

# The service targets the port named http, but the container now calls its port http-web, so the endpoints have no port for it.
# path: renamed-shop/frontend catalog:80
# stops at: endpoints
{apiVersion: v1, kind: Namespace, metadata: {name: renamed-shop}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend, namespace: renamed-shop}
spec:
  selector: {matchLabels: {app: frontend}}
  template:
    metadata: {labels: {app: frontend}}
    spec: {containers: [{name: frontend, image: "example.com/frontend:1.4"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: catalog, namespace: renamed-shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: catalog}}
  template:
    metadata: {labels: {app: catalog}}
    spec: {containers: [{name: catalog, image: "example.com/catalog:2.0", ports: [{name: http-web, containerPort: 8080}, {name: metrics, containerPort: 9090}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: catalog, namespace: renamed-shop}
spec:
  selector: {app: catalog}
  ports: [{name: http, port: 80, targetPort: http}, {name: metrics, port: 9090, targetPort: metrics}]

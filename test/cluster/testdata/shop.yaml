apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {mode: live, region: eu}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        image: web:1
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {port: http}}
        resources: {requests: {cpu: 10m}}
        env: [{name: MODE, valueFrom: {configMapKeyRef: {name: settings, key: mode}}}]

# The behaviour label keeps the simulated kubelet away from these pods, so that the test can write their status.
apiVersion: v1
kind: Namespace
metadata: {name: store}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: store}
data: {mode: fast, colour: red}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: unrelated, namespace: store}
data: {size: small}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: store}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, sandbox.example.io/behaviour: scripted}}
    spec:
      containers:
        - name: app
          image: web:1
          env: [{name: MODE, valueFrom: {configMapKeyRef: {name: settings, key: mode}}}]

apiVersion: v1
kind: Service
metadata: {name: api}
spec:
  selector: {app: apj}
  ports: [{name: main, port: 80, targetPort: 8080}]

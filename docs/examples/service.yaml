apiVersion: v1
kind: Service
metadata:
  name: postgres
  namespace: data
spec:
  selector:
    app: postgresql
  ports:
    - name: sql
      port: 5432

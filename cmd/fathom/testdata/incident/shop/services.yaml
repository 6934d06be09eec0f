apiVersion: v1
kind: ServiceList
metadata: {}
items:
- metadata: {name: front, namespace: shop, uid: front, creationTimestamp: "1999-06-01T09:00:00Z"}
  spec: {selector: {app: web}, ports: [{port: 80}]}

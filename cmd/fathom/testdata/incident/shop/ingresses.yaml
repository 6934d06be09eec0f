apiVersion: networking.k8s.io/v1
kind: IngressList
metadata: {}
items:
- metadata: {name: public, namespace: shop, uid: public, creationTimestamp: "1999-06-01T09:00:00Z"}
  spec:
    rules:
    - host: buy.example.com
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: front, port: {number: 80}}}}]}

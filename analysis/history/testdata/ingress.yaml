# The dependencies of an Ingress include its backend Service, also after that was deleted.
query: {object: {group: networking.k8s.io, kind: Ingress, namespace: shop, name: door}, dependencies: true}
fault: "2026-03-01T12:00:10Z"
objects:
  - {apiVersion: v1, kind: Service, metadata: {name: unrelated, namespace: shop}}
  - apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: door, namespace: shop, uid: door, creationTimestamp: "2026-03-01T09:00:00Z"}
    spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: basket, port: {number: 80}}}}]}}]}
history:
  - {at: "2026-03-01T12:00:00Z", deleted: true, object: {apiVersion: v1, kind: Service, metadata: {name: basket, namespace: shop}}}
  - {at: "2026-03-01T12:00:05Z", deleted: true, object: {apiVersion: v1, kind: Service, metadata: {name: other, namespace: shop}}}

# Paths that break in different ways, for :path, :routes, :reach and :mesh. The mesh is not Linkerd, because its numbers come from the pods,
# whose addresses are made up.
apiVersion: v1
kind: Namespace
metadata: {name: store, labels: {istio-injection: enabled}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: store}
spec:
  replicas: 2
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}, annotations: {sidecar.istio.io/status: "{}"}}
    spec: {containers: [{name: main, image: "store/cart:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: store}
spec: {selector: {app: cart}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock, namespace: store}
spec:
  replicas: 1
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock}, annotations: {sidecar.istio.io/status: "{}"}}
    spec: {containers: [{name: main, image: "store/stock:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: stock, namespace: store}
spec: {selector: {app: stock}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews, namespace: store}
spec:
  replicas: 1
  selector: {matchLabels: {app: reviews}}
  template:
    metadata: {labels: {app: reviews}}
    spec: {containers: [{name: main, image: "store/reviews:1.0", ports: [{name: http, containerPort: 8080}]}]}
---
# Its selector misses the pods.
apiVersion: v1
kind: Service
metadata: {name: reviews, namespace: store}
spec: {selector: {app: review}, ports: [{port: 80, targetPort: http}]}
---
# It names the port of the service, and not that of the pod.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: stock-from-cart, namespace: store}
spec:
  podSelector: {matchLabels: {app: stock}}
  ingress: [{from: [{podSelector: {matchLabels: {app: cart}}}], ports: [{port: 80}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: front, namespace: store}
spec: {gatewayClassName: sample, listeners: [{name: web, protocol: HTTP, port: 80, hostname: "*.example.com"}]}
status: {conditions: [{type: Accepted, status: "True"}, {type: Programmed, status: "True"}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: store, namespace: store}
spec:
  parentRefs: [{name: front}]
  hostnames: [store.example.com]
  rules:
  - matches: [{path: {type: PathPrefix, value: /cart}}]
    backendRefs: [{name: cart, port: 80, weight: 90}, {name: cart-next, port: 80, weight: 10}]
  - matches: [{path: {type: PathPrefix, value: /reviews}}]
    backendRefs: [{name: reviews, port: 80}]
status:
  parents:
  - parentRef: {name: front}
    conditions: [{type: Accepted, status: "True"}, {type: ResolvedRefs, status: "False", reason: BackendNotFound, message: Service store/cart-next not found}]
---
# The route above has the same path, and wins.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: store-old, namespace: store}
spec:
  parentRefs: [{name: front}]
  hostnames: [store.example.com]
  rules: [{matches: [{path: {type: PathPrefix, value: /cart}}], backendRefs: [{name: cart, port: 80}]}]
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: stock-api, namespace: store}
spec: {hostname: api.example.com, prefix: /stock/, service: stock}

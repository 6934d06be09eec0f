# The app's policy admits the ingress controller's namespace by a label "name" that the namespace does not carry.
# path: http://portal.unlabelled.example.com/
# stops at: ingress policy
{apiVersion: v1, kind: Namespace, metadata: {name: unlabelled-ingress, labels: {app.kubernetes.io/name: ingress-nginx}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: unlabelled-portal, labels: {name: unlabelled-portal}}}
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: unlabelled-nginx}, spec: {controller: k8s.io/ingress-nginx}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ingress-nginx-controller, namespace: unlabelled-ingress, labels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}}
  template:
    metadata: {labels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}}
    spec:
      containers:
      - name: controller
        image: registry.k8s.io/ingress-nginx/controller:v1.11.2
        args: [/nginx-ingress-controller, --controller-class=k8s.io/ingress-nginx, --ingress-class=unlabelled-nginx]
        ports: [{name: http, containerPort: 80}, {name: https, containerPort: 443}]
---
apiVersion: v1
kind: Service
metadata: {name: ingress-nginx-controller, namespace: unlabelled-ingress}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}
  ports: [{name: http, port: 80, targetPort: http}, {name: https, port: 443, targetPort: https}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: portal, namespace: unlabelled-portal}
spec:
  selector: {matchLabels: {app: portal}}
  template:
    metadata: {labels: {app: portal}}
    spec: {containers: [{name: portal, image: "example.com/portal:5.2", ports: [{name: http, containerPort: 3000}]}]}
---
{apiVersion: v1, kind: Service, metadata: {name: portal, namespace: unlabelled-portal}, spec: {selector: {app: portal}, ports: [{name: http, port: 80, targetPort: http}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: portal, namespace: unlabelled-portal}
spec:
  ingressClassName: unlabelled-nginx
  rules: [{host: portal.unlabelled.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: portal, port: {number: 80}}}}]}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: allow-ingress-controller, namespace: unlabelled-portal}
spec:
  podSelector: {matchLabels: {app: portal}}
  policyTypes: [Ingress]
  ingress:
  - from: [{podSelector: {}}, {namespaceSelector: {matchLabels: {name: unlabelled-ingress}}}]
    ports: [{port: 3000}]

# The egress policy allows the service's port 80, but policies see the pod's port 8080 after translation.
# path: egress-checkout/checkout payments.egress-payments:80
# stops at: egress policy
{apiVersion: v1, kind: Namespace, metadata: {name: egress-checkout}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: egress-payments}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout, namespace: egress-checkout}
spec:
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec: {containers: [{name: checkout, image: "example.com/checkout:3.1"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: payments, namespace: egress-payments}
spec:
  replicas: 2
  selector: {matchLabels: {app: payments}}
  template:
    metadata: {labels: {app: payments}}
    spec: {containers: [{name: payments, image: "example.com/payments:1.9", ports: [{name: http, containerPort: 8080}]}]}
---
{apiVersion: v1, kind: Service, metadata: {name: payments, namespace: egress-payments}, spec: {selector: {app: payments}, ports: [{name: http, port: 80, targetPort: http}]}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: checkout-egress, namespace: egress-checkout}
spec:
  podSelector: {matchLabels: {app: checkout}}
  policyTypes: [Egress]
  egress:
  - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]
    ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
  - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: egress-payments}}, podSelector: {matchLabels: {app: payments}}}]
    ports: [{port: 80}, {port: 443}]

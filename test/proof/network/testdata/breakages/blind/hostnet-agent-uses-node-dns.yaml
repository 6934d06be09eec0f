# The agent runs with hostNetwork and dnsPolicy ClusterFirst, so it uses the node's resolver, which does not know cluster names.
# path: hostnet-agents/log-agent loki.hostnet-logs.svc.cluster.local:3100
# stops at: name
{apiVersion: v1, kind: Namespace, metadata: {name: hostnet-agents}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: hostnet-logs}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: log-agent, namespace: hostnet-agents}
spec:
  selector: {matchLabels: {app: log-agent}}
  template:
    metadata: {labels: {app: log-agent}}
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirst
      containers: [{name: agent, image: "fluent/fluent-bit:3.0"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: loki, namespace: hostnet-logs}
spec:
  selector: {matchLabels: {app: loki}}
  template:
    metadata: {labels: {app: loki}}
    spec: {containers: [{name: loki, image: "grafana/loki:3.0.0", ports: [{name: http, containerPort: 3100}]}]}
---
{apiVersion: v1, kind: Service, metadata: {name: loki, namespace: hostnet-logs}, spec: {selector: {app: loki}, ports: [{name: http, port: 3100, targetPort: http}]}}

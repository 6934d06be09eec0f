# The service's port 8125 leaves out the protocol and so is TCP, while the client and the server use UDP.
# path: statsd-app/api statsd.statsd-metrics:8125/udp
# stops at: service
{apiVersion: v1, kind: Namespace, metadata: {name: statsd-app}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: statsd-metrics}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: statsd-app}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: api, image: "example.com/api:4.0"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: statsd, namespace: statsd-metrics}
spec:
  selector: {matchLabels: {app: statsd}}
  template:
    metadata: {labels: {app: statsd}}
    spec: {containers: [{name: statsd, image: "statsd/statsd:v0.10.2", ports: [{name: statsd, containerPort: 8125, protocol: UDP}, {name: admin, containerPort: 8126}]}]}
---
{apiVersion: v1, kind: Service, metadata: {name: statsd, namespace: statsd-metrics}, spec: {selector: {app: statsd}, ports: [{name: statsd, port: 8125, targetPort: 8125}, {name: admin, port: 8126}]}}

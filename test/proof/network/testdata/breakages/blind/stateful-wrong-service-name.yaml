# The StatefulSet's serviceName is redis while its headless service is redis-headless, so its pods get no names under that service.
# path: stateful-cache/worker redis-0.redis-headless.stateful-cache.svc.cluster.local:6379
# stops at: name
{apiVersion: v1, kind: Namespace, metadata: {name: stateful-cache}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, namespace: stateful-cache}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec: {containers: [{name: worker, image: "example.com/worker:1.2"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis, namespace: stateful-cache}
spec:
  serviceName: redis
  replicas: 2
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec: {containers: [{name: redis, image: "redis:7.2", ports: [{name: redis, containerPort: 6379}]}]}
---
{apiVersion: v1, kind: Service, metadata: {name: redis, namespace: stateful-cache}, spec: {selector: {app: redis}, ports: [{name: redis, port: 6379}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: redis-headless, namespace: stateful-cache}, spec: {clusterIP: None, selector: {app: redis}, ports: [{name: redis, port: 6379}]}}

apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Pod
  metadata: {name: api-1, namespace: kestrel, uid: pod-1, labels: {app: api}, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec:
    nodeName: n1
    containers: [{name: api, image: "api:1", ports: [{containerPort: 8080}]}]
  status:
    phase: Running
    podIP: 10.0.0.1
    conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T01:00:00Z"}]
    containerStatuses: [{name: api, ready: true, state: {running: {startedAt: "2026-01-01T00:00:00Z"}}}]
- apiVersion: v1
  kind: Service
  metadata: {name: api, namespace: kestrel, uid: service-1, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec:
    type: ClusterIP
    clusterIP: 10.96.0.2
    selector: {app: api}
    ports: [{name: main, port: 80, targetPort: 8080, protocol: TCP}]
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: api-x, namespace: kestrel, uid: slice-1, labels: {kubernetes.io/service-name: api}}
  addressType: IPv4
  ports: [{name: main, port: 8080, protocol: TCP}]
  endpoints:
  - addresses: [10.0.0.1]
    conditions: {ready: true}
    targetRef: {kind: Pod, namespace: kestrel, name: api-1, uid: pod-1}

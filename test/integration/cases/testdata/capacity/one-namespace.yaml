apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Node
  metadata: {creationTimestamp: "2026-01-01T00:00:00Z", name: n1, labels: {}}
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {creationTimestamp: "2026-01-01T00:00:00Z", name: n2, labels: {}}
  status: {allocatable: {cpu: "4", memory: 4Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata: {creationTimestamp: "2026-01-01T00:00:00Z", namespace: shop, name: web-1, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]}
  spec: {nodeName: n1, containers: [{name: app, resources: {requests: {cpu: 500m}}}]}
  status: {phase: Running}

# A healthy application, as kubectl get all shows it. Tests edit this by line.
apiVersion: v1
items:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, uid: u1, generation: 1, creationTimestamp: "1999-01-01T00:00:00Z"}
  spec: {replicas: 1, selector: {matchLabels: {app: web}}}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-5d8f-x
    namespace: shop
    uid: u2
    creationTimestamp: "1999-01-01T00:00:00Z"
    labels: {app: web, pod-template-hash: 5d8f}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-5d8f, uid: u3, controller: true}]
  spec: {nodeName: a, containers: [{name: app, image: "web:1"}]}
  status: {phase: Running, containerStatuses: [{name: app, ready: true, state: {running: {}}}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop, uid: u4, creationTimestamp: "1999-01-01T00:00:00Z"}
  spec: {selector: {app: web}, ports: [{port: 80}]}
  status: {loadBalancer: {}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: migrate, namespace: shop, uid: u5, creationTimestamp: "1999-06-01T00:00:00Z"}
  status: {completionTime: "1999-06-01T00:01:00Z", conditions: [{type: Complete, status: "True"}]}
kind: List

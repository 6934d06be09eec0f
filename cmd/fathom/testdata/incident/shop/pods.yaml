apiVersion: v1
kind: PodList
metadata: {}
items:
- metadata:
    name: web-7d9f8b6c5-x2x2x
    namespace: shop
    uid: web-x2x2x
    creationTimestamp: "1999-06-01T11:50:00Z"
    labels: {app: web, pod-template-hash: 7d9f8b6c5}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7d9f8b6c5, uid: rs-web, controller: true}]
  spec: {nodeName: plain, containers: [{name: app, image: "app:1"}]}
  status:
    phase: Running
    conditions: [{type: Ready, status: "False", lastTransitionTime: "1999-06-01T11:50:00Z"}]
    containerStatuses:
    - name: app
      restartCount: 6
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState: {terminated: {exitCode: 1, reason: Error, startedAt: "1999-06-01T12:00:00Z", finishedAt: "1999-06-01T12:00:00Z"}}
- metadata:
    name: web-7d9f8b6c5-z4z4z
    namespace: shop
    uid: web-z4z4z
    creationTimestamp: "1999-06-01T11:50:00Z"
    labels: {app: web, pod-template-hash: 7d9f8b6c5}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7d9f8b6c5, uid: rs-web, controller: true}]
  spec: {nodeName: cp-one, containers: [{name: app, image: "app:1"}]}
  status:
    phase: Running
    conditions: [{type: Ready, status: "False", lastTransitionTime: "1999-06-01T11:50:00Z"}]
    containerStatuses:
    - name: app
      restartCount: 6
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState: {terminated: {exitCode: 1, reason: Error, startedAt: "1999-06-01T12:00:00Z", finishedAt: "1999-06-01T12:00:00Z"}}
- metadata:
    name: stock-7d9f8b6c5-b5b5b
    namespace: shop
    uid: stock-b5b5b
    creationTimestamp: "1999-06-01T11:55:00Z"
    labels: {app: stock, pod-template-hash: 7d9f8b6c5}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: stock-7d9f8b6c5, uid: rs-stock, controller: true}]
  spec: {nodeName: plain, containers: [{name: app, image: "app:1"}]}
  status:
    phase: Pending
    conditions: [{type: Ready, status: "False", lastTransitionTime: "1999-06-01T11:55:00Z"}]
    containerStatuses:
    - name: app
      state: {waiting: {reason: InvalidImageName}}
- metadata: {name: train, namespace: shop, uid: train, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {nodeSelector: {pool: fast}, containers: [{name: app, image: "app:1"}]}
  status:
    phase: Pending
    conditions:
    - type: PodScheduled
      status: "False"
      reason: Unschedulable
      lastTransitionTime: "1999-06-01T11:00:00Z"
      message: "0/3 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 2 node(s) had untolerated taint(s)."
- metadata: {name: export, namespace: shop, uid: export, creationTimestamp: "1999-06-01T11:40:00Z"}
  spec: {nodeName: plain, restartPolicy: Never, containers: [{name: app, image: "app:1"}]}
  status:
    phase: Failed
    containerStatuses: [{name: app, state: {terminated: {exitCode: 3, reason: Error, finishedAt: "1999-06-01T11:45:00Z"}}}]

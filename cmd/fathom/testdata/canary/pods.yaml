apiVersion: v1
kind: PodList
items:
- apiVersion: v1
  kind: Pod
  metadata: {name: web, namespace: shop, uid: web, creationTimestamp: "1999-06-01T11:00:00Z", annotations: {note: TEXT}}
  spec:
    nodeName: a
    containers: [{name: app, image: "web:1", command: [sh, -c, TEXT], env: [{name: RELAY_TOKEN, value: UNREMARKABLE}]}]
  status:
    phase: Running
    containerStatuses:
    - name: app
      restartCount: 6
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState: {terminated: {exitCode: 1, finishedAt: "1999-06-01T12:00:00Z", message: failed using UNREMARKABLE}}
- apiVersion: v1
  kind: Pod
  metadata: {name: crashed, namespace: shop, uid: crashed, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {nodeName: a, containers: [{name: app, image: "web:1"}]}
  status: {phase: Failed, containerStatuses: [{name: app, state: {terminated: {exitCode: 1, message: TEXT}}}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: evicted, namespace: shop, uid: evicted, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {nodeName: a, containers: [{name: app, image: "web:1"}]}
  status: {phase: Failed, reason: Evicted, message: TEXT}
- apiVersion: v1
  kind: Pod
  metadata: {name: pending, namespace: shop, uid: pending, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {containers: [{name: app, image: "web:1"}]}
  status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: TEXT}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: waiting, namespace: shop, uid: waiting, creationTimestamp: "1999-06-01T11:00:00Z"}
  spec: {nodeName: a, containers: [{name: app, image: "web:1"}]}
  status: {phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: CreateContainerError, message: TEXT}}}]}

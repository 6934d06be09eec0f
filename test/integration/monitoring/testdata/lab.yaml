apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: steady}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: busy-for-hours}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: busy-for-minutes}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: lower-case}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1, memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: nightly}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 2, memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: surging}
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 120m, memory: 1Gi}}}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: lab, name: team}
status: {hard: {requests.memory: 30Gi}, used: {requests.memory: 29Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: rolled-out}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 500m, memory: 2Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: slow-start}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 500m, memory: 4Gi}, limits: {cpu: 1}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: throttled-anew}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 500m, memory: 4Gi}, limits: {cpu: 1}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: killed}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1}, limits: {memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: raised}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1}, limits: {memory: 1Gi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: lab, name: meshed}
spec:
  replicas: 1
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: 1, memory: 1Gi}}}]
      initContainers:
        - {name: native, restartPolicy: Always, resources: {requests: {cpu: 1, memory: 1Gi}}}
        - {name: leaky, restartPolicy: Always, resources: {requests: {cpu: 1}, limits: {memory: 200Mi}}}
---
apiVersion: v1
kind: Pod
metadata:
  namespace: lab
  name: meshed-7d9c5b6f4-x2k8p
  labels: {pod-template-hash: 7d9c5b6f4}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: meshed-7d9c5b6f4, uid: meshed-7d9c5b6f4, controller: true}]
spec:
  containers: [{name: app}]
  initContainers:
    - {name: native, restartPolicy: Always, resources: {requests: {cpu: 1, memory: 1Gi}}}
    - {name: leaky, restartPolicy: Always, resources: {requests: {cpu: 1}, limits: {memory: 200Mi}}}
    - {name: injected, restartPolicy: Always, resources: {requests: {cpu: 1, memory: 1Gi}}}
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  namespace: lab
  name: import-bcdfg
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: import, uid: import, controller: true}]
spec:
  containers: [{name: app}]
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata:
  namespace: tools
  name: debug
spec:
  containers: [{name: app}]
status: {phase: Running}

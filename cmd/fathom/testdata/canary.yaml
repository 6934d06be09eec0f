# For TestNoViewShowsACanary and TestNoCommandShowsACanary. A dollar sign and a name stand for a secret. It is in a field that a rule masks, and
# again where no pattern matches. "seen" stands beside the copies.
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
apiVersion: v1
kind: Node
metadata: {name: a}
status: {conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web, namespace: shop}
data: {app.ini: "password = $CONFIG", run.sh: "seen app/$CONFIG@db"}
---
apiVersion: v1
kind: Secret
metadata: {name: web, namespace: shop, annotations: {note: seen $SECRET}}
stringData: {relay: $SECRET}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, generation: 1, creationTimestamp: "1999-06-01T11:00:00Z", annotations: {deployment.kubernetes.io/revision: "1", kubernetes.io/change-cause: seen $WEB}}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: "web:1", args: [seen, app/$WEB@db], env: [{name: RELAY_TOKEN, value: $WEB}, {name: LOGIN, value: seen $WEB}]}]}
status: {observedGeneration: 1, conditions: [{type: ReplicaFailure, status: "True", reason: FailedCreate, message: seen $WEB}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: web-1
  namespace: shop
  labels: {app: web}
  annotations: {deployment.kubernetes.io/revision: "1", kubernetes.io/change-cause: seen $WEB}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: Deployment-shop-web, controller: true}]
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: "web:1", args: [seen, app/$WEB@db], env: [{name: RELAY_TOKEN, value: $WEB}]}]}
status: {conditions: [{type: ReplicaFailure, status: "True", reason: FailedCreate, message: seen $WEB}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: web
  namespace: shop
  creationTimestamp: "1999-06-01T11:00:00Z"
  labels: {app: web}
  annotations: {note: seen $WEB}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: ReplicaSet-shop-web-1, controller: true}]
spec:
  nodeName: a
  containers:
  - name: app
    image: web:1
    args: [seen, app/$WEB@db]
    env: [{name: RELAY_TOKEN, value: $WEB}, {name: LOGIN, value: seen $WEB}]
    livenessProbe: {exec: {command: [seen, $WEB]}}
    readinessProbe: {httpGet: {port: 80, path: /seen/$WEB}}
status:
  phase: Running
  containerStatuses:
  - name: app
    restartCount: 6
    state: {waiting: {reason: CrashLoopBackOff}}
    lastState: {terminated: {exitCode: 1, finishedAt: "1999-12-31T23:59:00Z", message: seen $WEB}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: web, namespace: shop, creationTimestamp: "1999-06-01T11:00:00Z"}
spec: {template: {spec: {containers: [{name: app, image: "web:1", args: [--password, $JOB]}]}}}
status: {conditions: [{type: Failed, status: "True", reason: PodFailurePolicy, message: seen $JOB, lastTransitionTime: "1999-12-31T23:55:00Z"}]}
---
apiVersion: example.com/v1
kind: Login
metadata: {name: web, namespace: shop, creationTimestamp: "1999-06-01T11:00:00Z"}
spec: {password: $LOGIN, target: seen $LOGIN}
status: {conditions: [{type: Ready, status: "False", reason: Failed, lastTransitionTime: "1999-06-01T11:00:00Z", message: seen $LOGIN}]}

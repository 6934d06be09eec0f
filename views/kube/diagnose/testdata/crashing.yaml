apiVersion: apps/v1
kind: Deployment
metadata: {name: mail, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: mail}}
  template: {metadata: {labels: {app: mail}}, spec: {containers: [{name: app, image: "mail:2"}]}}
status: {replicas: 1, updatedReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: mail-1
  namespace: shop
  labels: {app: mail}
  annotations: {deployment.kubernetes.io/revision: "1"}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: mail, uid: deployment-shop-mail, controller: true}]
spec:
  replicas: 0
  template: {spec: {containers: [{name: app, image: "mail:1", env: [{name: RELAY_TOKEN, value: IN_REVISION}]}]}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: mail-2
  namespace: shop
  labels: {app: mail}
  annotations: {deployment.kubernetes.io/revision: "2"}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: mail, uid: deployment-shop-mail, controller: true}]
spec:
  replicas: 1
  template: {spec: {containers: [{name: app, image: "mail:2"}]}}
---
apiVersion: v1
kind: Pod
metadata:
  name: mail-2-x2x2x
  namespace: shop
  labels: {app: mail, pod-template-hash: "2"}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: mail-2, uid: replicaset-shop-mail-2, controller: true}]
spec:
  nodeName: a
  containers:
  - name: app
    env: [{name: RELAY_TOKEN, value: IN_POD}]
    envFrom: [{secretRef: {name: smtp}}, {configMapRef: {name: smtp}}]
status:
  phase: Running
  containerStatuses:
  - name: app
    restartCount: 6
    state: {waiting: {reason: CrashLoopBackOff}}
    lastState: {terminated: {exitCode: 1, message: MESSAGE}}
---
{apiVersion: v1, kind: Secret, metadata: {name: smtp, namespace: shop}, data: {relay: IN_SECRET}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: smtp, namespace: shop}, data: {SMTP_PASSWORD: IN_CONFIGMAP}}

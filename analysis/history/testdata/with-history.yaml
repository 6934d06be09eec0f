# The history and the current objects report the same changes. Status writes and heartbeats are no rows.
spans:
  - {name: the WAL, from: 50, to: 60, since: "2026-03-01T10:00:00Z", until: "2026-03-01T10:30:00Z"}
  - {name: etcd, from: 99, to: 200, since: "2026-03-01T10:59:00Z", exact: true}
earlier:
  - &oldDeployment
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:00:00Z"}
    spec:
      replicas: 2
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - &oldSettings {apiVersion: v1, kind: ConfigMap, data: {mode: fast},
     metadata: {name: settings, namespace: shop, uid: configmap-shop-settings, creationTimestamp: "2026-03-01T09:00:00Z"}}
  - &logo {apiVersion: v1, kind: ConfigMap, binaryData: {png: YQ==},
     metadata: {name: logo, namespace: shop, uid: logo, creationTimestamp: "2026-03-01T09:00:00Z"}}
  - &database {apiVersion: example.io/v1, kind: Database, spec: {size: 1},
     metadata: {name: main, namespace: shop, uid: main, creationTimestamp: "2026-03-01T09:00:00Z"}}
  - &lease {apiVersion: coordination.k8s.io/v1, kind: Lease,
     metadata: {name: leader, namespace: shop, uid: leader, creationTimestamp: "2026-03-01T09:00:00Z"}}
  - &oldPod
    apiVersion: v1
    kind: Pod
    metadata:
      {name: web-1-z, namespace: shop, uid: pod-shop-web-1-z, creationTimestamp: "2026-03-01T09:00:00Z", labels: {app: web, pod-template-hash: "1"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: replicaset-shop-web-1, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {}
  - &node {apiVersion: v1, kind: Node, status: {conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-03-01T08:00:00Z"}]},
     metadata: {name: node-1, uid: node--node-1, creationTimestamp: "2026-03-01T08:00:00Z"}}
objects:
  - &deployment
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [&rolledOut {manager: argocd, operation: Update, time: "2026-03-01T12:00:00Z", fieldsV1: {"f:spec": {"f:template": {"f:spec": {"f:containers": {}}}}}}]}
    spec:
      replicas: 2
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:2", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - apiVersion: apps/v1
    kind: ReplicaSet
    metadata:
      {name: web-1, namespace: shop, uid: replicaset-shop-web-1, creationTimestamp: "2026-03-01T09:00:00Z",
       annotations: {deployment.kubernetes.io/revision: "1"},
       ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-shop-web, controller: true}]}
    spec:
      replicas: 1
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - &replicaSet
    apiVersion: apps/v1
    kind: ReplicaSet
    metadata:
      {name: web-2, namespace: shop, uid: replicaset-shop-web-2, creationTimestamp: "2026-03-01T12:00:00Z",
       annotations: {deployment.kubernetes.io/revision: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-shop-web, controller: true}]}
    spec:
      replicas: 1
      template:
        metadata: {labels: {app: web}}
        spec:
          containers: [{name: app, image: "web:2", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - &pod
    apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-a, namespace: shop, uid: pod-shop-web-2-a, creationTimestamp: "2026-03-01T12:00:01Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {containerStatuses: [{name: app, restartCount: 2, lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:02:00Z"}}}]}
  - {apiVersion: v1, kind: Event, metadata: {name: e9, namespace: shop, uid: e9}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:00:00Z", firstTimestamp: "2026-03-01T12:00:00Z", message: "Scaled up replica set web-2 from 0 to 1",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e10, namespace: shop, uid: e10}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:30:00Z", firstTimestamp: "2026-03-01T12:30:00Z", message: "Scaled up replica set web-2 from 2 to 5",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: ConfigMap, data: {mode: slow},
     metadata: {name: settings, namespace: shop, uid: configmap-shop-settings, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [&edited {manager: kubectl-edit, operation: Update, time: "2026-03-01T11:00:00Z", fieldsV1: {"f:data": {"f:mode": {}}}}]}}
  - &secret {apiVersion: v1, kind: Secret,
     metadata: {name: password, namespace: shop, uid: password, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [{manager: rotator, operation: Update, time: "2026-03-01T11:10:00Z", fieldsV1: {"f:data": {"f:token": {}}}}]}}
journal:
  - {id: one, at: "2026-03-01T12:30:00Z", resource: {group: apps, version: v1, resource: deployments}, namespace: shop, name: web,
     title: Scale, message: scaled to 5, user: alice}
  - {id: two, at: "2026-03-01T12:40:00Z", resource: {version: v1, resource: configmaps}, namespace: shop, name: settings,
     title: Delete, message: forbidden, user: alice, failed: true}
history:
  - {at: "2026-03-01T10:59:58Z", object: *oldSettings, patch: {data: {mode: slow}, metadata: {managedFields: [*edited]}}}
  - {at: "2026-03-01T11:01:00Z", object: *lease, patch: {spec: {holderIdentity: other}}}
  - {at: "2026-03-01T11:02:00Z", object: *logo, patch: {binaryData: {png: Yg==}}}
  - {at: "2026-03-01T11:03:00Z", object: *database, patch: {status: {ready: true}}}
  - {at: "2026-03-01T11:04:00Z", object: *database, patch: {spec: {size: 2}}}
  - {at: "2026-03-01T11:05:00Z", object: *database, deleted: true, beforeUnknown: true}
  - {at: "2026-03-01T11:09:58Z", object: *secret}
  - {at: "2026-03-01T11:20:00Z", object: *node, patch: {spec: {unschedulable: true}}}
  - {at: "2026-03-01T11:21:00Z", object: *node, patch: {status: {conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-03-01T11:21:00Z"}]}}}
  - {at: "2026-03-01T11:59:58Z", object: *oldDeployment, patch: *deployment}
  - {at: "2026-03-01T11:59:58Z", object: *replicaSet, created: true}
  - {at: "2026-03-01T12:00:00Z", object: *pod, patch: {status: null}, created: true}
  - {at: "2026-03-01T12:00:02Z", object: *deployment, patch: {status: {replicas: 3}}}
  - {at: "2026-03-01T12:00:20Z", object: *oldPod, deleted: true}
  - {at: "2026-03-01T12:01:00Z", object: *pod, patch: {status: {containerStatuses: [{name: app, restartCount: 1, lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:01:00Z"}}}]}}}
  - {at: "2026-03-01T12:29:58Z", object: *deployment, patch: {spec: {replicas: 5}}}

# Each change is in several sources. The second scaling follows the rollout closely, and is no part of it.
objects:
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [{manager: argocd, operation: Update, time: "2026-03-01T12:00:00Z", fieldsV1: {"f:spec": {"f:template": {"f:spec": {"f:containers": {}}}}}},
         {manager: kube-controller-manager, operation: Update, time: "2026-03-01T12:01:00Z", subresource: status, fieldsV1: {"f:status": {"f:replicas": {}}}}]}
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
  - apiVersion: apps/v1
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
  - apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-a, namespace: shop, uid: pod-shop-web-2-a, creationTimestamp: "2026-03-01T12:00:00Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {containerStatuses: [{name: app, restartCount: 3, lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:20:00Z"}}}]}
  - apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-b, namespace: shop, uid: pod-shop-web-2-b, creationTimestamp: "2026-03-01T12:00:30Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {}
  - apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-c, namespace: shop, uid: pod-shop-web-2-c, creationTimestamp: "2026-03-01T12:03:00Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {}
  - apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-d, namespace: shop, uid: pod-shop-web-2-d, creationTimestamp: "2026-03-01T13:00:00Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {}
  - {apiVersion: v1, kind: Event, metadata: {name: e1, namespace: shop, uid: e1}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:00:00Z", firstTimestamp: "2026-03-01T12:00:00Z", message: "Scaled up replica set web-2 from 0 to 1",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e2, namespace: shop, uid: e2}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:00:30Z", firstTimestamp: "2026-03-01T12:00:30Z", message: "Scaled down replica set web-1 from 2 to 1",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e3, namespace: shop, uid: e3}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:00:30Z", firstTimestamp: "2026-03-01T12:00:30Z", message: "Scaled up replica set web-2 from 1 to 2",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e4, namespace: shop, uid: e4}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:01:00Z", firstTimestamp: "2026-03-01T12:01:00Z", message: "Scaled down replica set web-1 from 1 to 0",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e5, namespace: shop, uid: e5}, type: Normal, reason: ScalingReplicaSet,
     lastTimestamp: "2026-03-01T12:03:00Z", firstTimestamp: "2026-03-01T12:03:00Z", message: "Scaled up replica set web-2 from 2 to 3",
     involvedObject: {apiVersion: apps/v1, kind: Deployment, name: web, namespace: shop, uid: deployment-shop-web}}
  - {apiVersion: v1, kind: Event, metadata: {name: e6, namespace: shop, uid: e6}, type: Warning, reason: BackOff,
     lastTimestamp: "2026-03-01T12:20:00Z", firstTimestamp: "2026-03-01T12:20:00Z", message: "Back-off restarting failed container",
     involvedObject: {apiVersion: v1, kind: Pod, name: web-2-a, namespace: shop, uid: web-2-a}}
  - {apiVersion: v1, kind: ConfigMap,
     metadata: {name: settings, namespace: shop, uid: configmap-shop-settings, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [{manager: kubectl-edit, operation: Update, time: "2026-03-01T11:00:00Z", fieldsV1: {"f:data": {"f:mode": {}}}}]}}
  - {apiVersion: v1, kind: Secret,
     metadata: {name: sh.helm.release.v1.web.v7, namespace: shop, uid: sh.helm.release.v1.web.v7, creationTimestamp: "2026-03-01T11:30:00Z",
       labels: {status: failed}}}
  - {apiVersion: v1, kind: Node, status: {conditions: [{type: Ready, status: "Unknown", lastTransitionTime: "2026-03-01T12:30:00Z"}]},
     metadata: {name: node-1, uid: node--node-1, creationTimestamp: "2026-03-01T08:00:00Z"}}
  - {apiVersion: v1, kind: Event, metadata: {name: e7, namespace: default, uid: e7}, type: Normal, reason: NodeNotReady,
     lastTimestamp: "2026-03-01T12:30:01Z", firstTimestamp: "2026-03-01T12:30:01Z", message: "Node node-1 status is now: NodeNotReady",
     involvedObject: {apiVersion: v1, kind: Node, name: node-1}}
  - {apiVersion: coordination.k8s.io/v1, kind: Lease,
     metadata: {name: leader, namespace: shop, uid: leader, creationTimestamp: "2026-03-01T12:00:00Z"}}

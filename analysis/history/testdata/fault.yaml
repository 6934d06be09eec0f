# The timeline of a fault has only what the workload depends on. The cursor passes over a cordon, and the restart that applied the edit.
query: {object: {group: apps, kind: Deployment, namespace: shop, name: web}, dependencies: true}
fault: "2026-03-01T12:00:10Z"
objects:
  - {apiVersion: v1, kind: Event, metadata: {name: cordon, namespace: shop}, type: Normal, reason: NodeNotSchedulable,
     lastTimestamp: "2026-03-01T12:00:05Z", firstTimestamp: "2026-03-01T12:00:05Z",
     involvedObject: {apiVersion: v1, kind: Node, name: node-1}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:00:00Z"}
    spec:
      replicas: 2
      template:
        metadata: {labels: {app: web}, annotations: {kubectl.kubernetes.io/restartedAt: now}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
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
        metadata: {labels: {app: web}, annotations: {kubectl.kubernetes.io/restartedAt: now}}
        spec:
          containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: password}}]}]
  - apiVersion: v1
    kind: Pod
    metadata:
      {name: web-2-a, namespace: shop, uid: pod-shop-web-2-a, creationTimestamp: "2026-03-01T12:00:00Z", labels: {app: web, pod-template-hash: "2"},
       ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-2, uid: replicaset-shop-web-2, controller: true}]}
    spec: {nodeName: node-1, containers: [{name: app}]}
    status: {containerStatuses: [{name: app, restartCount: 1, lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "2026-03-01T12:00:09Z"}}}]}
  - {apiVersion: v1, kind: ConfigMap, data: {DB_HOST: db},
     metadata: {name: settings, namespace: shop, uid: configmap-shop-settings, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [{manager: kubectl-edit, operation: Update, time: "2026-03-01T11:58:00Z", fieldsV1: {"f:data": {"f:mode": {}}}}]}}
  - {apiVersion: v1, kind: ConfigMap,
     metadata: {name: unrelated, namespace: shop, uid: unrelated, creationTimestamp: "2026-03-01T09:00:00Z",
       managedFields: [{manager: kubectl-edit, operation: Update, time: "2026-03-01T11:59:00Z", fieldsV1: {"f:data": {"f:mode": {}}}}]}}
  - {apiVersion: v1, kind: Secret,
     metadata: {name: password, namespace: shop, uid: password, creationTimestamp: "2026-03-01T12:05:00Z"}}
  - {apiVersion: v1, kind: Service, spec: {selector: {app: web}},
     metadata: {name: web, namespace: shop, uid: deployment-shop-web, creationTimestamp: "2026-03-01T09:01:00Z"}}
  - {apiVersion: v1, kind: Service,
     metadata: {name: db, namespace: shop, uid: db, creationTimestamp: "2026-03-01T09:02:00Z"}}
  - {apiVersion: v1, kind: Service, spec: {selector: {app: other}},
     metadata: {name: other, namespace: shop, uid: other, creationTimestamp: "2026-03-01T09:03:00Z"}}
  - {apiVersion: v1, kind: Node, status: {conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-03-01T08:00:10Z"}]},
     metadata: {name: node-1, uid: node--node-1, creationTimestamp: "2026-03-01T08:00:00Z"}}
  - {apiVersion: v1, kind: Node, status: {conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-03-01T11:59:30Z"}]},
     metadata: {name: node-2, uid: node-2, creationTimestamp: "2026-03-01T08:00:00Z"}}
  - {apiVersion: v1, kind: Event, metadata: {name: e11, namespace: shop, uid: e11}, type: Warning, reason: BackOff,
     lastTimestamp: "2026-03-01T12:00:09Z", firstTimestamp: "2026-03-01T12:00:09Z", message: "Back-off",
     involvedObject: {apiVersion: v1, kind: Pod, name: web-2-a, namespace: shop, uid: web-2-a}}
  - {apiVersion: v1, kind: Event, metadata: {name: e12, namespace: shop, uid: e12}, type: Warning, reason: BackOff,
     lastTimestamp: "2026-03-01T12:00:09Z", firstTimestamp: "2026-03-01T12:00:09Z", message: "Back-off",
     involvedObject: {apiVersion: v1, kind: Pod, name: web-api-2-a, namespace: shop, uid: web-api-2-a}}

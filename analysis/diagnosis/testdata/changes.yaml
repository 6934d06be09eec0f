# The objects that TestIncrementalEqualsAfresh writes. <x|y> is a random choice, NAME is a or b, and NOW the time of the change.
{apiVersion: apps/v1, kind: Deployment, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW},
 spec: {replicas: <0|1|1|2>, selector: {matchLabels: {app: NAME}}, template: {metadata: {labels: {app: NAME}},
   spec: {containers: [{name: app, envFrom: [{<configMapRef|secretRef>: {name: <a|b>}}]}]}}},
 status: {<replicas: 1|replicas: 1, readyReplicas: 1, updatedReplicas: 1, availableReplicas: 1>}}
---
{apiVersion: apps/v1, kind: ReplicaSet, spec: {replicas: 1}, metadata: {name: NAME-h1, namespace: shop, creationTimestamp: NOW,
 ownerReferences: [{<apiVersion: apps/v1, kind: Deployment|apiVersion: example.com/v1, kind: Widget>, name: NAME, controller: true}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW, labels: {app: NAME, pod-template-hash: h1},
   ownerReferences: [{<apiVersion: apps/v1, kind: ReplicaSet|apiVersion: batch/v1, kind: Job>, name: NAME-h1, controller: true}]},
 spec: {nodeName: <a|b>, containers: [{name: app, resources: {requests: {cpu: "<1|2>"}}}]},
 status: {<phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: ContainerCreating}}}]
   |phase: Running, containerStatuses: [{name: app, state: {running: {}}}]
   |phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: NOW}], containerStatuses: [{name: app, ready: true,
     restartCount: 6, state: {running: {startedAt: NOW}}, lastState: {terminated: {exitCode: 1, startedAt: NOW, finishedAt: NOW}}}]
   |phase: Failed, containerStatuses: [{name: app, state: {terminated: {exitCode: 2, reason: Error}}}]>}}
---
{apiVersion: v1, kind: Pod, metadata: {name: NAME-pending, namespace: shop, creationTimestamp: NOW},
 spec: {containers: [{name: app, resources: {requests: {cpu: "8"}}}], volumes: [{name: data, persistentVolumeClaim: {claimName: NAME}}]},
 status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable,
   message: "0/2 nodes are available: <2 Insufficient cpu|pod has unbound immediate PersistentVolumeClaims>."}]}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: NAME-h1, namespace: shop, creationTimestamp: NOW,
   ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: nightly, controller: true}]},
 status: {<active: 1, failed: 1|conditions: [{type: Failed, status: "True"}]|conditions: [{type: Complete, status: "True"}]>}}
---
{apiVersion: v1, kind: Node, metadata: {name: NAME, creationTimestamp: NOW},
 status: {allocatable: {cpu: "<4|8>"}, conditions: [{type: Ready, status: "<True|True|False|Unknown>", lastTransitionTime: NOW}]}}
---
{apiVersion: v1, kind: Event, metadata: {name: NAME<1|2>, namespace: shop}, type: Warning, count: 3, firstTimestamp: NOW, lastTimestamp: NOW,
 <reason: FailedMount, message: "MountVolume.SetUp failed"|reason: Unhealthy, message: "Readiness probe failed: 503"|reason: Odd, message: odd>,
 involvedObject: {apiVersion: v1, kind: Pod, namespace: shop, name: NAME}}
---
{apiVersion: v1, kind: Event, metadata: {name: NAME<3|4>, namespace: shop}, type: Warning, count: 3, firstTimestamp: NOW, lastTimestamp: NOW,
 reason: <FailedCreate|ProvisioningFailed>, message: "error <1|2|3>",
 involvedObject: {namespace: shop, name: NAME, <apiVersion: v1, kind: PersistentVolumeClaim|apiVersion: apps/v1, kind: Deployment>}}
---
{apiVersion: v1, kind: Service, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW},
 spec: {type: <ClusterIP|LoadBalancer>, clusterIP: 10.96.0.9, selector: {app: <a|b|c>}, ports: [{port: 80, targetPort: 80, protocol: TCP}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW},
 spec: {tls: [{secretName: <a|b>}], defaultBackend: {service: {name: <a|b>, port: {number: <80|81>}}}}}
---
{apiVersion: v1, kind: <ConfigMap|Secret>, metadata: {name: NAME, namespace: shop}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW},
 spec: {storageClassName: fast}, status: {phase: <Pending|Bound|Lost>}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: NAME, namespace: shop, creationTimestamp: NOW}, spec: {replicas: 1},
 status: {<phase: Progressing|conditions: [{type: Ready, status: "True"}]|conditions: [{type: Ready, status: "False", lastTransitionTime: NOW}]>}}

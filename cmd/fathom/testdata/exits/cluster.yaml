# The bad cluster has these objects with $BAD replaced by true, and the good one by false.
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: secret}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {colour: blue}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, generation: 1}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: "web:1", envFrom: [{configMapRef: {name: settings, optional: $GOOD}}]}]}
status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata: {name: tool, namespace: shop}
spec: {hostPID: $BAD, containers: [{name: app, image: "tool:1"}]}
status: {phase: Running, containerStatuses: [{name: app, ready: true, state: {running: {}}}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, namespace: shop}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: "web:1"}]}}}
status: {conditions: [{type: $ENDING, status: "True", reason: $ENDING}]}

{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: batch}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: batch}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend, namespace: shop}
spec:
  selector: {matchLabels: {app: frontend}}
  template:
    metadata: {labels: {app: frontend}}
    spec: {containers: [{name: app, image: "frontend:1"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: payments, namespace: shop}
spec:
  selector: {matchLabels: {app: payments}}
  template:
    metadata: {labels: {app: payments}}
    spec: {containers: [{name: app, image: "payments:1"}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: recommendations, namespace: shop}
spec:
  selector: {matchLabels: {app: recommendations}}
  template:
    metadata: {labels: {app: recommendations, sandbox.example.io/behaviour: slow-crash-loop}}
    spec: {containers: [{name: app, image: "recommendations:1"}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop}
spec:
  schedule: "0 0 1 1 *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: "report:1"}]}}}}
---
{apiVersion: v1, kind: Secret, metadata: {name: smtp, namespace: shop}, stringData: {password: daily-example}}
---
apiVersion: v1
kind: Pod
metadata: {name: succeeded, namespace: batch}
spec: {schedulerName: none, containers: [{name: app, image: "batch:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: failed, namespace: batch}
spec: {schedulerName: none, containers: [{name: app, image: "batch:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: waiting, namespace: batch}
spec: {schedulerName: none, containers: [{name: app, image: "batch:1"}]}

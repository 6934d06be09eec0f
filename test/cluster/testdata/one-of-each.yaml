# An object of each kind that has actions of its own. The examples in the declarations of these actions are valid inputs for them.
apiVersion: v1
kind: Pod
metadata:
  name: zz-any
  finalizers: [example.com/cleanup]
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: app
    image: web:1
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: zz-any
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: none
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zz-any
spec:
  selector:
    matchLabels: {app: any-deployment}
  template:
    metadata:
      labels: {app: any-deployment}
    spec:
      containers:
      - name: app
        image: web:1
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zz-any
spec:
  serviceName: any
  selector:
    matchLabels: {app: any-statefulset}
  template:
    metadata:
      labels: {app: any-statefulset}
    spec:
      containers:
      - name: app
        image: web:1
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: zz-any
spec:
  selector:
    matchLabels: {app: any-daemonset}
  template:
    metadata:
      labels: {app: any-daemonset}
    spec:
      containers:
      - name: app
        image: web:1
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata:
  name: zz-any
spec:
  maxReplicas: 3
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: absent}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: zz-any
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: app
        image: web:1
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: zz-any
spec:
  schedule: 0 0 1 1 *
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: app
            image: web:1
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata:
  name: zz-any
spec:
  signerName: example.com/people
  usages: [client auth]
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIZU1JR0ZBZ0VBTUNNeEV6QVJCZ05WQkFvTUNtUmxkbVZzYjNCbGNuTXhEREFLQmdOVkJBTU1BMkZrWVRCWgpNQk1HQnlxR1NNNDlBZ0VHQ0NxR1NNNDlBd0VIQTBJQUJDRTgxKy9xOVdOSHFzZ1pwMGFqNS9KcWs1QVJYMUFpCkZSQnVhNVdMM0RQVkdscm9XWnR5UUpnTkErN0JqZGU4VXJ4R1ZVdk1icGRKazE1OENOYldsenFnQURBS0JnZ3EKaGtqT1BRUURBZ05JQURCRkFpQU5HOXFBaU9IZGs0SThJdkQ4RVpWeHY3c01lSURiOVZ4YUQ1ZHRHZ2YyNEFJaApBSm9hMy9hVjhKS1R3UU92UEhZSWx5d1ZZTXMxdEt2NUU1TFQyM0pqOXBxNwotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K

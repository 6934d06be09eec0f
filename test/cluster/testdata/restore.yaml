# A namespace with 20 kinds, and what it needs outside of itself.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: databases.example.io}
spec:
  group: example.io
  scope: Namespaced
  names: {plural: databases, singular: database, kind: Database}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: kept}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Retain, storageClassName: manual, hostPath: {path: /data}}
---
apiVersion: v1
kind: Namespace
metadata: {name: books, labels: {team: library}}
---
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: books}, imagePullSecrets: [{name: registry}]}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: reader, namespace: books}}
- {apiVersion: v1, kind: Secret, metadata: {name: password, namespace: books}, stringData: {password: Sword-fish-1234}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: books}, data: {mode: "on", count: "007"}, binaryData: {logo: AAEC}}
- {apiVersion: v1, kind: LimitRange, metadata: {name: limits, namespace: books}, spec: {limits: [{type: Container, defaultRequest: {cpu: 10m}}]}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: books}, spec: {accessModes: [ReadWriteOnce], storageClassName: manual, resources: {requests: {storage: 1Gi}}}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: books}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}}
- {apiVersion: v1, kind: Service, metadata: {name: db, namespace: books}, spec: {clusterIP: None, selector: {app: db}}}
- {apiVersion: v1, kind: Pod, metadata: {name: alone, namespace: books}, spec: {serviceAccountName: reader, containers: [{name: app, image: "web:1"}]}}
- {apiVersion: v1, kind: PodTemplate, metadata: {name: spare, namespace: books}, template: {spec: {containers: [{name: app, image: "web:1"}]}}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: books}
  spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "web:1"}]}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: books}
  spec:
    serviceName: db
    selector: {matchLabels: {app: db}}
    template: {metadata: {labels: {app: db}}, spec: {containers: [{name: app, image: "db:1"}], volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: agent, namespace: books}
  spec: {selector: {matchLabels: {app: agent}}, template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: app, image: "agent:1"}]}}}
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: yearly, namespace: books}
  spec: {schedule: "0 0 30 2 *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: "report:1"}]}}}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: waiting, namespace: books}
  spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: app, image: "import:1"}]}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: finished, namespace: books}
  spec: {completions: 0, template: {spec: {restartPolicy: Never, containers: [{name: app, image: "migrate:1"}]}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: web, namespace: books}
  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 2}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: books}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: books}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}
- {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed, namespace: books}, spec: {podSelector: {}}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader, namespace: books}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: reader, namespace: books}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
  subjects: [{kind: ServiceAccount, name: reader, namespace: books}]
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: most, namespace: books}, spec: {hard: {pods: "20"}}}

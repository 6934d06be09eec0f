# What is easy to misjudge. Only the pods of the rollout are a fault.
apiVersion: v1
kind: Namespace
metadata:
  name: warehouse
  labels: {team: logistics}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rollouts.delivery.example.io}
spec:
  group: delivery.example.io
  scope: Namespaced
  names: {plural: rollouts, singular: rollout, kind: Rollout}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
# An owner of pods that is not built in, and that has not noticed their trouble.
apiVersion: delivery.example.io/v1
kind: Rollout
metadata: {name: routing, namespace: warehouse, labels: {app: routing}}
spec: {replicas: 2}
status: {phase: Progressing}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: routing-6b8f7c9d54
  namespace: warehouse
  labels: {app: routing}
  ownerReferences: [{apiVersion: delivery.example.io/v1, kind: Rollout, name: routing, controller: true}]
spec:
  replicas: 2
  selector: {matchLabels: {app: routing}}
  template:
    metadata: {labels: {app: routing, sandbox.example.io/behaviour: slow-crash-loop}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - {name: routing, image: "warehouse/routing:5.0.0"}
---
# Not ready, on purpose.
apiVersion: delivery.example.io/v1
kind: Rollout
metadata: {name: returns, namespace: warehouse, labels: {app: returns}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NoTraffic, message: Nobody has called it for an hour., lastTransitionTime: "2025-01-01T00:00:00Z"}
---
# The seed evicts its first pods.
apiVersion: apps/v1
kind: Deployment
metadata: {name: picking, namespace: warehouse, labels: {app: picking}}
spec:
  replicas: 2
  selector: {matchLabels: {app: picking}}
  template:
    metadata: {labels: {app: picking}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - {name: picking, image: "warehouse/picking:2.1.0"}
---
# A long name, and limits on only the smaller of two containers.
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock-level-forecast-aggregation-service-europe, namespace: warehouse, labels: {app: forecast}}
spec:
  replicas: 1
  selector: {matchLabels: {app: forecast}}
  template:
    metadata: {labels: {app: forecast}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - name: forecast
        image: warehouse/forecast:1.4.2
        resources:
          requests: {cpu: 100m, memory: 256Mi}
      - name: proxy
        image: warehouse/proxy:1.0.3
        resources:
          requests: {cpu: 10m, memory: 16Mi}
          limits: {cpu: 20m, memory: 32Mi}
---
# The seed changes its image. Its pod keeps the old one until somebody deletes it.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger, namespace: warehouse, labels: {app: ledger}}
spec:
  replicas: 1
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      nodeSelector: {node.example.io/pool: general}
      containers:
      - {name: ledger, image: "warehouse/ledger:3.0.0"}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: zonal}
provisioner: disk.example.io/csi
volumeBindingMode: WaitForFirstConsumer
---
# Pending until a pod needs it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: scans, namespace: warehouse}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: zonal
  resources: {requests: {storage: 5Gi}}
---
# To AWS's load balancer controller, the port use-annotation means that the backend is an action, not a service.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: tracking
  namespace: warehouse
  annotations:
    alb.ingress.kubernetes.io/actions.moved: '{"type":"redirect","redirectConfig":{"host":"parcels.example.com","statusCode":"HTTP_301"}}'
spec:
  ingressClassName: public
  rules:
  - host: tracking.example.com
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: moved, port: {name: use-annotation}}}}

# What a write does in the terms of protection rules. The object has the kind and the fields of before, and then gets the merge patch.
# effects are action IDs, followed by the object if it is another.

replicas: {kind: &deployment apps/v1 Deployment, before: {spec: {replicas: 2}}, patch: {spec: {replicas: 0}}, effects: [workloads.scale]}
replicas of a ReplicationController: {kind: v1 ReplicationController, before: {spec: {replicas: 2}}, patch: {spec: {replicas: 3}}, effects: [objects.scale]}
another field: {kind: *deployment, before: {spec: {replicas: 2}}, patch: {spec: {minReadySeconds: 5}, status: {replicas: 3}}}
a creation is nothing else: {kind: *deployment, creates: true, patch: {metadata: {labels: {a: b}}, spec: {replicas: 2}}, effects: [objects.create]}
a deletion: {kind: *deployment, before: {spec: {replicas: 2}}, effects: [objects.delete]}

an image:
  kind: *deployment
  before: &web {spec: {template: {spec: {containers: [{name: app, image: "web:1", resources: {limits: {memory: 1Gi}}}]}}}}
  patch: {spec: {template: {spec: {containers: [{name: app, image: "web:2", resources: {limits: {memory: 1024Mi}}}]}}}}
  effects: [workloads.image]
a new init container: {kind: *deployment, before: *web, patch: {spec: {template: {spec: {initContainers: [{name: init, image: "init:1"}]}}}}, effects: [workloads.image]}
a limit: {kind: *deployment, before: *web, patch: {spec: {template: {spec: {containers: [{name: app, image: "web:1"}]}}}}, effects: [objects.resize]}
a pod's image: {kind: v1 Pod, before: {spec: {containers: [{name: a, image: "a:1"}]}}, patch: {spec: {containers: [{name: a, image: "a:2"}]}}, effects: [workloads.image]}
a CronJob's image:
  kind: batch/v1 CronJob
  before: {spec: {jobTemplate: *web}}
  patch: {spec: {suspend: true, jobTemplate: {spec: {template: {spec: {initContainers: [{name: init, image: "init:1"}]}}}}}}
  effects: [workloads.image, objects.suspend]

a restart:
  kind: *deployment
  before: *web
  patch: &restarted {spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: "2026-01-02T00:00:00Z"}}}}}
  effects: [workloads.restart]
taking a restart back: {kind: *deployment, before: *restarted, patch: {spec: {template: {metadata: null}}}, effects: [workloads.restart]}
an old revision is no restart:
  kind: *deployment
  before: *restarted
  patch: {spec: {template: {metadata: null, spec: {containers: [{name: app, image: "web:1"}]}}}}
  effects: [workloads.image]

pausing: {kind: *deployment, before: {spec: {}}, patch: {spec: {paused: true}}, effects: [workloads.pause]}
resuming: {kind: *deployment, before: {spec: {paused: true}}, patch: {spec: {paused: null}}, effects: [workloads.resume]}
false is the same as unset: {kind: *deployment, before: {spec: {}}, patch: {spec: {paused: false}}}

cordoning and tainting: {kind: v1 Node, before: {spec: {}}, patch: {spec: {unschedulable: true, taints: [{key: a}]}}, effects: [nodes.cordon, nodes.taint]}
uncordoning: {kind: v1 Node, before: {spec: {unschedulable: true}}, patch: {spec: {unschedulable: null, taints: []}}, effects: [nodes.uncordon]}

metadata:
  kind: v1 ConfigMap
  before: {metadata: {finalizers: [a, b]}}
  patch: {metadata: {labels: {a: b}, annotations: {a: b}, finalizers: [b]}}
  effects: [objects.label, objects.annotate, objects.finalizer]
bookkeeping and a new finalizer:
  kind: v1 ConfigMap
  before: {metadata: {}}
  patch: {metadata: {finalizers: [a], annotations: {kubectl.kubernetes.io/last-applied-configuration: "{}"}}}

a Job's TTL: {kind: batch/v1 Job, before: {spec: {}}, patch: {spec: {ttlSecondsAfterFinished: 0}}, effects: [jobs.ttl]}
a PVC's size: {kind: v1 PersistentVolumeClaim, before: &claim {spec: {resources: {requests: {storage: 1Gi}}}}, patch: {spec: {resources: {requests: {storage: 2Gi}}}}, effects: [claims.expand]}
the same size: {kind: v1 PersistentVolumeClaim, before: *claim, patch: {spec: {resources: {requests: {storage: 1024Mi}}}}}

an HPA's range:
  kind: &hpa autoscaling/v2 HorizontalPodAutoscaler
  before: &range {spec: {maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}}}
  patch: {spec: {minReplicas: 3}}
  effects: [autoscalers.scale, workloads.scale StatefulSet db]
an HPA's metrics: {kind: *hpa, before: *range, patch: {spec: {metrics: [{type: Resource}]}}}
a new HPA: {kind: *hpa, creates: true, patch: *range, effects: [objects.create, autoscalers.scale, workloads.scale StatefulSet db]}
pinning a ScaledObject:
  kind: keda.sh/v1alpha1 ScaledObject
  before: {spec: {scaleTargetRef: {name: web}}}
  patch: {metadata: {annotations: {autoscaling.keda.sh/paused-replicas: "0"}}}
  effects: [objects.annotate, objects.scale, workloads.scale Deployment web]

Flux:
  kind: helm.toolkit.fluxcd.io/v2 HelmRelease
  before: {spec: {suspend: true}}
  patch: {metadata: {annotations: {reconcile.fluxcd.io/requestedAt: now}}, spec: {suspend: false}}
  effects: [objects.annotate, flux.resume, flux.reconcile]
Argo CD:
  kind: argoproj.io/v1alpha1 Application
  before: {spec: {syncPolicy: {automated: {}}}}
  patch: {operation: {sync: {}}, spec: {syncPolicy: {automated: null}}}
  effects: [argocd.suspend, argocd.sync]
KubeVirt: {kind: kubevirt.io/v1 VirtualMachine, before: {spec: {runStrategy: Always}}, patch: {spec: {runStrategy: Halted}}, effects: [machines.stop]}

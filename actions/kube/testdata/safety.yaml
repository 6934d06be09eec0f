# A case takes the objects of a `world`, merges `with` into them, and asks the safety check about `do` (an action and its
# input) or `edit` (a merge patch) on the `marked` objects. `says` is the whole answer for the first of them; a line with
# "!" requires typing the name, "." is only in the details, "i" is no harm, "?" a check that could not be made, and "=" a
# workload's row; the others are warnings. `forbidden` are kinds that cannot be listed. The first of an object's `owners` controls it.
worlds:
  web:
    Node/n1: {}
    Deployment/web:
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
        template: &v1 {spec: {containers: [{name: app, image: "web:1"}]}}
      status: {replicas: 2, readyReplicas: 2, updatedReplicas: 2}
    ReplicaSet/web-a: {owners: Deployment/web, spec: {template: *v1}}
    Pod/web-a-1: &web
      owners: ReplicaSet/web-a
      metadata: {labels: {app: web, pod-template-hash: a}}
      spec: {nodeName: n1}
      status: &ready {phase: Running, conditions: [{type: Ready, status: "True"}]}
    Pod/web-a-2: *web
  db:
    Node/n1: {}
    StatefulSet/db:
      spec: {replicas: 2, selector: {matchLabels: {app: db}}, template: *v1}
      status: {replicas: 2, readyReplicas: 2, updatedReplicas: 2}
    Pod/db-0: {owners: StatefulSet/db, spec: {nodeName: n1}, status: *ready}
    Pod/db-1:
      owners: StatefulSet/db
      spec: &mounts {nodeName: n1, volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-1}}]}
      status: *ready
    PersistentVolumeClaim/data-db-1: {spec: {volumeName: pv}}
    PersistentVolume/pv: {spec: {persistentVolumeReclaimPolicy: Delete}}
  daemon:
    Node/n1: {metadata: {labels: {disks: local}}}
    Node/n2: {metadata: {labels: {disks: local, zone: b}}}
    DaemonSet/store:
      spec:
        selector: {matchLabels: {app: store}}
        updateStrategy: {type: OnDelete}
        template: {spec: {nodeSelector: {disks: local}}}
      status: {desiredNumberScheduled: 1, numberReady: 2}
    Pod/store-1:
      owners: DaemonSet/store
      metadata: {labels: {app: store}}
      spec: {nodeName: n1, nodeSelector: {disks: local}, volumes: [{name: buffer, emptyDir: {}}]}
      status: *ready
  cron:
    CronJob/export: {spec: {successfulJobsHistoryLimit: 3}}
    Job/export-1: {owners: CronJob/export, status: {startTime: "1999-01-01T00:00:00Z", conditions: &complete [{type: Complete, status: "True"}]}}
    Job/export-2: {owners: CronJob/export, status: {startTime: "1999-01-02T00:00:00Z", conditions: *complete}}
    Job/export-3: {owners: CronJob/export, spec: {selector: {matchLabels: {job: export-3}}}, status: {active: 1, failed: 2, startTime: "1999-01-03T00:00:00Z"}}
    Pod/export-1-a: {owners: Job/export-1, status: {phase: Succeeded}}
    Pod/export-3-a: {owners: Job/export-3, metadata: {annotations: {batch.kubernetes.io/job-completion-index: "2"}}, status: {phase: Running}}
    PersistentVolumeClaim/results: {owners: Job/export-1, spec: {volumeName: pv}}
    PersistentVolume/pv: {spec: {persistentVolumeReclaimPolicy: Delete}}

cases:
  # Which pods end, and what ends with them.
  two workloads hold a Terminating PVC, and both are scaled down:
    world: db
    with:
      PersistentVolumeClaim/data-db-1: {metadata: {deletionTimestamp: "2000-01-01T00:00:00Z"}}
      StatefulSet/copy: {spec: {replicas: 1, selector: {matchLabels: {app: copy}}}, status: {replicas: 1, readyReplicas: 1}}
      Pod/copy-0: {owners: StatefulSet/copy, spec: *mounts, status: *ready}
    do: workloads.scale 0
    marked: StatefulSet/copy StatefulSet/db
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod copy-0, db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . 1 pod will be deleted: copy-0.
      = StatefulSet shop/copy: 1 → 0 ready, scaled down
      = StatefulSet shop/db: 2 → 0 ready, scaled down
  one of two replicas:
    world: web
    do: objects.delete
    marked: Pod/web-a-1
    says: "= Deployment shop/web: 2 → 1 → … ready, replaced"
  both replicas marked:
    world: web
    do: objects.delete
    marked: Pod/web-a-1 Pod/web-a-2
    says: "= Deployment shop/web: 2 → 0 → … ready, replaced"
  drain of the last replicas:
    world: web
    do: nodes.drain
    marked: Node/n1
    says: "= Deployment shop/web: 2 → 0 → … ready, replaced"
  both replicas go below their PDB:
    world: web
    with: {PodDisruptionBudget/web: &oneAtATime {spec: {selector: {matchLabels: {app: web}}}, status: {disruptionsAllowed: 1}}}
    do: objects.delete
    marked: Pod/web-a-1 Pod/web-a-2
    says: "= Deployment shop/web: 2 → 0 → … ready, replaced, PDB allows 1"
  a drain obeys the PDB:
    world: web
    with: {PodDisruptionBudget/web: *oneAtATime}
    do: nodes.drain
    marked: Node/n1
    says: |
      i PDB shop/web allows evicting 1 of 2 pods at a time: the rest wait for ready replacements.
      = Deployment shop/web: 2 → 1 → … ready, replaced, PDB allows 1
  a PDB blocks the drain:
    world: web
    with: {PodDisruptionBudget/web: {spec: {selector: {}}, status: {expectedPods: 3, currentHealthy: 2, desiredHealthy: 2}}}
    do: nodes.drain
    marked: Node/n1
    says: |
      PDB shop/web is blocking eviction: 2 of 3 pods are healthy, 2 required. The drain will wait for more healthy pods.
      = Deployment shop/web: 2 ready, eviction blocked, PDB allows 0
  two PDBs forbid evicting a pod that is not Pending:
    world: web
    with: {PodDisruptionBudget/a: *oneAtATime, PodDisruptionBudget/b: *oneAtATime, Pod/web-a-2: {status: {phase: Pending, conditions: []}}, Deployment/web: {status: {readyReplicas: 1}}}
    do: nodes.drain
    marked: Node/n1
    says: |
      The drain will fail: more than one PDB selects shop/web-a-1. Fix the overlapping selectors.
      = Deployment shop/web: 1 ready, eviction blocked, PDB allows 1
  PDBs are forbidden:
    world: web
    forbidden: [PodDisruptionBudget]
    do: objects.delete
    marked: Pod/web-a-1
    says: |
      ? Could not check PDBs (forbidden).
      = Deployment shop/web: 2 → 1 → … ready, replaced
  an unbound PVC has no data:
    world: db
    with: {PersistentVolumeClaim/scratch: {}}
    do: objects.delete
    marked: PersistentVolumeClaim/scratch
    says: |
      ! the name
      i PVC scratch is not bound to a volume, so deleting it loses no data.
  drain with a replica elsewhere:
    world: web
    with: {Deployment/web: {status: {readyReplicas: 3}}}
    do: nodes.drain
    marked: Node/n1
    says: "= Deployment shop/web: 3 → 1 → … ready, replaced"
  pod that holds a deleted PVC:
    world: db
    with: &terminating {PersistentVolumeClaim/data-db-1: &deleted {metadata: {deletionTimestamp: "2000-01-01T00:00:00Z"}}}
    do: pods.kill
    marked: Pod/db-1
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . The StatefulSet will re-create the pod with the same name.
      = StatefulSet shop/db: 2 → 1 → … ready, replaced
  an unscheduled pod holds no PVC:
    world: db
    with: {PersistentVolumeClaim/data-db-1: *deleted, Pod/later: {spec: {volumes: [{name: d, persistentVolumeClaim: {claimName: data-db-1}}]}}}
    do: objects.delete
    marked: Pod/db-1
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . The StatefulSet will re-create the pod with the same name.
      = StatefulSet shop/db: 2 → 1 → … ready, replaced
  a finished pod still holds the PVC:
    world: db
    with: &twoHolders {PersistentVolumeClaim/data-db-1: *deleted, Pod/dump: {spec: *mounts, status: {phase: Succeeded}}}
    do: objects.delete
    marked: Pod/db-1
    says: |
      . The StatefulSet will re-create the pod with the same name.
      PVC data-db-1 is Terminating. Another pod still holds it, but no new pod can mount it.
      = StatefulSet shop/db: 2 → 1 → … ready, replaced
  both holders marked:
    world: db
    with: *twoHolders
    do: objects.delete
    marked: Pod/db-1 Pod/dump
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1, dump. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . The StatefulSet will re-create the pod with the same name.
      = StatefulSet shop/db: 2 → 1 → … ready, replaced
  restart over a deleted PVC:
    world: db
    with: *terminating
    do: workloads.restart
    marked: StatefulSet/db
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . 2 pods will be replaced one at a time, from the highest ordinal down.
      = StatefulSet shop/db: 2 → 1 → … ready, rolling update
  scale-down over a deleted PVC:
    world: db
    with: *terminating
    do: workloads.scale 1
    marked: StatefulSet/db
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . 1 pod will be deleted: db-1.
      = StatefulSet shop/db: 2 → 1 ready, scaled down
  deleting the workload over a deleted PVC:
    world: db
    with: *terminating
    do: objects.delete
    marked: StatefulSet/db
    says: |
      ! PVC data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      . All its pods (2) will be deleted with it.
      = StatefulSet shop/db: 2 → 0 ready, deleted
  drain over a deleted PVC:
    world: db
    with: *terminating
    do: nodes.drain
    marked: Node/n1
    says: |
      ! PVC shop/data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      = StatefulSet shop/db: 2 → 0 → … ready, replaced
  taint over a deleted PVC:
    world: db
    with: *terminating
    do: nodes.taint repair:NoExecute
    marked: Node/n1
    says: |
      ! PVC shop/data-db-1 is Terminating, and exists only as long as Pod db-1. After that:
      ! 1 PVC will be permanently deleted with all data: data-db-1.
      = StatefulSet shop/db: 2 → 0 → … ready, replaced
  partition spares the holder:
    world: db
    with: {PersistentVolumeClaim/data-db-1: *deleted, StatefulSet/db: {spec: {updateStrategy: {rollingUpdate: {partition: 2}}}}}
    do: workloads.restart
    marked: StatefulSet/db
    says: "i No pods will be replaced."
  lower partition:
    world: db
    with: {StatefulSet/db: {spec: {updateStrategy: {rollingUpdate: {partition: 2}}}, status: {updatedReplicas: 0}}}
    edit: {spec: {updateStrategy: {rollingUpdate: {partition: 1}}}}
    marked: StatefulSet/db
    says: |
      i Pending changes to the pod template will roll out now.
      i 1 pod will be replaced one at a time: only those with an ordinal of 1 or more (rollingUpdate.partition).
      = StatefulSet shop/db: 2 → 1 → … ready, rolling update
  restart with an emptyDir:
    world: web
    with: {Pod/web-a-1: {spec: {volumes: [{name: uploads, emptyDir: {}}]}}}
    do: workloads.restart
    marked: Deployment/web
    says: |
      . 2 pods will be replaced in a rolling update: maxUnavailable 25%, maxSurge 25%.
      Local data will be lost: emptyDir uploads.
      = Deployment shop/web: 2 → … ready, rolling update
  scale-down with ephemeral volumes:
    world: web
    with:
      Pod/web-a-1: &ephemeral {spec: {volumes: [{name: tmp, ephemeral: {}}]}}
      Pod/web-a-2: *ephemeral
      PersistentVolumeClaim/web-a-1-tmp: {owners: Pod/web-a-1}
    do: workloads.scale 1
    marked: Deployment/web
    says: |
      . 1 pod will be deleted.
      Local data will be lost: ephemeral volume tmp (1 PVC).
      = Deployment shop/web: 2 → 1 ready, scaled down
  scale to zero while the status counts a pod that is gone:
    world: web
    with: {Deployment/web: {status: {readyReplicas: 3}}}
    do: workloads.scale 0
    marked: Deployment/web
    says: |
      . 2 pods will be deleted.
      = Deployment shop/web: 3 → 0 ready, scaled down
  edit with Recreate:
    world: web
    with: {Deployment/web: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}
    edit: &v2 {spec: {template: {spec: {containers: [{name: app, image: "web:2"}]}}}}
    marked: Deployment/web
    says: |
      . 2 pods will be replaced. All old pods stop before new ones start (strategy Recreate).
      = Deployment shop/web: 2 → 0 → … ready, strategy Recreate
  rolling update that may stop all:
    world: web
    with: {Deployment/web: {spec: {strategy: {rollingUpdate: {maxUnavailable: 100%}}}}}
    edit: *v2
    marked: Deployment/web
    says: |
      . 2 pods will be replaced in a rolling update: maxUnavailable 100%, maxSurge 25%.
      = Deployment shop/web: 2 → 0 → … ready, rolling update
  rollback of a stuck rollout:
    world: web
    with:
      Deployment/web: *v2
      ReplicaSet/web-adopted: {owners: Deployment/web}
      Pod/web-b-1: {owners: ReplicaSet/web-adopted}
    do: workloads.image web:1
    marked: Deployment/web
    says: |
      . 1 outdated pod will be deleted.
      . 2 pods with this template will keep running.
      = Deployment shop/web: 2 → … ready, rolling update
  rollback of half a StatefulSet:
    world: db
    with:
      StatefulSet/db: *v2
      ControllerRevision/db-a: {owners: StatefulSet/db, data: {spec: {template: *v1}}}
      Pod/db-0: {metadata: {labels: {controller-revision-hash: db-a}}}
    do: workloads.image web:1
    marked: StatefulSet/db
    says: |
      . 1 pod will be replaced one at a time, from the highest ordinal down.
      . 1 pod with this template will keep running.
      = StatefulSet shop/db: 2 → 1 → … ready, rolling update
  scale to zero under KEDA:
    world: web
    with:
      HorizontalPodAutoscaler/keda-hpa-web:
        owners: ScaledObject/web
        spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 9}
    do: workloads.scale 0
    marked: Deployment/web
    says: |
      . 2 pods will be deleted.
      KEDA ScaledObject web will scale it up again: to minReplicaCount, or when a trigger is active. Pause it first.
      = Deployment shop/web: 2 → 0 ready, scaled down
  elapsed deadline of a Job:
    with: {Job/import: {spec: {selector: {matchLabels: {job: import}}}, status: {active: 1, startTime: "1999-01-01T00:00:00Z"}}}
    edit: {spec: {activeDeadlineSeconds: 600}}
    marked: Job/import
    says: "activeDeadlineSeconds has already elapsed, so the Job will fail, and 1 active pod will be deleted."

  # Fields whose change makes a controller delete something.
  node label that a DaemonSet selects:
    world: daemon
    with:
      Pod/store-1: {spec: {volumes: [{name: buffer, emptyDir: {}}, {name: d, persistentVolumeClaim: {claimName: ledger}}]}}
      PersistentVolumeClaim/ledger: *deleted
    do: objects.label disks-
    marked: Node/n1
    says: |
      ! PVC shop/ledger is Terminating, and exists only as long as Pod store-1. After that:
      ! 1 PVC will be deleted (not bound to a volume): ledger.
      Pods whose DaemonSet no longer selects the node will be deleted at once: shop/store-1.
      Local data will be lost: emptyDir buffer.
      = DaemonSet shop/store: 2 → 1 ready, removed
  node label that nothing selects:
    world: daemon
    do: objects.label team=shop
    marked: Node/n1
  new node label that a DaemonSet avoids:
    world: daemon
    with:
      DaemonSet/store:
        spec: {template: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{matchExpressions: [{key: spot, operator: DoesNotExist}]}]}}}}}}
    do: objects.label spot=yes
    marked: Node/n1
    says: |
      Pods whose DaemonSet no longer selects the node will be deleted at once: shop/store-1.
      Local data will be lost: emptyDir buffer.
      = DaemonSet shop/store: 2 → 1 ready, removed
  node label without the DaemonSet:
    world: daemon
    forbidden: [DaemonSet/store]
    do: objects.label team=shop
    marked: Node/n1
    says: "? Could not check the node affinity of the DaemonSets on the node (forbidden)."
  node label that a Deployment selects:
    world: web
    with: {Node/n1: {metadata: {labels: {disks: local}}}, Pod/web-a-1: {spec: {nodeSelector: {disks: local}}}}
    do: objects.label disks-
    marked: Node/n1
    says: "Pods that no longer select the node keep running, but will fail (NodeAffinity) when its kubelet restarts: shop/web-a-1."
  DaemonSet that leaves a node:
    world: daemon
    edit: {spec: {template: {spec: {nodeSelector: {zone: b}}}}}
    marked: DaemonSet/store
    says: |
      Pods on nodes that the DaemonSet no longer selects will be deleted at once, without a rolling update: store-1.
      i The update strategy is OnDelete: pods on nodes that are still selected will keep running until deleted.
      Local data will be lost: emptyDir buffer.
      = DaemonSet shop/store: 2 → 1 ready, removed
  DaemonSet that selects more nodes:
    world: daemon
    edit: {spec: {template: {spec: {nodeSelector: null}}}}
    marked: DaemonSet/store
    says: "i The update strategy is OnDelete: 1 pod will keep running until deleted."
  shorter toleration:
    with:
      Node/n1: {spec: {taints: [{key: repair, effect: NoExecute}]}}
      Pod/tool: {spec: {nodeName: n1, tolerations: [{key: repair}]}}
    edit: {spec: {tolerations: [{key: repair, tolerationSeconds: 60}]}}
    marked: Pod/tool
    says: |
      ! Pod tool will be deleted within 60s: it tolerates a NoExecute taint of its node no longer than that. It has no controller, and will not be re-created.
      = Pod shop/tool: 0 ready, not re-created
  deadline of a pod:
    world: db
    with: {Pod/db-0: {status: {startTime: "1999-01-01T00:00:00Z"}}}
    edit: {spec: {activeDeadlineSeconds: 5}}
    marked: Pod/db-0
    says: |
      activeDeadlineSeconds has already elapsed, so Pod db-0 will be terminated and fail.
      Controlled by StatefulSet db, which may revert this: change the owner instead.
      = StatefulSet shop/db: 2 → 1 → … ready, replaced
  lower history limit:
    world: cron
    edit: {spec: {successfulJobsHistoryLimit: 1}}
    marked: CronJob/export
    says: |
      ! A Job that will be deleted owns PVCs:
      ! 1 PVC will be permanently deleted with all data: results.
      Completed Jobs beyond successfulJobsHistoryLimit (1) will be deleted with their pods and logs: export-1.
  history limit that keeps all:
    world: cron
    edit: {spec: {successfulJobsHistoryLimit: 2}}
    marked: CronJob/export
  history limit without the Jobs:
    world: cron
    forbidden: [Job]
    edit: {spec: {successfulJobsHistoryLimit: 1}}
    marked: CronJob/export
    says: |
      Completed Jobs and their logs beyond successfulJobsHistoryLimit (1) will be deleted.
      ? Could not check which Jobs these are, and what they own (forbidden).
  concurrency policy Replace:
    world: cron
    with: {CronJob/export: {status: {active: [{name: export-3, uid: Job/export-3}]}}, ConfigMap/progress: {owners: Job/export-3}}
    edit: {spec: {concurrencyPolicy: Replace}}
    marked: CronJob/export
    says: |
      At the next run, which may start at once, Jobs that are still active will be deleted (concurrencyPolicy Replace): export-3.
      Deleted with the Job that owns them, which undo cannot restore: ConfigMap progress.
  backoffLimit below the failures:
    world: cron
    with: {CronJob/export: {spec: {failedJobsHistoryLimit: 0}}}
    edit: {spec: {backoffLimit: 1}}
    marked: Job/export-3
    says: |
      backoffLimit is already reached, so the Job will fail, and 1 active pod will be deleted.
      Failed Jobs beyond failedJobsHistoryLimit (0) will be deleted with their pods and logs: export-3.
      Controlled by CronJob export, which may revert this: change the owner instead.
  backoffLimit at the failures:
    world: cron
    with: {Job/export-3: {owners: null}}
    edit: {spec: {backoffLimit: 2}}
    marked: Job/export-3
  fewer completions:
    world: cron
    with: {Job/export-3: {owners: null, spec: {completions: 3, parallelism: 3, ttlSecondsAfterFinished: 60}, status: {completedIndexes: 0-1}}}
    edit: {spec: {completions: 2, parallelism: 2}}
    marked: Job/export-3
    says: |
      Pods whose index is beyond completions will be deleted: export-3-a.
      Job export-3 will be deleted 60s after it has finished (ttlSecondsAfterFinished), with its pods and logs.
  rollout that pushes out a revision with a Secret:
    world: web
    with: {Deployment/web: {spec: {revisionHistoryLimit: 0}}, Secret/key: {owners: ReplicaSet/web-a}}
    do: workloads.restart
    marked: Deployment/web
    says: |
      ! Deleted with the revision that owns them, which undo cannot restore: Secret key.
      . 2 pods will be replaced in a rolling update: maxUnavailable 25%, maxSurge 25%.
      = Deployment shop/web: 2 → … ready, rolling update
  stalled rollout with a higher maxUnavailable:
    world: web
    with: {Deployment/web: {spec: {template: {spec: {containers: [{name: app, image: "web:2"}]}}}, status: {replicas: 3, updatedReplicas: 1}}}
    edit: {spec: {strategy: {rollingUpdate: {maxUnavailable: 1}}}}
    marked: Deployment/web
    says: |
      i Pending changes to the pod template will roll out now.
      . 2 pods will be replaced in a rolling update: maxUnavailable 1, maxSurge 25%.
      = Deployment shop/web: 2 → 1 → … ready, rolling update
  rollback by annotation:
    world: web
    do: objects.annotate deprecated.deployment.rollback.to=1
    marked: Deployment/web
    says: "The annotation deprecated.deployment.rollback.to rolls the Deployment back: up to 2 pods will be replaced."
  lower maxReplicas:
    world: web
    with: {HorizontalPodAutoscaler/web: {spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9}}}
    edit: {spec: {maxReplicas: 1}}
    marked: HorizontalPodAutoscaler/web
    says: |
      The autoscaler will scale Deployment web down to 1 at once: 1 pod will be deleted.
      = Deployment shop/web: 2 → 1 ready, scaled down
  pod that a DaemonSet adopts:
    world: daemon
    with: {Pod/tool: {spec: {nodeName: n1}}}
    do: objects.label app=store
    marked: Pod/tool
    says: |
      DaemonSet store will adopt the pod, so pods on that node may be deleted as surplus or outdated: store-1, tool.
      Local data will be lost: emptyDir buffer.

  # Which objects go with it.
  Deployment with only its own pods:
    world: web
    do: objects.delete
    marked: Deployment/web
    says: |
      . All its pods (2) will be deleted with it.
      = Deployment shop/web: 2 → 0 ready, deleted
  custom resource with a Secret:
    with: {Database/orders: {}, Secret/backup-key: {owners: Database/orders}, Backup/nightly: {owners: Database/orders}}
    do: objects.delete
    marked: Database/orders
    says: "! Its dependents will also be deleted, and undo cannot restore them: Secret backup-key; Backup nightly."
  custom resource with a workload:
    world: web
    with: {Database/orders: {}, Deployment/web: {owners: Database/orders}, Pod/web-a-1: {spec: {volumes: [{name: wal, emptyDir: {}}]}}}
    do: objects.delete
    marked: Database/orders
    says: |
      Its dependents will also be deleted, and undo cannot restore them: Deployment web; Pod web-a-1, web-a-2.
      Local data will be lost: emptyDir wal.
      = Deployment shop/web: 2 → 0 ready, deleted
  Secret behind a custom resource:
    with: {Service/web: {spec: {selector: {app: web}}}, Backup/b: {owners: Service/web}, Secret/key: {owners: Backup/b}}
    do: objects.delete
    marked: Service/web
    says: "! Its dependents will also be deleted, and undo cannot restore them: Secret key; Backup b."
  Service with ready pods:
    world: web
    with: {Service/web: {spec: {selector: {app: web}}}}
    do: objects.delete
    marked: Service/web
    says: "The Service selects 2 ready pods. Its DNS name will stop resolving."
  PDB with pods:
    with: {PodDisruptionBudget/web: {status: {expectedPods: 3}}}
    do: objects.delete
    marked: PodDisruptionBudget/web
    says: "The PDB will no longer protect 3 pods from eviction."
  Service without a selector:
    with: {Service/legacy: {}}
    do: objects.delete
    marked: Service/legacy
    says: "The Service has no selector. Endpoints with its name will also be deleted, and undo cannot restore them."
  another owner remains:
    with: &twoOwners {Database/a: {}, Database/b: {}, Secret/key: {owners: Database/a Database/b}}
    do: objects.delete
    marked: Database/a
  both owners marked:
    with: *twoOwners
    do: objects.delete
    marked: Database/a Database/b
    says: "! Its dependents will also be deleted, and undo cannot restore them: Secret key."
  the other owner is gone:
    with: {Database/a: {}, Secret/key: {owners: Database/a Database/b}}
    do: objects.delete
    marked: Database/a
    says: "! Its dependents will also be deleted, and undo cannot restore them: Secret key."
  token of a ServiceAccount:
    with: {ServiceAccount/ci: {}, Secret/key: {metadata: {annotations: {kubernetes.io/service-account.uid: ServiceAccount/ci}}}}
    do: objects.delete
    marked: ServiceAccount/ci
    says: "! Its dependents will also be deleted, and undo cannot restore them: Secret key."
  restart of a pod that owns a lock:
    world: web
    with: {ConfigMap/leader: {owners: Pod/web-a-1}}
    do: workloads.restart
    marked: Deployment/web
    says: |
      . 2 pods will be replaced in a rolling update: maxUnavailable 25%, maxSurge 25%.
      Deleted with the pod that owns them, which undo cannot restore: ConfigMap leader.
      = Deployment shop/web: 2 → … ready, rolling update

  # What undo cannot restore.
  edit that drops a password:
    with: &settings {ConfigMap/settings: {data: {DB_PASSWORD: Madeup7Value, mode: fast}}}
    edit: {data: {DB_PASSWORD: null}}
    marked: ConfigMap/settings
    says: "! A masked value in data.DB_PASSWORD will be lost: fathom does not store it, so undo cannot restore it."
  password of the same length:
    with: *settings
    edit: {data: {DB_PASSWORD: Madeup8Value}}
    marked: ConfigMap/settings
    says: "! A masked value in data.DB_PASSWORD will be lost: fathom does not store it, so undo cannot restore it."
  edit beside a password:
    with: *settings
    edit: {data: {mode: slow}}
    marked: ConfigMap/settings
  edit of a file that keeps its password:
    with: {ConfigMap/settings: {data: {app.ini: "password=Madeup7Value\nmode=fast\n"}}}
    edit: {data: {app.ini: "password=Madeup7Value\nmode=slow\n"}}
    marked: ConfigMap/settings
    says: "Undo cannot restore data.app.ini unless you enter the masked values again."
  a revision keeps the template's password:
    world: web
    with: {Deployment/web: {spec: {template: {spec: {containers: [{name: app, env: [{name: DB_PASSWORD, value: Madeup7Value}]}]}}}}}
    edit: *v2
    marked: Deployment/web
    says: |
      . 2 pods will be replaced in a rolling update: maxUnavailable 25%, maxSurge 25%.
      Undo cannot restore spec.template.spec.containers[app].env unless you enter the masked values again.
      = Deployment shop/web: 2 → … ready, rolling update

  # Checks that cannot be made.
  kinds that cannot be searched:
    with: {Database/orders: {}}
    forbidden: [Backup, Secret, Job, Service]
    do: objects.delete
    marked: Database/orders
    says: "? Could not search for dependents: Secret, Backup, Job and 1 more (forbidden)."
  owner of PVCs that cannot be read:
    with: {Database/orders: {}, PersistentVolumeClaim/data: {owners: Backup/b}}
    forbidden: [Backup]
    do: objects.delete
    marked: Database/orders
    says: |
      ! Could not check for owned PVCs, which would also be deleted.
      ? Could not search for dependents: Backup (forbidden).
  restart without the PVCs:
    world: db
    forbidden: [PersistentVolumeClaim]
    do: workloads.restart
    marked: StatefulSet/db
    says: |
      . 2 pods will be replaced one at a time, from the highest ordinal down.
      ? Could not search for dependents: PersistentVolumeClaim (forbidden).
      ? Could not check whether a mounted PVC is Terminating (forbidden).
      = StatefulSet shop/db: 2 → 1 → … ready, rolling update
  restart without the pods:
    world: web
    forbidden: [Pod]
    do: workloads.restart
    marked: Deployment/web
    says: |
      . 2 pods will be replaced in a rolling update: maxUnavailable 25%, maxSurge 25%.
      ? Could not check the pods for local data and Terminating PVCs (forbidden).
      = Deployment shop/web: 2 → … ready, rolling update

# Here `then` is merged into the objects, and `forbidden` begins, while the confirmation is open. `news` is why fathom asks
# again; without it, the change is sent. With `cordons`, only the cordon is sent before that.
meanwhile:
  the PVC of a pod is deleted:
    world: db
    do: objects.delete
    marked: Pod/db-1
    then: {PersistentVolumeClaim/data-db-1: {metadata: {deletionTimestamp: "2000-01-01T00:00:00Z"}}}
    news: "1 PVC will be permanently deleted with all data: data-db-1."
  a retained volume gets the policy Delete:
    world: db
    with: {PersistentVolume/pv: {spec: {persistentVolumeReclaimPolicy: Retain}}}
    do: objects.delete
    marked: PersistentVolumeClaim/data-db-1
    then: {PersistentVolume/pv: {spec: {persistentVolumeReclaimPolicy: Delete}}}
    news: "PersistentVolumeClaim shop/data-db-1: The data will also be deleted: volume pv has the reclaim policy Delete."
  an owner that already loses a Secret gets another:
    with: {Database/a: {}, Secret/first: {owners: Database/a}}
    do: objects.delete
    marked: Database/a
    then: {Secret/second: {owners: Database/a}}
    news: Secret shop/second would be deleted too.
  an owner gets a custom resource:
    with: {Database/a: {}}
    do: objects.delete
    marked: Database/a
    then: {Backup/nightly: {owners: Database/a, metadata: {finalizers: [example.org/bucket]}}}
    news: Backup shop/nightly would be deleted too.
  an owner of Jobs starts another:
    with: {Database/a: {}, Job/one: {owners: Database/a}, Pod/one-1: {owners: Job/one, spec: {restartPolicy: Never}, status: *ready}}
    do: objects.delete
    marked: Database/a
    then: {Job/two: {owners: Database/a}, Pod/two-1: {owners: Job/two, spec: {restartPolicy: Never}, status: *ready}}
  an owner starts its first Job:
    with: {Database/a: {}}
    do: objects.delete
    marked: Database/a
    then: {Job/one: {owners: Database/a}, Pod/one-1: {owners: Job/one, spec: {restartPolicy: Never}, status: *ready}}
    news: Job shop/one would be deleted too. Pod shop/one-1 would be deleted too.
  a dependent is no longer lost:
    with: {Database/a: {}, Secret/first: {owners: Database/a}}
    do: objects.delete
    marked: Database/a
    then: {Secret/first: {owners: null}}
  a password is rotated to one of the same length:
    with: {Secret/db: {data: {password: T2xkOHZMbTJ4UHc5MQ==}}}
    do: objects.delete
    marked: Secret/db
    then: {Secret/db: {data: {password: Um90OHZMbTJ4UHc5MQ==}}}
    news: Secret shop/db has a new secret value, which undo cannot restore.
  the dependents can no longer be listed:
    with: {ConfigMap/a: {}}
    do: objects.delete
    marked: ConfigMap/a
    forbidden: [Secret]
    news: "ConfigMap shop/a: Could not search for dependents: Secret (forbidden)."
  the other replica fails:
    world: web
    do: objects.delete
    marked: Pod/web-a-1
    then: {Deployment/web: {status: {readyReplicas: 1}}}
    news: Deployment shop/web would have no ready pod.
  a pod becomes ready before its workload is scaled to zero:
    world: web
    with:
      Deployment/web: {status: {readyReplicas: 0}}
      Pod/web-a-1: &starting {status: {conditions: []}}
      Pod/web-a-2: *starting
    do: workloads.scale 0
    marked: Deployment/web
    then: {Deployment/web: {status: {readyReplicas: 1}}, Pod/web-a-1: {status: *ready}}
  the status catches up before a scale to zero:
    world: web
    with: {Deployment/web: {status: {readyReplicas: 3}}}
    do: workloads.scale 0
    marked: Deployment/web
    then: {Deployment/web: {status: {readyReplicas: 2}}}
  a deploy adds a variable before a rollback:
    world: web
    do: workloads.rollback
    marked: Deployment/web
    then: {Deployment/web: {spec: {template: {spec: {containers: [{name: app, image: "web:1", env: [{name: MODE, value: new}]}]}}}}}
    news: Another client modified spec.template.spec.containers[app].env of Deployment shop/web.
  a restart finds another pod with the same emptyDir:
    world: web
    with: {Pod/web-a-1: &cached {spec: {volumes: [{name: cache, emptyDir: {}}]}}}
    do: workloads.restart
    marked: Deployment/web
    then: {Pod/web-a-2: *cached}
  a drain finds another pod with an emptyDir:
    world: web
    with: {Pod/web-a-1: *cached}
    do: nodes.drain
    marked: Node/n1
    then: {Pod/web-a-2: *cached}
    news: Pod shop/web-a-2 would lose its local data in cache.
    cordons: true
  a drain finds another pod without a controller:
    world: web
    with: {Pod/debug: {spec: {nodeName: n1}}}
    do: nodes.drain
    marked: Node/n1
    then: {Pod/debug: {status: {phase: Succeeded}}, Pod/notebook: {spec: {nodeName: n1}}}
    news: Pod shop/notebook would not be re-created.
    cordons: true
  a drain finds the pod of a new Job:
    world: web
    do: nodes.drain
    marked: Node/n1
    then: &build {Pod/build-1: {owners: Job/build, spec: {nodeName: n1, restartPolicy: Never}, status: *ready}}
    news: Job shop/build would be affected too.
    cordons: true
  a drain finds it on a cordoned node:
    world: web
    with: {Node/n1: {spec: {unschedulable: true}}}
    do: nodes.drain
    marked: Node/n1
    then: *build
    news: Job shop/build would be affected too.
  a drain finds another replica:
    world: web
    do: nodes.drain
    marked: Node/n1
    then: {Pod/web-a-3: *web}
  a drain loses fewer pods than its phrase says:
    world: web
    with: {Pod/debug: {spec: {nodeName: n1}}, Pod/notebook: {spec: {nodeName: n1}}}
    do: nodes.drain
    marked: Node/n1
    then: {Pod/debug: {status: {phase: Succeeded}}}

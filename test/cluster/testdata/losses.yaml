# Each case creates `given` and `object`, and changes the object with fathom: by the merge patch `change`, or without
# one by deleting it. `create` and `delete` then make the return to the first version dangerous, and that return is
# previewed as an edit, an apply, an undo, a revert and a restore. Each confirmation must contain `says` but not `omits`,
# and requires the name if and only if `destroys`. `except` has the ways in which the loss cannot occur, and what they
# say instead. Finally the return is made, and `gone` must really disappear.
#
# NS is the case's namespace. An ownerReference or claimRef with the UID "lookup" gets the real one.

owner no longer exists:
  given: [&parent {apiVersion: v1, kind: ConfigMap, metadata: {name: parent}}]
  object:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db, ownerReferences: &owned [{apiVersion: v1, kind: ConfigMap, name: parent, uid: lookup}]}
    spec:
      <<: &set
        podManagementPolicy: Parallel
        selector: {matchLabels: {app: db}}
        template: &pod {metadata: {labels: {app: db}}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: db, image: db}]}}
        volumeClaimTemplates: [{metadata: {name: data}, spec: &claim {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
      persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  change: {metadata: {ownerReferences: null}}
  delete: [ConfigMap/parent]
  says: ["StatefulSet db will be DELETED by the garbage collector: owner ConfigMap parent no longer exists", data-db-0, Pod db-0]
  destroys: true
  except: {restore: nothing differs}
  gone: [StatefulSet/db, PersistentVolumeClaim/data-db-0]

owner was re-created:
  given: [*parent]
  object: &child {apiVersion: v1, kind: ConfigMap, metadata: {name: child, ownerReferences: *owned}}
  delete: [ConfigMap/parent]
  create: [*parent]
  says: [ConfigMap child will be DELETED, has another UID]
  destroys: true
  except: {restore: create 1, undo: the object will be linked to it}
  gone: [ConfigMap/child]

owner exists:
  given: [*parent]
  object: *child
  change: {metadata: {ownerReferences: null}}
  except: {restore: nothing differs}

last finalizer:
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: held}}
  change: {metadata: {finalizers: [example.org/hold]}}
  delete: [ConfigMap/held]
  says: [ConfigMap held is terminating, deleted immediately]
  destroys: true
  except: {restore: still terminating, apply: unchanged}
  gone: [ConfigMap/held]

CRD prunes a field:
  object: &crd
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: stores.NS.example.org}
    spec:
      group: NS.example.org
      scope: Namespaced
      names: {plural: stores, kind: Store}
      versions:
      - &v1 {name: v1, served: true, storage: true, schema: &narrow {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}}}}}}}
  change: &widen
    spec:
      versions:
      - name: v1
        served: true
        storage: true
        schema: &wide {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}, retention: {type: string}}}}}}
  create:
  - &plain {apiVersion: NS.example.org/v1, kind: Store, metadata: {name: plain}, spec: {size: 1}}
  - {apiVersion: NS.example.org/v1, kind: Store, metadata: {name: orders}, spec: {size: 1, retention: forever}}
  says: ["prunes spec.retention from 1 Store object: NS/orders."]
  destroys: true

CRD drops an unused field:
  object: *crd
  change: *widen
  create: [*plain]

CRD drops a version:
  object: *crd
  change: {spec: {versions: [*v1, {name: v2, served: true, storage: false, schema: *narrow}]}}
  create: [{apiVersion: NS.example.org/v2, kind: Store, metadata: {name: orders}}]
  says: [Version v2 will no longer be served, 1 Store object]
  destroys: true

reclaim policy of a volume without its PVC:
  given: [&data {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: *claim}]
  object: &volume
    apiVersion: v1
    kind: PersistentVolume
    metadata: {name: NS}
    spec:
      storageClassName: none
      accessModes: [ReadWriteOnce]
      capacity: {storage: 1Gi}
      csi: {driver: disks.example.org, volumeHandle: NS}
      persistentVolumeReclaimPolicy: Delete
      claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: NS, name: data, uid: lookup}
  change: &retain {spec: {persistentVolumeReclaimPolicy: Retain}}
  delete: [PersistentVolumeClaim/data]
  says: [The volume's data will be deleted immediately]
  destroys: true
  except: {restore: keeps the reclaim policy Retain}

reclaim policy of a bound volume:
  given: [*data]
  object: *volume
  change: *retain
  says: [deleting the PVC also deletes the volume's data]
  except: {restore: keeps the reclaim policy Retain}

scale-down deletes PVCs:
  object: &one
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec: {<<: *set, replicas: 1, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}
  change: {spec: {replicas: 2}}
  says: [1 PVC will be deleted, data-db-1, "whenScaled: Delete"]
  destroys: true
  gone: [PersistentVolumeClaim/data-db-1]

new StatefulSet adopts surplus pods:
  object: *one
  create:
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-1}, spec: *claim}
  - {apiVersion: v1, kind: Pod, metadata: {name: db-1, labels: {app: db}}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: db, image: db}]}}
  says: [adopt and remove Pod db-1, data-db-1]
  destroys: true
  gone: [PersistentVolumeClaim/data-db-1]

autoscaler deletes PVCs:
  object:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: db}
    spec: {minReplicas: 1, maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}}
  change: {spec: {minReplicas: 2}}
  create:
  - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {<<: *set, replicas: 2, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}}
  says: [can scale StatefulSet NS/db down to 1, data-db-1]
  destroys: true

autoscaler overrides the replicas:
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: *pod}}
  change: {spec: {replicas: 2}}
  create:
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web}
    spec: {minReplicas: 2, maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  says: ["HorizontalPodAutoscaler web (min 2, max 2) will override", 1 pod will be deleted]

Flux reverts:
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: conf, labels: {kustomize.toolkit.fluxcd.io/name: apps}}, data: {mode: a}}
  change: &mode {data: {mode: b}}
  says: [Managed by Flux (Kustomization apps)]

Argo CD reverts:
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: conf, annotations: {argocd.argoproj.io/tracking-id: "shop:/ConfigMap:NS/conf"}}, data: {mode: a}}
  change: *mode
  says: [Managed by Argo CD (Application shop)]

value of a Secret:
  object: {apiVersion: v1, kind: Secret, metadata: {name: login}, data: {password: b2xk}}
  change: {data: {password: bmV3}}
  says: [The current content of password will be lost]
  destroys: true
  except: {undo: does not store secret values, revert: is masked}

TTL of a Job:
  object:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: export}
    spec: {suspend: true, ttlSecondsAfterFinished: 0, template: {spec: {restartPolicy: Never, containers: [{name: c, image: c}]}}}
  change: {spec: {ttlSecondsAfterFinished: 600}}
  create:
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: result, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: export, uid: lookup}]}, spec: *claim}
  says: [1 PVC will be deleted, result, the Job will be deleted]
  destroys: true

load balancer:
  object: {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, ports: [{port: 80}]}}
  change: {spec: {type: LoadBalancer}}
  says: [The load balancer will be deleted]

lower maximum above the replicas:
  object: &autoscaler
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: db}
    spec: {minReplicas: 1, maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}}
  change: {spec: {maxReplicas: 3}}
  create:
  - &two {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {<<: *set, replicas: 2, persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}}
  omits: [PVC]

scale-up hands a retained PVC to an autoscaler:
  object: *two
  change: {spec: {replicas: 0}}
  create: [*autoscaler, {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-1}, spec: *claim}]
  says: [can scale StatefulSet NS/db down to 1, data-db-1]
  destroys: true

zero replicas disable the autoscaler:
  object: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {<<: *set, replicas: 0}}
  change: {spec: {replicas: 1}}
  create: [*autoscaler]
  says: [is disabled until]
  omits: [will override]

ReplicaSet adopts a pod:
  object: {apiVersion: v1, kind: Pod, metadata: {name: stray, labels: {app: db}}, spec: {nodeSelector: {none: none}, containers: [{name: db, image: db}]}}
  change: {metadata: {labels: {app: quarantine}}}
  create: [{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: db}, spec: {replicas: 0, selector: {matchLabels: {app: db}}, template: *pod}}]
  says: [ReplicaSet db will adopt the pod]

CRD prunes a field of another version:
  object:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: stores.NS.example.org}
    spec:
      group: NS.example.org
      scope: Namespaced
      names: {plural: stores, kind: Store}
      versions: [{name: v1, served: true, storage: true, schema: *wide}, {name: v2, served: true, storage: false, schema: *narrow}]
  change: {spec: {versions: [{name: v1, served: true, storage: true, schema: *wide}, {name: v2, served: true, storage: false, schema: *wide}]}}
  create: [{apiVersion: NS.example.org/v2, kind: Store, metadata: {name: orders}, spec: {retention: forever}}]
  says: [next write through v2]
  destroys: true

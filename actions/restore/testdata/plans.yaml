# Input: picked and saved are in the source, live is in the cluster, and meanwhile appears there after the confirmation.
# toggle names the items that the user selects or deselects. Objects default to v1, the namespace shop and the UID "old".
# unreadable names the resources that the source cannot provide. dump makes the source one.
# The server rejects names with "forbidden", and the cluster IP 10.0.0.99 outside of dry runs. It gives out the UID "new".
# Expected: plan is the whole confirmation; fields are in the cluster afterwards; report has parts of the outcome.

a volume was set to Retain after the snapshot:
  picked:
  - &claim {kind: PersistentVolumeClaim, metadata: {name: data}, spec: {volumeName: pv}}
  - &deleting {kind: PersistentVolume, metadata: {name: pv}, spec: {persistentVolumeReclaimPolicy: Delete, claimRef: &ref {namespace: shop, name: data, uid: old}}}
  live:
  - &retained {kind: PersistentVolume, metadata: {name: pv}, spec: {persistentVolumeReclaimPolicy: Retain, claimRef: *ref}}
  plan: |
    From backup.db: create 1, keep 1.
    [x] create PersistentVolumeClaim shop/data: on PersistentVolume pv
    --- keep PersistentVolume pv: keeps the reclaim policy Retain (saved: Delete)
  fields: &bound
    PersistentVolume/pv .spec.persistentVolumeReclaimPolicy: Retain
    PersistentVolume/pv .spec.claimRef.name: data
    PersistentVolume/pv .spec.claimRef.uid: ""
    PersistentVolumeClaim/data .spec.volumeName: pv
  report: ["NOT ready  PersistentVolumeClaim shop/data: Pending"]

a retained volume is only in the snapshot:
  picked: [*claim]
  saved: [*retained]
  plan: |
    From backup.db: create 2.
    [x] create PersistentVolume pv: needed by PersistentVolumeClaim data
    [x] create PersistentVolumeClaim shop/data: on PersistentVolume pv
  fields: *bound

a deleted volume is selected:
  picked: [*claim]
  saved: [*deleting]
  toggle: [PersistentVolume pv]
  plan: |
    PersistentVolume pv: reclaim policy was Delete, so the disk may have been deleted with the PVC.
    From backup.db: create 2.
    [x] create PersistentVolume pv: needed by PersistentVolumeClaim data; reclaim policy set to Retain
    [x] create PersistentVolumeClaim shop/data: on PersistentVolume pv
  fields: *bound

a volume is about to be deleted:
  picked: [*claim]
  live: [*deleting]
  plan: |
    PersistentVolumeClaim shop/data: PersistentVolume pv has reclaim policy Delete, so its disk may already be deleted. The policy will be set to Retain.
    From backup.db: create 1.
    [x] create PersistentVolumeClaim shop/data: on PersistentVolume pv
  fields: *bound

a clone has lost its volume and its source:
  picked: [{kind: PersistentVolumeClaim, metadata: {name: data}, spec: {volumeName: pv, dataSource: {kind: PersistentVolumeClaim, name: golden}}}]
  saved: [*deleting]
  plan: |
    PersistentVolumeClaim shop/data: will be restored WITHOUT its data: PersistentVolume pv no longer exists.
    From backup.db: create 1, skip 1.
    [ ] skip PersistentVolume pv: reclaim policy was Delete, so the disk may have been deleted with the PVC
    [x] create PersistentVolumeClaim shop/data: drops dataSource PersistentVolumeClaim golden, which no longer exists
  fields: {PersistentVolumeClaim/data .spec: "{}", PersistentVolume/pv .kind: absent}

the volume belongs to another claim:
  picked: [*claim]
  live: [{kind: PersistentVolume, metadata: {name: pv}, spec: {claimRef: {namespace: shop, name: other, uid: other}}}]
  plan: |
    PersistentVolumeClaim shop/data: will be restored WITHOUT its data: PersistentVolume pv is now claimed by PersistentVolumeClaim shop/other.
    From backup.db: create 1.
    [x] create PersistentVolumeClaim shop/data
  fields: {PersistentVolume/pv .spec.claimRef.uid: other, PersistentVolumeClaim/data .spec.volumeName: ""}

a Lost claim:
  picked: [*retained]
  live: [*claim]
  plan: |
    From backup.db: create 1.
    [x] create PersistentVolume pv
  fields: {PersistentVolume/pv .spec.claimRef.uid: old}

claims of pods:
  picked:
  - {kind: PersistentVolumeClaim, metadata: {name: data-db-0, ownerReferences: &pod [{apiVersion: v1, kind: Pod, name: db-0, controller: true}]}}
  - {kind: PersistentVolumeClaim, metadata: {name: db-0-tmp, ownerReferences: *pod}}
  live: [{kind: Pod, metadata: {name: db-0}}]
  plan: |
    From backup.db: create 1, skip 1.
    [x] create PersistentVolumeClaim shop/data-db-0: drops ownerReference to Pod db-0 to prevent garbage collection
    --- skip PersistentVolumeClaim shop/db-0-tmp: ephemeral volume; only the pod that created it may use it
  fields: {PersistentVolumeClaim/data-db-0 .metadata.ownerReferences: ""}

a StatefulSet would replace a deselected claim:
  picked: [{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {volumeClaimTemplates: [{metadata: {name: data}}]}}]
  saved:
  - {kind: PersistentVolumeClaim, metadata: {name: data-db-0}}
  - {kind: PersistentVolumeClaim, metadata: {name: data-db-other-0}}
  toggle: [PersistentVolumeClaim shop/data-db-0]
  plan: |
    Restore: nothing is selected.
    [ ] skip PersistentVolumeClaim shop/data-db-0: deselected
    [ ] skip StatefulSet shop/db: needs PersistentVolumeClaim shop/data-db-0, which is not being restored; the controller would create a replacement
  fields: {StatefulSet/db .kind: absent}

a StatefulSet's claims are unreadable, and one is gone:
  picked:
  - &twoReplicas {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 2, ordinals: {start: 1}, volumeClaimTemplates: [{metadata: {name: data}}]}}
  unreadable: [persistentvolumeclaims]
  live: [{kind: PersistentVolumeClaim, metadata: {name: data-db-1}}]
  plan: |
    Restore: nothing is selected.
    [ ] skip StatefulSet shop/db: persistentvolumeclaims could not be read from the restore source; the controller may create replacements
  fields: {StatefulSet/db .kind: absent}

a StatefulSet's claims are unreadable, but still in the cluster:
  picked: [*twoReplicas]
  unreadable: [persistentvolumeclaims]
  live:
  - {kind: PersistentVolumeClaim, metadata: {name: data-db-1}}
  - {kind: PersistentVolumeClaim, metadata: {name: data-db-2}}
  plan: |
    From backup.db: create 1.
    StatefulSet shop/db: 0 → … ready, created.
    [x] create StatefulSet shop/db: cannot read its dependencies (persistentvolumeclaims) from the restore source

a custom resource's Secrets are unreadable:
  picked: [&database {apiVersion: example.io/v1, kind: Database, metadata: {name: db}}]
  unreadable: [secrets, configmaps]
  plan: |
    Restore: nothing is selected.
    [ ] skip Database shop/db: secrets could not be read from the restore source; the controller may create replacements
  fields: {Database/db .kind: absent}

a custom resource is selected in spite of unreadable Secrets:
  picked: [*database]
  unreadable: [secrets]
  toggle: [Database shop/db]
  plan: |
    Database shop/db: secrets could not be read from the restore source; the controller may create replacements.
    From backup.db: create 1.
    [x] create Database shop/db: cannot read its dependencies (secrets) from the restore source
  fields: {Database/db .kind: Database}

a snapshot's content:
  picked:
  - apiVersion: snapshot.storage.k8s.io/v1
    kind: VolumeSnapshotContent
    metadata: {name: c}
    spec: {deletionPolicy: Delete, source: {volumeHandle: disk}, volumeSnapshotRef: {name: s, uid: old}}
    status: {snapshotHandle: snap}
  plan: |
    From backup.db: create 1.
    [x] create VolumeSnapshotContent c: will be restored as pre-provisioned, with deletionPolicy Retain
  fields:
    VolumeSnapshotContent/c .spec: '{"deletionPolicy":"Retain","source":{"snapshotHandle":"snap"},"volumeSnapshotRef":{"name":"s"}}'

addresses and hand-written Endpoints:
  picked:
  - {kind: Service, metadata: {name: dns}, spec: {clusterIP: 10.0.0.10}}
  - {kind: Service, metadata: {name: late}, spec: {clusterIP: 10.0.0.99, selector: {app: late}}}
  - {kind: Service, metadata: {name: web}, spec: {clusterIP: 10.0.0.11, ports: [{nodePort: 30001}, {nodePort: 30002}]}}
  saved: [{kind: Endpoints, metadata: {name: dns}}, {kind: Endpoints, metadata: {name: late}}]
  live: [{kind: Service, metadata: {name: other}, spec: {clusterIP: 10.0.0.11, ports: [{nodePort: 30001}]}}]
  plan: |
    Service shop/web: cluster IP 10.0.0.11 is in use by Service shop/other; a new one will be allocated.
    Service shop/web: node port 30001 is in use by Service shop/other; a new one will be allocated.
    From backup.db: create 4.
    [x] create Service shop/dns: requests cluster IP 10.0.0.10
    [x] create Service shop/late: requests cluster IP 10.0.0.99
    [x] create Service shop/web
    [x] create Endpoints shop/dns: needed by Service dns
  fields:
    Service/dns .spec.clusterIP: 10.0.0.10
    Service/late .spec.clusterIP: ""
    Service/web .spec: '{"ports":[{},{"nodePort":30002}]}'
    Endpoints/dns .kind: Endpoints
  report: ["Service shop/late: cluster IP 10.0.0.99 is not available", "NOT ready  Service shop/web: no ready endpoints"]

a stuck rollout:
  picked:
  - &web {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: &second {deployment.kubernetes.io/revision: "2"}}, spec: &all {selector: {}}}
  saved: &history
  - {apiVersion: apps/v1, kind: ReplicaSet, spec: {replicas: 3}, metadata: {name: web-1, annotations: {deployment.kubernetes.io/revision: "1"},
      ownerReferences: &ofWeb [{apiVersion: apps/v1, kind: Deployment, name: web, uid: old, controller: true}]}}
  - {apiVersion: apps/v1, kind: ReplicaSet, spec: {replicas: 1}, metadata: {name: web-2, annotations: *second, ownerReferences: *ofWeb}}
  plan: |
    From backup.db: create 3.
    Deployment shop/web: 0 → … ready, created.
    [x] create ReplicaSet shop/web-1: rollout history
    [x] create ReplicaSet shop/web-2: rollout history
    [x] create Deployment shop/web
  fields: {ReplicaSet/web-1 .spec.replicas: "3", ReplicaSet/web-1 .metadata.annotations.*: "1"}

another Deployment would adopt the history:
  picked: [*web]
  saved: *history
  live: [{apiVersion: apps/v1, kind: Deployment, metadata: {name: rival}, spec: *all}]
  plan: |
    From backup.db: create 2, skip 1.
    Deployment shop/web: 0 → … ready, created.
    [x] create Deployment shop/web
    [x] create ReplicaSet shop/web-1: rollout history; scaled to 0
    --- skip ReplicaSet shop/web-2: Deployment web will re-create its current revision
  fields: {ReplicaSet/web-1 .spec.replicas: "0", ReplicaSet/web-1 .metadata.ownerReferences..uid: new}

field managers, under a rule for one object:
  picked: [{kind: ConfigMap, metadata: {name: settings, managedFields: [{manager: helm}, {manager: operator, subresource: status}]}, data: {a: "1"}}]
  live: [{kind: ConfigMap, metadata: {name: settings}, data: {a: "2"}}]
  rules: "{for: [restore], at-most: 1, because: careful}"
  plan: |
    From backup.db: overwrite 1.
    [x] overwrite ConfigMap shop/settings: see the diff below
  fields: {ConfigMap/settings .data.a: "1", ConfigMap/settings ..manager: helm}
  journal: configmaps shop/settings

a rule for a field that the restore changes:
  picked: [{kind: ConfigMap, metadata: {name: settings, labels: {tier: old}}}]
  live: [{kind: ConfigMap, metadata: {name: settings, labels: {tier: new}}}]
  rules: "{for: label, deny: true, because: careful}"
  plan: |
    Restore: Your configuration does not allow this because it counts as "label" on ConfigMap shop/settings: careful
    [x] overwrite ConfigMap shop/settings: see the diff below
  fields: {ConfigMap/settings .metadata.labels.tier: new}

only its own objects get owners:
  picked:
  - {apiVersion: example.io/v1, kind: Database, metadata: {name: db}}
  - {kind: ConfigMap, metadata: {name: alone, ownerReferences: *pod}}
  saved:
  - {kind: Secret, metadata: {name: ours, ownerReferences: &ofDB [{apiVersion: example.io/v1, kind: Database, name: db, uid: old}]}}
  - {kind: Secret, metadata: {name: taken, ownerReferences: *ofDB}}
  meanwhile: [{kind: Secret, metadata: {name: taken, uid: theirs, managedFields: [{manager: them}]}}]
  plan: |
    From backup.db: create 4.
    [x] create Secret shop/ours: needed by Database db
    [x] create Secret shop/taken: needed by Database db
    [x] create ConfigMap shop/alone: drops ownerReference to Pod db-0, which no longer exists
    [x] create Database shop/db
  fields: {Secret/ours ..ownerReferences..uid: new, Secret/taken ..ownerReferences: "", ConfigMap/alone ..ownerReferences: ""}
  report: [Secret shop/taken was created by another client]

a namespace with finished work:
  picked: [{kind: Namespace, metadata: {name: shop}}]
  saved:
  - {apiVersion: pxc.percona.com/v1, kind: PerconaXtraDBClusterRestore, metadata: {name: spring}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: spring, ownerReferences: [{apiVersion: pxc.percona.com/v1, kind: PerconaXtraDBClusterRestore, name: spring}]}}
  - {kind: ConfigMap, metadata: {name: leaving, deletionTimestamp: "2026-03-01T12:00:00Z"}}
  - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}}
  - {kind: Pod, metadata: {name: db-0, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, controller: true}]}}
  - {kind: Pod, metadata: {name: stray, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: gone, controller: true}]}}
  plan: |
    Dry run skipped for 1 object: a namespace or another dependency must be created first.
    From backup.db: create 2, skip 5.
    StatefulSet shop/db: 0 → … ready, created.
    [ ] skip ConfigMap shop/leaving: was already terminating when it was saved
    [ ] skip Pod shop/stray: owned by StatefulSet gone, which is not being restored
    [ ] skip Job shop/spring: owned by PerconaXtraDBClusterRestore spring, which is not being restored
    [ ] skip PerconaXtraDBClusterRestore shop/spring: one-shot operation; its operator would run it again
    [x] create Namespace shop
    [x] create StatefulSet shop/db
    --- skip Pod shop/db-0: StatefulSet db creates its own pods
  fields: {PerconaXtraDBClusterRestore/spring .kind: absent, Job/spring .kind: absent}
  journal: namespaces /shop

what cannot be restored:
  picked:
  - *claim
  - {kind: ConfigMap, metadata: {name: forbidden}}
  - {kind: Node, metadata: {name: node-1}}
  - {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: csi-1}}
  - {kind: Secret, metadata: {name: ci, annotations: {kubernetes.io/service-account.name: ci}}, type: kubernetes.io/service-account-token}
  - {kind: Secret, metadata: {name: release.v1, labels: {status: deployed, version: "1"}}, type: helm.sh/release.v1}
  - {kind: Secret, metadata: {name: release.v2, labels: {status: pending-upgrade, version: "2"}}, type: helm.sh/release.v1}
  live:
  - {kind: PersistentVolumeClaim, metadata: {name: data}, spec: {volumeName: empty}}
  - {kind: Secret, metadata: {name: release.v2, labels: {status: deployed, version: "2"}}, type: helm.sh/release.v1}
  plan: |
    Restore: nothing is selected. ConfigMap shop/forbidden: cannot be restored: it is forbidden.
    --- skip Secret shop/ci: ServiceAccount ci no longer exists; restore it together with this Secret
    --- skip Secret shop/release.v1: Helm release has changed since it was saved; roll it back in :helm
    --- skip Secret shop/release.v2: Helm release has changed since it was saved; roll it back in :helm
    --- skip ConfigMap shop/forbidden: rejected by the dry run
    --- skip PersistentVolumeClaim shop/data: is now bound to empty, but the original data was on pv
    --- skip Node node-1: Nodes are registered by their kubelets
    --- skip VolumeAttachment csi-1: outdated node state; managed by Kubernetes

a StatefulSet would adopt and remove an orphan:
  picked: [&scaled {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 2, volumeClaimTemplates: [{metadata: {name: data}}], persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}}]
  live: [{kind: Pod, metadata: {name: db-1}}, {kind: Pod, metadata: {name: db-2}}, {kind: PersistentVolumeClaim, metadata: {name: data-db-2}, spec: {volumeName: pv}},
    {kind: PersistentVolume, metadata: {name: pv}, spec: {persistentVolumeReclaimPolicy: Delete}}]
  plan: |
    Restore: nothing is selected.
    [ ] skip StatefulSet shop/db: would destroy data: The StatefulSet will adopt and remove Pod db-2. 1 PVC will be permanently deleted with all data: data-db-2. persistentVolumeClaimRetentionPolicy is set to whenScaled: Delete.

an autoscaler would scale down:
  picked: [{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: db}, spec: {minReplicas: 1, scaleTargetRef: {kind: StatefulSet, name: db}}}]
  live: [*scaled, {kind: PersistentVolumeClaim, metadata: {name: data-db-1}}]
  plan: |
    Restore: nothing is selected.
    [ ] skip HorizontalPodAutoscaler shop/db: would destroy data: The autoscaler can scale StatefulSet shop/db down to 1. If it does: 1 PVC will be deleted (not bound to a volume): data-db-1. persistentVolumeClaimRetentionPolicy is set to whenScaled: Delete.

a Helm release was installed anew:
  picked:
  - {kind: Secret, metadata: {name: release.v2, labels: {status: superseded, version: "2"}}, type: helm.sh/release.v1}
  - {kind: Secret, metadata: {name: release.v3, labels: {status: deployed, version: "3"}}, type: helm.sh/release.v1}
  - {kind: ConfigMap, metadata: {name: other.v2, labels: {owner: helm, status: deployed, version: "2"}}, data: {release: old}}
  live:
  - {kind: Secret, metadata: {name: release.v1, labels: {status: deployed, version: "1"}}, type: helm.sh/release.v1}
  - {kind: ConfigMap, metadata: {name: other.v1, labels: {owner: helm, status: deployed, version: "1"}}, data: {release: new}}
  plan: |
    Restore: nothing is selected.
    --- skip Secret shop/release.v2: Helm release has changed since it was saved; roll it back in :helm
    --- skip Secret shop/release.v3: Helm release has changed since it was saved; roll it back in :helm
    --- skip ConfigMap shop/other.v2: Helm release has changed since it was saved; roll it back in :helm

the history of a Helm release:
  picked: [{kind: Secret, metadata: {name: release.v1, labels: {status: superseded, version: "1"}}, type: helm.sh/release.v1}]
  live: [{kind: Secret, metadata: {name: release.v2, labels: {status: deployed, version: "2"}}, type: helm.sh/release.v1}]
  plan: |
    From backup.db: create 1.
    [x] create Secret shop/release.v1

a terminating claim:
  picked: [*claim]
  live: [{kind: PersistentVolumeClaim, metadata: {name: data, deletionTimestamp: "2026-03-01T12:00:00Z"}, spec: {volumeName: pv}}]
  plan: |
    Restore: nothing is selected. PersistentVolumeClaim shop/data: to keep the disk, set the reclaim policy of PersistentVolume pv to Retain BEFORE the PVC's pods are deleted. Restore the PVC after deletion completes.
    --- skip PersistentVolumeClaim shop/data: still terminating

a rejected pod does not stop the run:
  picked: [{kind: Namespace, metadata: {name: shop}}]
  saved: [*web, {kind: Pod, metadata: {name: forbidden}, spec: {volumes: [{name: v, configMap: {name: conf}}]}}]
  plan: |
    Pod shop/forbidden: needs ConfigMap conf, which does not exist and is not being restored.
    Dry run skipped for 2 objects: a namespace or another dependency must be created first.
    From backup.db: create 3.
    Deployment shop/web: 0 → … ready, created.
    [x] create Namespace shop
    [x] create Pod shop/forbidden
    [x] create Deployment shop/web
  fails: true
  fields: {Deployment/web .kind: Deployment}
  report: [1 of 4 steps were rejected, "NOT ready  Pod shop/forbidden: does not exist"]

a rejected claim stops it:
  picked: [{kind: Namespace, metadata: {name: shop}}]
  saved: [*web, {kind: PersistentVolumeClaim, metadata: {name: forbidden}}]
  plan: |
    Dry run skipped for 2 objects: a namespace or another dependency must be created first.
    From backup.db: create 3.
    Deployment shop/web: 0 → … ready, created.
    [x] create Namespace shop
    [x] create PersistentVolumeClaim shop/forbidden
    [x] create Deployment shop/web
  fails: true
  fields: {Deployment/web .kind: absent}

Services that exist:
  picked: [{kind: Service, metadata: {name: a}, spec: {clusterIP: 10.0.0.1}}, {kind: Service, metadata: {name: b}, spec: {clusterIP: 10.0.0.2}}]
  live: [{kind: Service, metadata: {name: a}, spec: {type: ExternalName}}, {kind: Service, metadata: {name: b}, spec: {clusterIP: 10.0.0.3}}]
  plan: |
    From backup.db: overwrite 1, keep 1.
    [x] overwrite Service shop/a: see the diff below
    --- keep Service shop/b: keeps cluster IP 10.0.0.3; delete the Service first to restore 10.0.0.2
  fields: {Service/a .spec.clusterIP: 10.0.0.1}

credentials of a ServiceAccount:
  picked:
  - {kind: Secret, metadata: {name: ci, annotations: &ci {kubernetes.io/service-account.name: ci}}, type: kubernetes.io/service-account-token, data: {token: YQ==, own: Yg==}}
  saved:
  - {kind: ServiceAccount, metadata: {name: ci}, imagePullSecrets: [{name: ci-dockercfg-jzxmt}]}
  - {kind: Secret, metadata: {name: ci-dockercfg-jzxmt, annotations: *ci}}
  plan: |
    Secret shop/ci: will get a new token; copies of the old token will not work.
    From backup.db: create 2, skip 1.
    [x] create ServiceAccount shop/ci: needed by Secret ci
    [x] create Secret shop/ci
    --- skip Secret shop/ci-dockercfg-jzxmt: generated for the old ServiceAccount
  fields: {Secret/ci .data: '{"own":"Yg=="}', ServiceAccount/ci .imagePullSecrets: ""}

redacted values are never restored:
  dump: true
  picked:
  - {kind: ConfigMap, metadata: {name: hosts}, data: {db: "***HIDDEN***:5432"}}
  - {kind: ConfigMap, metadata: {name: blob}, binaryData: {key: UkVEQUNURUQ=}}
  - {kind: Pod, metadata: {name: web}, spec: {volumes: [{name: db, secret: {secretName: db}}]}, status: {podIP: "***HIDDEN***"}}
  saved:
  - {kind: Secret, metadata: {name: db}, data: {password: PG1hc2tlZCwgNyBieXRlcz4=}}
  live:
  - {kind: ConfigMap, metadata: {name: hosts}, data: {db: "10.0.0.1:5432"}}
  toggle: [ConfigMap shop/hosts]
  plan: |
    Pod shop/web: needs Secret db, which does not exist and is not being restored.
    From backup.db: create 1, skip 3.
    [x] create Pod shop/web
    --- skip Secret shop/db: redacted in the source: data.password
    --- skip ConfigMap shop/blob: redacted in the source: binaryData.key
    --- skip ConfigMap shop/hosts: redacted in the source: data.db
  fields:
    ConfigMap/hosts .data.db: 10.0.0.1:5432

a masked checksum is omitted, or stays as it is:
  dump: true
  picked:
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: gone}, spec: &summed {template: {metadata: {annotations: {checksum/config: "<masked, 64 bytes>"}}}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {tier: old}}, spec: *summed}
  - {kind: ConfigMap, metadata: {name: login, annotations: {password-hash: "<masked, 64 bytes>"}}}
  live:
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {tier: new}}, spec: {template: {metadata: {annotations: {checksum/config: 3fa9}}}}}
  plan: |
    From backup.db: create 1, overwrite 1, skip 1.
    Deployment shop/gone: 0 → … ready, created.
    [x] overwrite Deployment shop/web: see the diff below; keeps the live annotation checksum/config (masked in the source)
    [x] create Deployment shop/gone: omits the annotation checksum/config (masked in the source)
    --- skip ConfigMap shop/login: redacted in the source: metadata.annotations.password-hash
  fields:
    Deployment/gone .spec.template.metadata.annotations: ""
    Deployment/web .spec.template.metadata.annotations: '{"checksum/config":"3fa9"}'
    Deployment/web .metadata.labels.tier: old

a marker in a snapshot is a value:
  picked:
  - {kind: ConfigMap, metadata: {name: filter}, data: {replacement: "[REDACTED]"}}
  plan: |
    From backup.db: create 1.
    [x] create ConfigMap shop/filter

the last object changes while the confirmation is open:
  picked:
  - {kind: ConfigMap, metadata: {name: a}, data: {v: saved}}
  - {kind: ConfigMap, metadata: {name: b}, data: {v: saved}}
  live:
  - {kind: ConfigMap, metadata: {name: a}, data: {v: live}}
  - {kind: ConfigMap, metadata: {name: b}, data: {v: live}}
  meanwhile: [{kind: ConfigMap, metadata: {name: b}, data: {v: hotfix}}]
  plan: |
    From backup.db: overwrite 2.
    [x] overwrite ConfigMap shop/a: see the diff below
    [x] overwrite ConfigMap shop/b: see the diff below
  fails: true
  fields: {ConfigMap/a .data.v: live, ConfigMap/b .data.v: hotfix}
  report: [nothing was sent, ConfigMap shop/b has changed since the confirmation]

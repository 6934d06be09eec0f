# By default, a Deployment with one pod on worker-a1. The surviving workers are in zone a, with 4 and 8 CPUs.

# Controllers
- {name: deployment, pods: 10}
- {name: recreate, pods: 2, spec: "strategy: {type: Recreate}"}
- {name: paused, pods: 2, then: [[rollout, pause, deployment/app]]}
- {name: with-pdb, pods: 2, then: [[create, pdb, app, --selector=app=app, --max-unavailable=0]]}
- {name: replicaset, kind: ReplicaSet, pods: 2}
- name: edited-replicaset
  kind: ReplicaSet
  then: [[set, resources, replicaset/app, --requests=cpu=64]]
- {name: controller, kind: ReplicationController, pods: 2}
- {name: statefulset, kind: StatefulSet, pods: 2}
- {name: no-grace-period, kind: StatefulSet, pods: 2, pod: "terminationGracePeriodSeconds: 0"}
- {name: daemonset, kind: DaemonSet, pod: "nodeSelector: {nodepool: doomed}"}
- {name: bare, kind: Pod}
- {name: cronjob, kind: CronJob}
- {name: job, kind: Job, pods: 2}
- {name: indexed, kind: Job, pods: 2, spec: "completionMode: Indexed, completions: 2, backoffLimitPerIndex: 1"}
- {name: no-retry, kind: Job, spec: "backoffLimit: 0"}
- {name: one-retry-for-two, kind: Job, pods: 2, spec: "backoffLimit: 1"}
- {name: no-retry-per-index, kind: Job, spec: "completionMode: Indexed, completions: 1, backoffLimitPerIndex: 0"}
- {name: replace-failed, kind: Job, spec: "podReplacementPolicy: Failed"}
- name: ignore-disruption
  kind: Job
  spec: "backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}"
- name: fail-on-disruption
  kind: Job
  spec: "podFailurePolicy: {rules: [{action: FailJob, onPodConditions: [{type: DisruptionTarget}]}]}"

# Eviction
- {name: most-of-a-zone-1, node: worker-b1}
- {name: most-of-a-zone-2, node: worker-b2}
- {name: most-of-a-zone-3, node: worker-b3}
- {name: whole-zone, node: worker-c1, pods: 3}
- {name: never-evicted, toleration: "tolerationSeconds: null"}
- {name: last, toleration: "tolerationSeconds: 90"}

# Admission
- name: roomy-quota
  pods: 2
  then: [[create, quota, team, --hard=pods=4], [wait, quota/team, "--for=jsonpath={.status.used.pods}"]]
- name: full-quota
  then: [[create, quota, team, --hard=pods=1], [wait, quota/team, "--for=jsonpath={.status.used.pods}"]]
- name: lowered-quota
  then: [[create, quota, team, --hard=pods=0], [wait, quota/team, "--for=jsonpath={.status.used.pods}"]]
- name: quota-needs-requests
  then: [[create, quota, team, --hard=cpu=1], [wait, quota/team, "--for=jsonpath={.status.used.cpu}"]]
- name: resized
  container: "resources: {requests: {cpu: 1}}"
  then:
  # A real kubelet reports the resources, without which there is no resize.
  - [patch, POD, --subresource=status, --type=json, -p, '[{"op": "add", "path": "/status/containerStatuses/0/resources", "value": {"requests": {"cpu": "100m"}}}]']
  - [patch, POD, --subresource=resize, -p, '{"spec": {"containers": [{"name": "app", "resources": {"requests": {"cpu": "100m"}}}]}}']
  - [create, quota, team, --hard=cpu=500m]
  - [wait, quota/team, "--for=jsonpath={.status.used.cpu}"]
- name: limit-range
  container: "resources: {requests: {cpu: 10m}}"
  objects: ["{apiVersion: v1, kind: LimitRange, metadata: {namespace: limit-range, name: team}, spec: {limits: [{type: Container}]}}"]
  then: [[patch, limitrange/team, -p, '{"spec": {"limits": [{"type": "Container", "min": {"cpu": "50m"}}]}}']]
- name: pod-security
  then: [[label, namespace/pod-security, pod-security.kubernetes.io/enforce=restricted]]
- name: no-account
  pod: "serviceAccountName: app"
  objects: ["{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: no-account, name: app}}"]
  then: [[delete, serviceaccount/app]]

# Scheduling
- {name: node-name, pod: "nodeName: worker-a1"}
- {name: node-selector, pod: "nodeSelector: {nodepool: doomed}"}
- {name: rival-1, container: "resources: {requests: {cpu: 5}}"}
- {name: rival-2, node: worker-c1, container: "resources: {requests: {cpu: 5}}"}
- {name: host-port, container: "ports: [{containerPort: 80, hostPort: 8080}]"}
- name: apart-by-node
  pod: "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {}}]}}"
- name: apart-by-zone
  pod: "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {}}]}}"
- name: spread
  node: worker-c1
  pod: "topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: app}}}]"

# Volumes. The sandbox has no provisioner, so the PersistentVolumes are there beforehand.
- name: ephemeral
  pod: "volumes: [{name: tmp, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]"
  objects:
  - "{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: disk.example.com, volumeBindingMode: WaitForFirstConsumer,
     metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}}"
  - "{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk-1},
     spec: {storageClassName: disk, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /disk-1}}}"
  - "{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk-2},
     spec: {storageClassName: disk, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /disk-2}}}"
- name: local-volume
  kind: StatefulSet
  spec: "volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]"
  objects:
  - "{apiVersion: v1, kind: PersistentVolume, metadata: {name: local},
     spec: {storageClassName: local, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, local: {path: /data},
     nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-a1]}]}]}}}}"
- name: one-pod-volume
  pod: "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
  objects:
  - "{apiVersion: v1, kind: PersistentVolume, metadata: {name: single},
     spec: {storageClassName: single, accessModes: [ReadWriteOncePod], capacity: {storage: 1Gi}, hostPath: {path: /single}}}"
  - "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: one-pod-volume, name: data},
     spec: {storageClassName: single, accessModes: [ReadWriteOncePod], resources: {requests: {storage: 1Gi}}}}"

# Each scene creates `objects` on a node of its own, and waits for so many running `pods`. It then applies the merge
# `patches`, and gives a ConfigMap or a PVC to each object whose KIND/NAME begins with one of `owners`. The fields of
# those that begin with `subject` are then changed at random.
#
# NS is the name of the namespace and of the node. A container with a terminal never exits, and a Job named done-* completes.
parts:
  - &spec
    nodeSelector: {world: NS}
    tolerations: [{key: world, value: NS}]
    terminationGracePeriodSeconds: 0
    containers: [{name: app, image: "app:1", tty: true}]
    volumes: [{name: data, emptyDir: {}}]
  - &template {metadata: {labels: {app: main}}, spec: *spec}
  - &workload {selector: {matchLabels: {app: main}}, template: *template}
  - &newTemplate {template: {metadata: {annotations: {version: "2"}}}}
  - &stray {apiVersion: v1, kind: Pod, metadata: {name: stray, labels: {app: stray}}, spec: *spec}
  - &deployment {apiVersion: apps/v1, kind: Deployment, metadata: {name: main}, spec: {<<: *workload, replicas: 2}}
  - &daemonSet {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: main}, spec: *workload}
  - &statefulSet {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: main}, spec: {<<: *workload, replicas: 2, podManagementPolicy: Parallel}}
  - &ofCronJob [{apiVersion: batch/v1, kind: CronJob, name: main, controller: true}]
  - &running {template: {spec: {<<: *spec, restartPolicy: Never}}}

scenes:
  Node:
    subject: Node/
    objects:
      - *stray
      - *daemonSet
      - apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: disks}
        spec:
          selector: {matchLabels: {app: disks}}
          template:
            metadata: {labels: {app: disks}}
            spec:
              <<: *spec
              affinity:
                nodeAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                    nodeSelectorTerms: [{matchExpressions: [{key: disks, operator: In, values: [local]}, {key: added, operator: DoesNotExist}]}]
    pods: 3
    owners: [Pod/]

  Pod:
    subject: Pod/
    objects:
      - *stray
      - *statefulSet
      - apiVersion: v1
        kind: ReplicationController
        metadata: {name: old}
        spec: {replicas: 1, template: {metadata: {labels: {app: other}}, spec: *spec}}
    pods: 4
    owners: [Pod/]

  Deployment:
    subject: Deployment/
    objects: [*deployment]
    patches: [{apiVersion: apps/v1, kind: Deployment, metadata: {name: main}, spec: *newTemplate}]
    pods: 2
    owners: [ReplicaSet/]

  ReplicaSet:
    subject: ReplicaSet/
    objects:
      - *deployment
      - apiVersion: apps/v1
        kind: ReplicaSet
        metadata: {name: alone, labels: {app: stray}}
        spec: {replicas: 2, selector: {matchLabels: {app: stray}}, template: {metadata: {labels: {app: stray}}, spec: *spec}}
    pods: 4

  ReplicationController:
    subject: ReplicationController/
    objects: [*stray, {apiVersion: v1, kind: ReplicationController, metadata: {name: main}, spec: {replicas: 2, template: *template}}]
    pods: 3

  StatefulSet:
    subject: StatefulSet/
    objects: [*statefulSet]
    patches: [{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: main}, spec: {<<: *newTemplate, updateStrategy: {rollingUpdate: {partition: 2}}}}]
    pods: 2
    owners: [Pod/]

  DaemonSet:
    subject: DaemonSet/
    objects: [*daemonSet]
    patches: [{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: main}, spec: {<<: *newTemplate, updateStrategy: {type: OnDelete}}}]
    pods: 1

  Job:
    subject: Job/
    objects:
      - apiVersion: batch/v1
        kind: Job
        metadata: {name: main}
        spec: {<<: *running, completionMode: Indexed, completions: 2, parallelism: 2, ttlSecondsAfterFinished: 1}
    pods: 2
    owners: [Job/, Job/]

  CronJob:
    subject: CronJob/
    objects:
      - {apiVersion: batch/v1, kind: CronJob, metadata: {name: main}, spec: {schedule: "0 0 29 2 *", jobTemplate: {spec: *running}}}
      - {apiVersion: batch/v1, kind: Job, metadata: {name: done-1, ownerReferences: *ofCronJob}, spec: &done {<<: *running, completions: 0}}
      - {apiVersion: batch/v1, kind: Job, metadata: {name: done-2, ownerReferences: *ofCronJob}, spec: *done}
    owners: [Job/]

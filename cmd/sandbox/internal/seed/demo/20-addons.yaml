# Something to see in :kubelets, :cpus, :volumes, :virt, :dags and :operators.
apiVersion: v1
kind: Pod
metadata:
  name: solver
  namespace: batch
spec: {nodeName: worker-a1, containers: [{name: base, image: "batch/main:1.0", resources: {limits: {cpu: "2", memory: 1Gi}}}]}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: expandable}
provisioner: disks.example.io
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: results}
spec: {storageClassName: expandable, accessModes: [ReadWriteOnce], capacity: {storage: 10Gi}, csi: {driver: disks.example.io, volumeHandle: results}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: results, namespace: batch}
spec: {storageClassName: expandable, accessModes: [ReadWriteOnce], volumeName: results, resources: {requests: {storage: 10Gi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: uploads}
spec: {storageClassName: expandable, accessModes: [ReadWriteOnce], capacity: {storage: 20Gi}, csi: {driver: disks.example.io, volumeHandle: uploads}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uploads, namespace: batch, annotations: {sandbox.example.io/used-percent: "98"}}
spec: {storageClassName: expandable, accessModes: [ReadWriteOnce], volumeName: uploads, resources: {requests: {storage: 20Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: uploader, namespace: batch}
spec:
  nodeName: worker-a2
  containers: [{name: base, image: "batch/main:1.0", volumeMounts: [{name: uploads, mountPath: /uploads}]}]
  volumes: [{name: uploads, persistentVolumeClaim: {claimName: uploads}}]
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: postgres-nightly, namespace: data}
spec: {source: {persistentVolumeClaimName: pgdata-postgres-0}}
status: {readyToUse: true}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: billing, namespace: vms}
spec: {runStrategy: Always}
status: {printableStatus: Running, conditions: [{type: Ready, status: "True"}, {type: LiveMigratable, status: "False", message: its disk is not ReadWriteMany}]}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachineInstance
metadata: {name: billing, namespace: vms}
spec: {evictionStrategy: LiveMigrate}
status:
  phase: Running
  nodeName: worker-a1
  interfaces: [{ipAddress: 10.128.0.95}]
  conditions: [{type: Ready, status: "True"}, {type: LiveMigratable, status: "False", message: its disk is not ReadWriteMany}]
---
apiVersion: v1
kind: Pod
metadata:
  name: virt-launcher-billing-x7k2p
  namespace: vms
  labels: {kubevirt.io: virt-launcher, kubevirt.io/created-by: its-owner}
  ownerReferences: [{apiVersion: kubevirt.io/v1, kind: VirtualMachineInstance, name: billing, controller: true}]
spec: {nodeName: worker-a1, containers: [{name: compute, image: "kubevirt/virt-launcher:1.6"}]}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: archive, namespace: vms}
spec: {runStrategy: Halted}
status: {printableStatus: Stopped}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: render, namespace: vms}
spec: {runStrategy: Always}
status: {printableStatus: ErrorUnschedulable, conditions: [{type: PodScheduled, status: "False", message: "0/12 nodes are available: 12 Insufficient devices.kubevirt.io/kvm."}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: etl-extract-1
  namespace: batch
  labels: {dag_id: daily-sales, task_id: extract, run_id: scheduled__2026-12-01T0000000000-1a2b3c, try_number: "1", kubernetes_executor: "True"}
  annotations: {run_id: "scheduled__2026-12-01T00:00:00+00:00"}
spec: {restartPolicy: Never, containers: [{name: base, image: "batch/main:1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: etl-transform-1
  namespace: batch
  labels: {dag_id: daily-sales, task_id: transform, run_id: scheduled__2026-12-01T0000000000-1a2b3c, try_number: "1", kubernetes_executor: "True", sandbox.example.io/behaviour: fail}
  annotations: {run_id: "scheduled__2026-12-01T00:00:00+00:00"}
spec: {restartPolicy: Never, containers: [{name: base, image: "batch/main:1.0"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: etl-transform-2
  namespace: batch
  labels: {dag_id: daily-sales, task_id: transform, run_id: scheduled__2026-12-01T0000000000-1a2b3c, try_number: "2", kubernetes_executor: "True"}
  annotations: {run_id: "scheduled__2026-12-01T00:00:00+00:00"}
spec: {restartPolicy: Never, containers: [{name: base, image: "batch/main:1.0"}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: flux-system}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: kustomize-controller, namespace: flux-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: crd-controller}
rules: [{apiGroups: [kustomize.toolkit.fluxcd.io], resources: ["*"], verbs: ["*"]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: crd-controller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: crd-controller}
subjects: [{kind: ServiceAccount, name: kustomize-controller, namespace: flux-system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kustomize-controller, namespace: flux-system}
spec:
  replicas: 0
  selector: {matchLabels: {app: kustomize-controller}}
  template:
    metadata: {labels: {app: kustomize-controller}}
    spec: {serviceAccountName: kustomize-controller, containers: [{name: manager, image: "fluxcd/kustomize-controller:1.7"}]}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec: {interval: 10m, path: ./apps}
status: {observedGeneration: 1, conditions: [{type: Ready, status: "True"}]}
---
# The simulated kubelets run with this, except for one.
apiVersion: v1
kind: ConfigMap
metadata: {name: kubelet-config, namespace: kube-system}
data:
  kubelet: |
    authentication: {anonymous: {enabled: false}}
    authorization: {mode: Webhook}
    cgroupDriver: systemd
    clusterDNS: [10.96.0.10]
    clusterDomain: cluster.local
    cpuManagerPolicy: static
    reservedSystemCPUs: "0"
    rotateCertificates: true

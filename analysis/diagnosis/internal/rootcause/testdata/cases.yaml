# The failures of test/integration/cases/testdata/kubeadm cover each rule. These are its variants and near misses.
- name: a writable volume that the kernel has remounted
  log: "open /data/wal: read-only file system"
  spec:
    containers: [{name: app, securityContext: {readOnlyRootFilesystem: true}, volumeMounts: [{name: data, mountPath: /data}]}]
    volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
- name: a ConfigMap volume, reported by a script
  log: "/entrypoint.sh: line 4: /etc/app/app.conf: Read-only file system"
  spec:
    containers: [{name: app, volumeMounts: [{name: conf, mountPath: /etc/app/}]}]
    volumes: [{name: conf, configMap: {name: conf}}]
  want: /etc/app/app.conf is on volume conf; ConfigMap and Secret volumes are always read-only.
- name: a path that only begins like a mount
  log: "mkdir /database: permission denied"
  spec:
    securityContext: {runAsUser: 1001}
    containers: [{name: app, volumeMounts: [{name: data, mountPath: /data}]}]
    volumes: [{name: data, hostPath: {path: /srv}}]
  want: /database is in the image, not on a volume, and runAsUser is 1001.
- name: no advice on fsGroup without the PersistentVolume
  log: "mkdir /data/db: permission denied"
  spec:
    securityContext: {runAsUser: 1001}
    containers: [{name: app, volumeMounts: [{name: data, mountPath: /data}]}]
    volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  want: runAsUser 1001 has no access to /data/db on volume data.
- name: an external name on the host network
  log: "lookup db.example.com: no such host"
  spec: {hostNetwork: true, containers: [{name: app}]}
  want: The name is not that of a Service.
- name: a crash after listening on loopback
  log: "listening on 127.0.0.1:8080\npanic: nil map"
  spec: {containers: [{name: app, readinessProbe: {tcpSocket: {port: 8080}}}]}
- name: a forbidden request in a structured log
  log: '{"level":"error","msg":"User \"system:serviceaccount:shop:web\" cannot watch resource \"leases\" in API group"}'
  spec: {containers: [{name: app}]}
  want: ServiceAccount web needs watch on leases.

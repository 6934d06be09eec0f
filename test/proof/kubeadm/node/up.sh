#!/bin/bash
# A real kubeadm control-plane node in namespaces of its own: NODE_DIR=FOLDER [ETCD=3.6.17|3.5.16] [PROXY=iptables|nftables|ipvs] up.sh
set -euo pipefail; . "$(dirname "$0")/lib.sh"
node_pid >/dev/null && { echo "it is up already"; exit 1; }
"$S/tools.sh"; echo "tools and images: ${SECONDS}s"
ETCD=${ETCD:-$([ -e "$T/images/etcd_3.6.17-0.tar" ] && echo 3.6.17 || echo 3.5.16)}
rm -rf "$R"; mkdir -p "$R"; cd "$R"
mkdir -p usr .usr/{upper,work} usr-local/bin opt/{peers,fathom,tools,scripts} run tmp dev proc sys root var/{log,tmp,lib/{etcd,kubelet}} \
	etc/{systemd/system,containerd,cni/net.d,kubernetes/manifests,ssl/certs} root/patches
for l in bin sbin lib lib64; do ln -s usr/$l $l; done; ln -s ../run var/run
for b in kubeadm kubelet kubectl; do ln -s /opt/peers/$b usr-local/bin/; done
ln -s /opt/fathom/fathom /opt/tools/deb/bin/busybox /opt/tools/etcd35/usr/bin/etcd{ctl,utl} usr-local/bin/
cp -a /etc/alternatives /etc/protocols /etc/services etc/; cp -L /etc/os-release etc/
echo 'root:x:0:0:root:/root:/bin/bash' >etc/passwd; echo 'root:x:0:' >etc/group; echo $NAME >etc/hostname
printf "127.0.0.1 localhost\n$ADDR $NAME\n" >etc/hosts; echo 'nameserver 192.0.2.10' >etc/resolv.conf; openssl rand -hex 16 >etc/machine-id
printf '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=no\nRateLimitBurst=0\n' >etc/systemd/journald.conf
cd etc/systemd/system # only the journal, containerd and the kubelet run: nothing that would set up a machine
for u in sysinit.target basic.target systemd-journald-audit.socket; do ln -s /dev/null $u; done
mkdir ../system-generators; for g in /lib/systemd/system-generators/*; do ln -s /dev/null "../system-generators/${g##*/}"; done
printf '[Unit]\nDefaultDependencies=no\nWants=systemd-journald.service containerd.service\n' >node.target
cat >containerd.service <<E
[Unit]
DefaultDependencies=no
After=systemd-journald.service
[Service]
Type=notify
ExecStart=/usr/bin/containerd
Delegate=yes
KillMode=process
Restart=always
RestartSec=5
TasksMax=infinity
E
cat >kubelet.service <<'E'
[Unit]
Description=kubelet: The Kubernetes Node Agent
DefaultDependencies=no
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/local/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
[Install]
WantedBy=node.target
E
cd "$R"
cat >etc/containerd/config.toml <<E
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/k8s/pause:3.10.1"
  disable_apparmor = true
  restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "/usr/lib/cni"
E
echo '{"cniVersion":"1.0.0","name":"pods","plugins":[{"type":"ptp","ipam":{"type":"host-local","routes":[{"dst":"0.0.0.0/0"}],"ranges":[[{"subnet":"10.244.'$((N - 1))'.0/24"}]]}}]}' >etc/cni/net.d/10-pods.conflist
for c in etcd kube-apiserver kube-controller-manager kube-scheduler; do
	echo "spec: {containers: [{name: $c, imagePullPolicy: Never}]}" >root/patches/$c.yaml
done
echo 'spec: {template: {spec: {containers: [{name: coredns, imagePullPolicy: Never}]}}}' >root/patches/corednsdeployment.yaml
cat >root/kubeadm.yaml <<E
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $ADDR}
nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock", imagePullPolicy: Never, taints: []}
patches: {directory: /root/patches}
timeouts: {controlPlaneComponentHealthCheck: 2m0s}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
${HUB:+controlPlaneEndpoint: 192.0.2.100:6443}
imageRepository: localhost/k8s
etcd: {local: {imageTag: $ETCD-0}}
networking: {podSubnet: 10.244.0.0/16}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
evictionHard: {memory.available: 10Mi, nodefs.available: 10Mi}
imageGCHighThresholdPercent: 100
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: ${PROXY:-iptables}
conntrack: {maxPerCore: 0} # or it sets the machine's nf_conntrack_max and hashsize
oomScoreAdj: 0
E
# A cgroup beneath the caller's in each hierarchy, so that the caller's limits still hold.
: >"$D/cgroups"
while IFS=: read -r _ c path; do
	h=/sys/fs/cgroup/${c#name=}; [ -z "$c" ] && [ -d /sys/fs/cgroup/unified ] && h=/sys/fs/cgroup/unified
	g=$h${path%/}/$CG; mkdir -p "$g"; echo "$g" >>"$D/cgroups"
	[ "$c" = cpuset ] && for f in cpus mems; do cat "$g/../cpuset.$f" >"$g/cpuset.$f"; done
done </proc/self/cgroup
NODE_DIR=$D TOOLS=$T PEERS=$PEERS FATHOM_BIN=$FATHOM_BIN setsid bash -c 'for g in $(cat "$NODE_DIR/cgroups"); do echo $$ >$g/cgroup.procs; done; echo $$ >"$NODE_DIR/outer.pid"
	exec unshare --mount --net --pid --uts --ipc --cgroup --kill-child "$0"' "$S/boot.sh" </dev/null >"$D/boot.log" 2>&1 &
for _ in $(seq 150); do
	sleep 0.2; o=$(cat "$D/outer.pid" 2>/dev/null) && pgrep -P "$o" >"$D/pid" && [ "$(cat "/proc/$(cat "$D/pid")/comm")" = systemd ] &&
		"$S/enter.sh" systemctl is-active -q containerd 2>/dev/null && break
done
"$S/enter.sh" systemctl is-active containerd || { cat "$D/boot.log"; exit 1; }
"$S/enter.sh" bash -ec 'for i in /opt/tools/images/*.tar; do case $i in */etcd_*) [[ $i = *$0* ]] || continue;; esac; ctr -n k8s.io images import $i >/dev/null; done; systemctl -q enable kubelet' "$ETCD"
echo "booted, images imported: ${SECONDS}s"
if [ -n "${HUB:-}" ]; then
	nsenter -t "$(node_pid)" -n ip link set eth0-end netns "$HUB" name $NAME; nsenter -t "$HUB" -n ip link set $NAME master br0 up
	for i in 1 2 3; do [ $i = $N ] || "$S/enter.sh" ip route add 10.244.$((i - 1)).0/24 via 192.0.2.$((9 + i)); done
fi
if [ $N != 1 ]; then # FIRST is the NODE_DIR of cp1
	(cd "$FIRST/root" && cp --parents etc/kubernetes/pki/{ca,sa,front-proxy-ca,etcd/ca}.* "$R")
	read -r _ _ at _ token _ hash < <(NODE_DIR=$FIRST "$S/enter.sh" kubeadm token create --print-join-command)
	cat >root/join.yaml <<E
apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery: {bootstrapToken: {apiServerEndpoint: "$at", token: $token, caCertHashes: ["$hash"]}}
controlPlane: {localAPIEndpoint: {advertiseAddress: $ADDR}}
nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock", imagePullPolicy: Never, taints: []}
patches: {directory: /root/patches}
E
	"$S/enter.sh" kubeadm join --config /root/join.yaml >"$D/init.log" 2>&1 || { tail -30 "$D/init.log"; exit 1; }
	"$S/enter.sh" cp -a /etc/kubernetes /root/good; echo "joined: ${SECONDS}s"; exit
fi
"$S/enter.sh" kubeadm init --config /root/kubeadm.yaml --skip-token-print >"$D/init.log" 2>&1 || { tail -30 "$D/init.log"; exit 1; }
echo "kubeadm init done: ${SECONDS}s"
"$S/enter.sh" bash -ec 'export KUBECONFIG=/etc/kubernetes/admin.conf
	# The CoreDNS of conda-forge is 1.8 and does not know "disable" in "cache".
	kubectl -n kube-system get cm coredns -o yaml | grep -v "^ *disable " | kubectl replace -f -; kubectl -n kube-system delete pod -l k8s-app=kube-dns --wait=false
	kubectl create deployment web --image localhost/k8s/busybox:1 --replicas 2 --port 80 --dry-run=client -o json -- sh -c "echo hello >/tmp/index.html; exec httpd -f -h /tmp" |
		jq ".spec.template.spec |= (.terminationGracePeriodSeconds = 1 | .containers[0].imagePullPolicy = \"Never\")" | kubectl create -f -
	kubectl expose deployment web; kubectl rollout status deployment web --timeout 180s; kubectl get pods -A
	cp -a /etc/kubernetes /root/good'
echo "up: ${SECONDS}s"

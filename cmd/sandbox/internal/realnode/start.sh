set -e
mount --make-rprivate /
mount -t proc proc /proc
# The node sets what it wants of this machine's kernel: it gets copies.
for setting in net/ipv4/ip_forward vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
	copy=$(mktemp "$PWD/setting.XXXXXX")
	cat "/proc/sys/$setting" >"$copy"
	mount --bind "$copy" "/proc/sys/$setting"
done
# Sockets and logs have fixed places: here they are the node's own. Its folder is there, too, as its name may be too long for a socket.
mount --bind log /var/log
mount -t tmpfs tmpfs /run
mkdir /run/node
mount --bind "$PWD" /run/node

# A proxy that cannot exist makes every image pull fail on this machine.
HTTPS_PROXY=http://127.0.0.1:0 NO_PROXY= no_proxy= containerd --config containerd.toml &
until ctr --namespace k8s.io images import image.tar; do
	kill -0 $!
	sleep 0.1
done
while :; do # as systemd does
	kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --root-dir /run/node/kubelet --hostname-override "$NODE" --cloud-provider external || sleep 1
done

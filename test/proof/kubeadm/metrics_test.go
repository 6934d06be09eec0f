//go:build proof

package kubeadm

import (
	"os"
	"testing"

	"fathom/test/kit/foreign"
)

// As with Prometheus, a pod on the host's network stands for the server.
const startMetricsServer = `setsid /root/metrics-server --secure-port 4443 --cert-dir /root/certs --metric-resolution 15s \
	--{,authentication-,authorization-}kubeconfig=$KUBECONFIG --kubelet-insecure-tls --kubelet-preferred-address-types InternalIP \
	>/root/metrics-server.log 2>&1 &
kubectl run metrics --image localhost/k8s/busybox:1 --port 4443 --expose --overrides '{"spec": {"hostNetwork": true}}' --command sleep 3600
kubectl apply -f - <<<"{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1beta1.metrics.k8s.io},
	spec: {group: metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true,
	service: {namespace: default, name: metrics, port: 4443}}}"
busy="image: 'localhost/k8s/busybox:1', command: [sh, -c, 'while :; do :; done'], resources: {limits: {cpu: 100m}}"
kubectl apply -f - <<<"{apiVersion: v1, kind: Pod, metadata: {name: busy}, spec: {containers: [{name: a, $busy}, {name: b, $busy}]}}"`

// takeUsage succeeds if no scrape has come between kubectl's two readings, which makes fathom's comparable.
const takeUsage = `top() {
	{ kubectl top pods -A --no-headers | awk '{ print $2, $3, $4 }'; kubectl top nodes --no-headers | awk '{ print $1, $2, $4 }'; } | sort
}
top >/root/top
for view in pods nodes; do fathom print $view -A -o json; done |
	jq -r '.[] | select(.memoryUsedBytes) | "\(.name) \(.cpuUsedMilli)m \(.memoryUsedBytes / 1048576 | floor)Mi"' | sort >/root/ours
top | cmp - /root/top && grep -q ^busy /root/top && grep -q ^cp1 /root/top`

func TestProofMetricsServer(t *testing.T) {
	const admin = "export KUBECONFIG=/etc/kubernetes/admin.conf\n"

	program := foreign.Addon{Module: "sigs.k8s.io/metrics-server@v0.8.1"}.Build(t, "cmd/metrics-server")

	n := start(t, "3.6.17")
	n.install(t, program, "/root/metrics-server")
	n.sh(t, admin+startMetricsServer)
	n.await(t, admin+"kubectl top pod busy")
	n.await(t, admin+takeUsage)

	t.Log(n.sh(t, "diff /root/top /root/ours; cat /root/ours"))
}

// install copies a program to the node.
func (n node) install(t *testing.T, program, to string) {
	binary, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()

	install := n.command("enter.sh", "bash", "-ec", "cat >"+to+"; chmod +x "+to)
	if install.Stdin = binary; install.Run() != nil {
		t.Fatalf("cannot copy %s to the node", program)
	}
}

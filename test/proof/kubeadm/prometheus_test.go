//go:build proof

package kubeadm

import (
	"strings"
	"testing"

	"fathom/test/kit/foreign"
)

// A pod on the host's network stands for Prometheus, which runs beside it, so that a Service leads there.
const startPrometheus = `cat >/root/prometheus.yaml <<END
scrape_configs:
  - job_name: cadvisor
    scrape_interval: 5s
    scheme: https
    metrics_path: /metrics/cadvisor
    static_configs: [{targets: ['127.0.0.1:10250'], labels: {node: cp1}}]
    tls_config:
      insecure_skip_verify: true
      cert_file: /etc/kubernetes/pki/apiserver-kubelet-client.crt
      key_file: /etc/kubernetes/pki/apiserver-kubelet-client.key
END
setsid /root/prometheus --config.file /root/prometheus.yaml --storage.tsdb.path /root/tsdb >/root/prometheus.log 2>&1 &
kubectl run prometheus --image localhost/k8s/busybox:1 --port 9090 --expose --overrides '{"spec": {"hostNetwork": true}}' --command sleep 3600
kubectl apply -f - <<<"{apiVersion: v1, kind: Pod, metadata: {name: busy}, spec: {containers: [{name: main, image: 'localhost/k8s/busybox:1',
	command: [sh, -c, 'while :; do :; done'], resources: {limits: {cpu: 200m, memory: 64Mi}}}]}}"`

// Prometheus scrapes the real kubelet, and fathom reads a busy pod's load through the API server, in read-only mode.
func TestProofKubeletUsage(t *testing.T) {
	const admin, flags = "export KUBECONFIG=/etc/kubernetes/admin.conf\n", " --read-only --prometheus default/prometheus:9090 "

	program := foreign.Debian(t, "prometheus", "usr/bin/prometheus")

	n := start(t, "3.6.17")
	n.install(t, program, "/root/prometheus")
	n.sh(t, admin+startPrometheus)
	n.await(t, admin+"fathom print monitoring | grep default/prometheus:9090")

	// The rate is over five minutes, so it rises to the limit in steps.
	for _, least := range []string{"30", "100", "170"} {
		n.await(t, admin+"fathom print graphs pod/busy -o json"+flags+"| jq -en 'input | last | .cpuUsedMilli > "+least+"'")
	}

	t.Log(n.sh(t, admin+"fathom print graphs pod/busy -o json"+flags+
		"| jq -en 'input | select(first.cpuUsedMilli == null) | last | select(.cpuUsedMilli <= 210 and .throttledPercent > 50 and .memoryUsedBytes > 0)'"))
	t.Log(n.sh(t, admin+"fathom print graphs node/cp1 -o json"+flags+"| jq -en 'input | last | select(.cpuUsedMilli > 170)'"))

	if out := n.sh(t, admin+"fathom doctor"+flags); !strings.Contains(flat(out), "has this cluster's series from cAdvisor") {
		t.Errorf("doctor:\n%s", out)
	}
}

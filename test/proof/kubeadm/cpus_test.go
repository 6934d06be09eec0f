//go:build proof

package kubeadm

import (
	"regexp"
	"strings"
	"testing"
)

// The kubelet gets the static policy, and :kubelets and :cpus say what it and the cgroup of a pinned pod have.
func TestProofCPUs(t *testing.T) {
	const admin = "export KUBECONFIG=/etc/kubernetes/admin.conf\n"
	n := start(t, "3.6.17")
	says := func(view, pattern string) {
		t.Helper()
		out := n.sh(t, admin+"fathom print "+view+" 2>&1")
		if t.Logf("%s:\n%.900s", view, out); !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("%s does not have %s", view, pattern)
		}
	}
	says("kubelets cp1 --read-only", `cpuManagerPolicy +none`)
	n.sh(t, admin+`mkdir -p /var/disk; mountpoint -q /var/disk || mount -t tmpfs -o size=10M disk /var/disk; head -c 4M /dev/zero >/var/disk/data
		kubectl apply -f - <<<"{apiVersion: v1, kind: List, items: [
		{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {capacity: {storage: 10Mi}, accessModes: [ReadWriteOnce], local: {path: /var/disk},
			nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}},
		{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}},
		{apiVersion: v1, kind: Pod, metadata: {name: user}, spec: {volumes: [{name: d, persistentVolumeClaim: {claimName: disk}}],
			containers: [{name: main, image: 'localhost/k8s/busybox:1', imagePullPolicy: Never, command: [sleep, '3600'], volumeMounts: [{name: d, mountPath: /d}]}]}}]}"`)
	// The node has only two CPUs, and one has to be free.
	n.sh(t, admin+`kubectl -n kube-system delete deployment coredns --ignore-not-found
		sed -i '/^ *cpu: /d' /etc/kubernetes/manifests/*.yaml
		printf 'cpuManagerPolicy: static\nreservedSystemCPUs: "0"\n' >>/var/lib/kubelet/config.yaml
		systemctl stop kubelet; rm /var/lib/kubelet/cpu_manager_state; systemctl start kubelet`)
	n.await(t, admin+`kubectl get pods -n kube-system -l tier=control-plane -o json | jq -e '(.items | length) == 4 and ([.items[].spec.containers[].resources.requests.cpu] | all(. == null))'`)
	n.sh(t, admin+`kubectl apply -f - <<<"{apiVersion: v1, kind: Pod, metadata: {name: pinned}, spec: {containers: [{name: main, image: 'localhost/k8s/busybox:1', imagePullPolicy: Never,
		command: [sleep, '3600'], resources: {limits: {cpu: 1, memory: 64Mi}}}]}}"; kubectl wait --for condition=Ready pod/pinned --timeout 120s`)
	cpus := strings.TrimSpace(n.sh(t, admin+`kubectl exec pinned -- cat /proc/1/status | awk '/^Cpus_allowed_list/ {print $2}'`))
	if strings.ContainsAny(cpus, "-,") {
		t.Fatalf("it is not pinned: %s", cpus)
	}
	says("kubelets cp1", `cpuManagerPolicy +static`)
	says("kubelets", `control-plane +1 +cp1 +matches`)
	says("cpus default/pinned", `main +1\S* +exclusive +`+cpus+` `)
	n.await(t, admin+"fathom print volumes | grep -E 'disk +in use +10Mi +40% +user +cp1'")
	says("cpus cp1", `(?s)Exclusive: 1, reserved: 1.*default/pinned main +1\S* +exclusive +`+cpus+` `)
}

//go:build proof

package kubeadm

import (
	"encoding/json"
	"strings"
	"testing"
)

// services lead to the pods of web, which listen on port 80, or fail to.
const services = `
# As in a real network, a resolver outside answers, and the gateway drops what it cannot deliver.
printf '.:53 {\nbind 192.0.2.10\ntemplate ANY ANY {\nrcode NXDOMAIN\n}\n}\n' >/tmp/Corefile
systemctl is-active -q outside || systemd-run -q --unit outside -p DefaultDependencies=no /opt/peers/coredns -conf /tmp/Corefile
ip neigh replace 192.0.2.1 dev eth0 lladdr 02:00:00:00:00:01 nud permanent; ip route replace default via 192.0.2.1
make() { kubectl apply -f - <<<"{apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {$2}}"; }
make named 'selector: {app: web}, ports: [{name: http, port: 8080, targetPort: 80}]'
make nobody 'selector: {app: nobody}, ports: [{port: 80}]'
make deaf 'selector: {app: web}, ports: [{port: 80, targetPort: 81}]'
make nameless 'selector: {app: web}, ports: [{port: 80, targetPort: http}]'
make direct 'clusterIP: None, selector: {app: web}, ports: [{port: 8080, targetPort: 80}]'
make vacant 'clusterIP: None, selector: {app: nobody}, ports: [{port: 80}]'
make alias 'type: ExternalName, externalName: web.default.svc.cluster.local'
make near 'internalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80}]'
make far 'internalTrafficPolicy: Local, ports: [{port: 80}]'
make draining 'ports: [{port: 80}]'
slice() { kubectl apply -f - <<<"{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: $1, labels: {kubernetes.io/service-name: $1}},
	addressType: IPv4, ports: [{name: '', port: 80}], endpoints: [$2]}"; }
pod=$(kubectl get pods -l app=web -o json | jq -r '.items[0] | "addresses: [\(.status.podIP)], targetRef: {kind: Pod, name: \(.metadata.name)}"')
slice far "{$pod, nodeName: elsewhere}"
slice draining "{$pod, conditions: {ready: false, serving: true, terminating: true}}"
kubectl apply -f - <<<"{apiVersion: v1, kind: Service, metadata: {name: skipped, labels: {service.kubernetes.io/service-proxy-name: other}}, spec: {selector: {app: web}, ports: [{port: 80}]}}"
for name in client hosted; do
	kubectl apply -f - <<<"{apiVersion: v1, kind: Pod, metadata: {name: $name}, spec: {hostNetwork: $([ $name = hosted ] && echo true || echo false),
		containers: [{name: main, image: 'localhost/k8s/busybox:1', imagePullPolicy: Never, command: [sleep, '3600']}]}}"
done
kubectl wait --for condition=Ready pod/client pod/hosted --timeout 120s
`

// Real connections through kube-proxy and CoreDNS end as :path says. The node's network plugin enforces no policies.
func TestProofPath(t *testing.T) {
	const admin = "export KUBECONFIG=/etc/kubernetes/admin.conf\n"
	n := start(t, "3.6.17")
	n.sh(t, admin+services)
	for _, mode := range []string{"iptables", "nftables"} {
		n.sh(t, admin+`kubectl -n kube-system get cm kube-proxy -o yaml | sed 's/^\( *mode:\).*/\1 `+mode+`/' | kubectl replace -f -
			kubectl -n kube-system rollout restart ds/kube-proxy; kubectl -n kube-system rollout status ds/kube-proxy --timeout 120s`)
		n.await(t, admin+`kubectl -n kube-system logs ds/kube-proxy | grep -q "Using `+mode+`" && kubectl exec client -- busybox timeout 4 wget -qO- http://draining`)
		for _, asked := range []string{"client web:80", "client web.default.svc:80", "client named:8080", "client named:80", "client nobody:80", "client deaf:80", "client nameless:80",
			"client direct:80", "client direct:8080", "client vacant:80", "client alias:80", "client near:80", "client far:80", "client draining:80", "client skipped:80",
			"client web.kube-system:80", "hosted web.default:80"} {
			from, to, _ := strings.Cut(asked, " ")
			var hops []struct {
				Sees    string
				Decides bool
			}
			if err := json.Unmarshal([]byte(n.sh(t, admin+"fathom print path "+asked+" -o json 2>/dev/null")), &hops); err != nil {
				t.Fatal(err)
			}
			sees := ""
			for _, h := range hops {
				if h.Decides {
					sees = h.Sees
				}
			}
			got := n.sh(t, admin+"kubectl exec "+from+" -- busybox timeout 4 wget -qO- http://"+to+" 2>&1 || [ $? != 143 ] || echo timed out")
			want := map[string]string{"": "hello", "a refused connection": "Connection refused", "a timeout": "timed out", "NXDOMAIN": "bad address"}[sees]
			if t.Logf("%s, %s: %s; %s", mode, asked, sees, strings.Split(got, "\n")[0]); want == "" || !strings.Contains(got, want) {
				t.Errorf("%s, %s: it says %q", mode, asked, sees)
			}
		}
	}
}

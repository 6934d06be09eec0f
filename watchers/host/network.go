package host

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/cluster/typed"
)

// Network is whether Services work on this node.
type Network struct {
	Service      Answer   // of the API server, at the cluster IP of the Service kubernetes
	MissingSAN   string   // that IP, if the server's certificate is not for it
	APIEndpoints []string // of that Service
	Proxy        Answer   // of kube-proxy's health endpoint
	NeverSynced  bool     // kube-proxy has not written its rules since it started, although it calls itself healthy
	Missed       string   // a Service whose last change kube-proxy has not seen
	FailedServer string   // to which some of its requests have failed
}

// ServiceFails reports whether the cluster IP leads nowhere.
func (n Network) ServiceFails() bool { return n.Service.URL != "" && n.Service.Code == 0 }

// Fails reports whether there is something to explain.
func (n Network) Fails() bool {
	return n.ServiceFails() || n.NeverSynced || n.Missed != "" || n.Proxy.Refused || n.Proxy.Code == http.StatusServiceUnavailable
}

func (l *looking) readNetwork(ctx context.Context, client *cluster.REST, change serviceChange) (network Network) {
	if !l.sharesNetwork() {
		return network
	}

	if l.Process(KubeProxy) != nil {
		network = l.readProxy(ctx, change)
	}

	service, err := typed.CoreV1(client).Services(metav1.NamespaceDefault).Get(ctx, "kubernetes", metav1.GetOptions{})
	if err != nil || net.ParseIP(service.Spec.ClusterIP) == nil || len(service.Spec.Ports) == 0 {
		return network
	}

	if network.APIEndpoints, _ = readyEndpoints(ctx, client, service.Namespace, service.Name); ctx.Err() == nil {
		address := net.JoinHostPort(service.Spec.ClusterIP, strconv.Itoa(int(service.Spec.Ports[0].Port)))
		network.Service = ask(ctx, l.cluster.Guard(), "https://"+address+"/livez/ping")
	}
	if chain := network.Service.chain; len(chain) > 0 && chain[0].VerifyHostname(service.Spec.ClusterIP) != nil {
		network.MissingSAN = service.Spec.ClusterIP
	}
	return network
}

func readyEndpoints(ctx context.Context, client *cluster.REST, namespace, service string) (addresses []string, err error) {
	options := metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + service, ResourceVersion: "0"}
	list, err := typed.DiscoveryV1(client).EndpointSlices(namespace).List(ctx, options)
	if err != nil {
		return nil, err
	}

	for _, slice := range list.Items {
		for _, endpoint := range slice.Endpoints {
			if ptr.Deref(endpoint.Conditions.Ready, true) {
				addresses = append(addresses, endpoint.Addresses...)
			}
		}
	}

	return addresses, nil
}

// sharesNetwork reports whether fathom is in the node's network namespace. /proc/sys/net is always that of its reader.
func (h *Host) sharesNetwork() bool {
	if h.Own() {
		return true
	}

	node, err := os.Readlink(h.Path("/proc/1/ns/net"))
	own, _ := os.Readlink("/proc/self/ns/net")
	return err == nil && node == own
}

// Kernel has the conditions of kubeadm's preflight checks that can change on a running node.
type Kernel struct {
	Disabled []string // the sysctls that pod traffic needs, and that are 0
	Swap     bool
}

func (l *looking) readKernel() {
	swaps, _ := os.ReadFile(l.Path("/proc/swaps"))
	l.Kernel.Swap = bytes.Count(swaps, []byte("\n")) > 1 // a heading, and a line for each device

	if !l.sharesNetwork() {
		return
	}

	needed := []string{"net.ipv4.ip_forward"}
	if ip := net.ParseIP(l.Node.Address); ip != nil && ip.To4() == nil {
		needed = []string{"net.ipv6.conf.default.forwarding"}
	} else if l.Exists("/sys/class/net/cni0/bridge") && l.Process(KubeProxy) != nil { // the default of Flannel and the bridge plugin
		needed = append(needed, "net.bridge.bridge-nf-call-iptables")
	}

	for _, name := range needed {
		if value, _ := os.ReadFile(l.Path("/proc/sys/" + strings.ReplaceAll(name, ".", "/"))); string(value) == "0\n" {
			l.Kernel.Disabled = append(l.Kernel.Disabled, name)
		}
	}
}

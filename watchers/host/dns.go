package host

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/cluster/typed"
)

// DNS is whether cluster DNS works for the pods of this node.
type DNS struct {
	Read        bool   // an empty Service then means that there is none
	Service     string // in kube-system
	ClusterIP   string
	Selector    string
	TargetPort  string
	NoEndpoints bool
	NoPods      string // what keeps the pods from existing or from being scheduled

	Server string // that was queried; empty if none was
	Name   string
	Err    string
	Missed string // a Service that it does not know, although it resolves the Name
}

// NXDomain is the [DNS.Err] of a server that does not know the name.
const NXDomain = "NXDOMAIN"

// Fails reports whether there is something to explain. A Service without endpoints may be unused, so the query decides.
func (d DNS) Fails() bool { return d.Err != "" || d.NoEndpoints && d.Server == "" }

func (l *looking) readDNS(ctx context.Context, client *cluster.REST, change serviceChange) DNS {
	dns := readDNSService(ctx, client)

	// The guard has no allow-list for DNS.
	server := l.KubeletConfig.clusterDNS
	if net.ParseIP(server) == nil || l.cluster.ReadOnly() || !l.sharesNetwork() || ctx.Err() != nil {
		if dns.NoEndpoints && server != "" && server != dns.ClusterIP { // the pods use another server, which may not need it
			return DNS{}
		}
		return dns
	}

	dns.Server, dns.Name = server, "kubernetes.default.svc."+strings.TrimSuffix(cmp.Or(l.KubeletConfig.clusterDomain, "cluster.local"), ".")
	for range 2 { // one datagram may get lost
		if dns.Err = lookUp(ctx, net.JoinHostPort(server, "53"), dns.Name); dns.Err == "" {
			break
		}
	}

	recent := strings.Replace(dns.Name, "kubernetes.default", change.name+"."+change.namespace, 1)
	if dns.Err == "" && change.name != "" && lookUp(ctx, net.JoinHostPort(server, "53"), recent) == NXDomain {
		dns.Missed = recent
	}
	return dns
}

var dnsObjects = metav1.ListOptions{LabelSelector: dnsLabel + "=" + dnsName, ResourceVersion: "0"}

func readDNSService(ctx context.Context, client *cluster.REST) DNS {
	services, err := typed.CoreV1(client).Services(metav1.NamespaceSystem).List(ctx, dnsObjects)
	if err != nil {
		return DNS{}
	}

	dns := DNS{Read: true}
	for _, service := range services.Items {
		for _, port := range service.Spec.Ports {
			if port.Port == 53 && port.Protocol == corev1.ProtocolUDP && dns.Service == "" {
				dns.Service, dns.ClusterIP = service.Name, service.Spec.ClusterIP
				dns.Selector, dns.TargetPort = labels.Set(service.Spec.Selector).String(), port.TargetPort.String()
			}
		}
	}
	if dns.Service == "" {
		return dns
	}

	endpoints, err := readyEndpoints(ctx, client, metav1.NamespaceSystem, dns.Service)
	if err != nil {
		return DNS{}
	}

	if dns.NoEndpoints = len(endpoints) == 0; dns.NoEndpoints {
		dns.NoPods = whyNoDNSPods(ctx, client, dns.Selector)
	}
	return dns
}

func whyNoDNSPods(ctx context.Context, client *cluster.REST, selector string) string {
	pods, err := typed.CoreV1(client).Pods(metav1.NamespaceSystem).List(ctx, metav1.ListOptions{LabelSelector: selector, ResourceVersion: "0"})
	if err != nil || selector == "" {
		return ""
	}

	for _, pod := range pods.Items {
		if scheduled := conditionOf(&pod, corev1.PodScheduled); scheduled.Status == corev1.ConditionFalse {
			return "pod " + pod.Name + " is " + scheduled.Reason + ": " + scheduled.Message
		}
	}
	if len(pods.Items) > 0 {
		return ""
	}

	deployments, err := typed.AppsV1(client).Deployments(metav1.NamespaceSystem).List(ctx, dnsObjects)
	if err == nil && len(deployments.Items) == 1 && ptr.Deref(deployments.Items[0].Spec.Replicas, 1) == 0 {
		return "Deployment " + deployments.Items[0].Name + " is scaled to 0"
	}
	return "no pod matches its selector " + selector
}

// lookUp returns why a server does not resolve a name. Go's own error would name the server of /etc/resolv.conf.
func lookUp(ctx context.Context, server, name string) string {
	ctx, cancel := context.WithTimeout(ctx, patience/2)
	defer cancel()

	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, server)
	}}
	_, err := resolver.LookupHost(ctx, name+".")

	switch failure, _ := errors.AsType[*net.DNSError](err); {
	case failure == nil:
		return ""
	case failure.IsNotFound:
		return NXDomain
	case failure.IsTimeout:
		return "no response"
	case strings.Contains(failure.Err, "misbehaving"):
		return "SERVFAIL or REFUSED"
	default:
		return strings.TrimSpace(failure.Err[strings.LastIndexByte(failure.Err, ':')+1:])
	}
}

package network

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	"fathom/analysis/mesh"
	"fathom/analysis/netpol"
	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
)

// pod is the row of a pod, with what it has of the network. There may be 150,000, so what most do not have is behind a pointer.
type pod struct {
	*kinds.PodRow
	ports kinds.Names // that its own containers declare, as name:number:protocol
	mesh  string      // that it is in
	*unusual
}

type unusual struct {
	hostNetwork  bool
	dnsPolicy    corev1.DNSPolicy
	dnsConfig    *corev1.PodDNSConfig
	aliases      []corev1.HostAlias
	wishes       map[string]string // the annotations that ask for a mesh
	ambient      bool
	gateway      bool           // of Istio
	plugin       netpol.Plugins // if it has hostNetwork
	inbound      string         // whom its proxy of Linkerd admits
	proxyCommand []string       // if it is kube-proxy
}

var usual = &unusual{dnsPolicy: corev1.DNSClusterFirst}

// podCut also keeps annotations, hostAliases and dnsConfig and, of containers, commands, ports and the environment of Linkerd's proxy.
var podCut = func() encoded.Cut {
	const spec, hostAliases, dnsConfig, containers, initContainers, command, args, ports, env = encoded.Spec, 23, 26, 2, 20, 3, 4, 6, 7
	return kinds.Of(kinds.Pods()).Cut.Keeping(encoded.Metadata, encoded.Annotations).Keeping(spec, hostAliases).Keeping(spec, dnsConfig).
		Keeping(spec, containers, command).Keeping(spec, containers, args).Keeping(spec, containers, ports).Keeping(spec, containers, env).
		Keeping(spec, initContainers, ports).Keeping(spec, initContainers, env)
}()

var asPod = kinds.As(true, podCut, func(p *kinds.Projector, o *corev1.Pod) *pod {
	r := &pod{PodRow: p.Pod(o), mesh: mesh.Of(o), unusual: usual}
	var ports []string
	for _, c := range slices.Concat(o.Spec.Containers, o.Spec.InitContainers) {
		for _, port := range c.Ports {
			if c.Name != "linkerd-proxy" && c.Name != "istio-proxy" {
				ports = append(ports, port.Name+":"+strconv.Itoa(int(port.ContainerPort))+":"+string(cmp.Or(port.Protocol, corev1.ProtocolTCP)))
			}
		}
	}
	r.ports = kinds.Names(p.Share(strings.Join(ports, ",")))
	u := unusual{hostNetwork: o.Spec.HostNetwork, dnsPolicy: cmp.Or(o.Spec.DNSPolicy, usual.dnsPolicy), dnsConfig: o.Spec.DNSConfig, aliases: o.Spec.HostAliases,
		wishes: mesh.Wishes(o), ambient: mesh.Ambient(o), inbound: p.Share(mesh.LinkerdPolicy(o))}
	if u.gateway = mesh.IsGateway(o); u.gateway {
		r.mesh = mesh.Istio
	}
	if u.hostNetwork {
		u.plugin = netpol.PluginOf(r.Owner.Name, &o.Spec)
	}
	if isProxy(r.Labels) && len(o.Spec.Containers) > 0 {
		u.proxyCommand = strings.Fields(strings.Join(slices.Concat(o.Spec.Containers[0].Command, o.Spec.Containers[0].Args), " "))
	}
	if u.hostNetwork || u.dnsPolicy != usual.dnsPolicy || u.dnsConfig != nil || u.aliases != nil || u.wishes != nil || r.mesh != "" || u.proxyCommand != nil {
		r.unusual = new(u)
	}
	return r
})

func isProxy(l kinds.Labels) bool {
	return l.Get("k8s-app") == "kube-proxy" || l.Get("component") == "kube-proxy"
}

func (p *pod) name() kinds.ObjectName {
	return kinds.ObjectName{Kind: "Pod", Namespace: p.Namespace, Name: p.Name}
}

func (p *pod) ready() bool { return p.Class == kinds.PodRunning }

// declared returns the ports that its containers declare.
func (p *pod) declared() (all []netpol.Port) {
	for _, port := range p.ports.Split() {
		name, rest, _ := strings.Cut(port, ":")
		number, protocol, _ := strings.Cut(rest, ":")
		n, _ := strconv.ParseInt(number, 10, 32)
		all = append(all, netpol.Port{Name: name, Number: int32(n), Protocol: corev1.Protocol(protocol)})
	}
	return all
}

// named adds the names that the pod gives to a port, and reports whether it declares it.
func (p *pod) named(port netpol.Port) (_ netpol.Port, declared bool) {
	for _, d := range p.declared() {
		if d.Number == port.Number && d.Protocol == port.Protocol && port.End == 0 {
			port.Name, declared = when(declared, port.Name+",")+d.Name, true
		}
	}
	return port, declared
}

type service struct {
	kinds.Meta
	corev1.ServiceSpec
	addresses []string // of its load balancer
	mappings  string   // Emissary's annotation
}

var asService = kinds.As(true, nil, func(p *kinds.Projector, o *corev1.Service) *service {
	s := &service{Meta: p.Meta(&o.ObjectMeta), ServiceSpec: o.Spec, mappings: o.Annotations["getambassador.io/config"]}
	for _, in := range o.Status.LoadBalancer.Ingress {
		s.addresses = append(s.addresses, cmp.Or(in.IP, in.Hostname))
	}
	return s
})

func (s *service) name() kinds.ObjectName { return serviceName(s.Namespace, s.Name) }
func (s *service) headless() bool         { return s.ClusterIP == corev1.ClusterIPNone }

func serviceName(namespace, name string) kinds.ObjectName {
	return kinds.ObjectName{Kind: "Service", Namespace: namespace, Name: name}
}

func portOf(p corev1.ServicePort) netpol.Port {
	return netpol.Port{Number: p.Port, Protocol: cmp.Or(p.Protocol, corev1.ProtocolTCP)}
}

type slice struct {
	kinds.Meta
	service   string
	family    string
	ports     []discoveryv1.EndpointPort
	endpoints []endpoint
}

type endpoint struct {
	address, hostname, pod, node string
	ready, draining              bool // draining: it is terminating, and still serves
	hints                        *discoveryv1.EndpointHints
}

var asSlice = kinds.As(true, encoded.Cut{}, func(p *kinds.Projector, o *discoveryv1.EndpointSlice) *slice {
	s := &slice{Meta: p.Meta(&o.ObjectMeta), service: p.Share(o.Labels[discoveryv1.LabelServiceName]), family: p.Share(string(o.AddressType)), ports: o.Ports,
		endpoints: make([]endpoint, 0, len(o.Endpoints))}
	for _, e := range o.Endpoints {
		if len(e.Addresses) == 0 {
			continue
		}
		at := endpoint{address: e.Addresses[0], hostname: ptr.Deref(e.Hostname, ""), node: p.Share(ptr.Deref(e.NodeName, "")), hints: e.Hints,
			ready: ptr.Deref(e.Conditions.Ready, true), draining: ptr.Deref(e.Conditions.Serving, true) && ptr.Deref(e.Conditions.Terminating, false)}
		if e.TargetRef != nil && e.TargetRef.Kind == "Pod" {
			at.pod = e.TargetRef.Name
		}
		s.endpoints = append(s.endpoints, at)
	}
	return s
})

type policy struct {
	kinds.Meta
	compiled *netpol.Policy
}

var asPolicy = kinds.As(true, encoded.Cut{}, func(p *kinds.Projector, o *networkingv1.NetworkPolicy) *policy {
	return &policy{p.Meta(&o.ObjectMeta), netpol.Compile(o)}
})

// config is a ConfigMap of kube-system. Only those of CoreDNS, kube-proxy and the VPC CNI keep their data.
type config struct {
	kinds.Meta
	data map[string]string
}

var asConfig = kinds.As(true, encoded.Cut{}, func(p *kinds.Projector, o *corev1.ConfigMap) *config {
	c := &config{Meta: p.Meta(&o.ObjectMeta)}
	if strings.Contains(o.Name, "coredns") || strings.HasPrefix(o.Name, "kube-proxy") || o.Name == netpol.AutoModeConfigMap {
		c.data = o.Data
	}
	return c
})

func (p *pod) statusGap() string { return "The status of pod " + p.Name + " was not saved." }

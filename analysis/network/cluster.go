// Package network says why A can or cannot reach B: it follows a connection through names, routes, services, policies and meshes. It
// judges the configuration, and sends no packet.
package network

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/analysis/mesh"
	"fathom/analysis/netpol"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// The resources that are watched.
const (
	pods           = "pods"
	namespaces     = "namespaces"
	nodes          = "nodes"
	services       = "services"
	endpointSlices = "endpointslices.discovery.k8s.io"
	serviceCIDRs   = "servicecidrs.networking.k8s.io"
	configMaps     = "configmaps"
	policies       = "networkpolicies.networking.k8s.io"
	peerAuths      = "peerauthentications.security.istio.io"
	ingresses      = "ingresses.networking.k8s.io"
	classes        = "ingressclasses.networking.k8s.io"
	gateways       = "gateways." + gatewayAPI
	httpRoutes     = "httproutes." + gatewayAPI
	grpcRoutes     = "grpcroutes." + gatewayAPI
	grants         = "referencegrants." + gatewayAPI
	mappings       = "mappings.getambassador.io"
	hosts          = "hosts.getambassador.io"

	openShiftRoutes = "routes." + openShiftGroup
)

var (
	ofNamespaces = []scan.Watch{{Resource: namespaces, As: kinds.Keep[corev1.Namespace](false)}}
	ofPods       = append([]scan.Watch{{Resource: pods, As: asPod, Needed: true}}, ofNamespaces...)
	ofServices   = []scan.Watch{{Resource: services, As: asService, Needed: true}, {Resource: endpointSlices, As: asSlice}}
	ofSystem     = []scan.Watch{{Resource: configMaps, Namespace: metav1.NamespaceSystem, As: asConfig}}
	ofRanges     = []scan.Watch{{Resource: serviceCIDRs, As: kinds.Keep[networkingv1.ServiceCIDR](false)}}
	ofMesh       = []scan.Watch{
		{Resource: peerAuths, As: kinds.KeepCustom[mesh.PeerAuthentication](true)},
		{Resource: meshPolicies[mesh.Istio], As: kinds.KeepCustom[meshPolicy](true)},
		{Resource: meshPolicies[mesh.Linkerd], As: kinds.KeepCustom[meshPolicy](true)},
	}
	ofRoutes = []scan.Watch{
		{Resource: ingresses, As: kinds.Keep[networkingv1.Ingress](true)}, {Resource: classes, As: kinds.Keep[networkingv1.IngressClass](false)},
		{Resource: gateways, As: kinds.KeepCustom[gateway](true)}, {Resource: grants, As: kinds.KeepCustom[grant](true)},
		{Resource: httpRoutes, As: kinds.KeepCustom[gatewayRoute](true)}, {Resource: grpcRoutes, As: kinds.KeepCustom[gatewayRoute](true)},
		{Resource: mappings, As: kinds.KeepCustom[mappingObject](true)}, {Resource: hosts, As: kinds.KeepCustom[emissaryHost](true)},
		{Resource: openShiftRoutes, As: kinds.KeepCustom[openShiftRoute](true)},
	}
	ofPolicies = func() []scan.Watch {
		all := []scan.Watch{{Resource: policies, As: asPolicy}, {Resource: nodes}}
		for _, r := range slices.Sorted(maps.Keys(netpol.ClusterWide)) {
			all = append(all, scan.Watch{Resource: r + "." + netpol.Group, As: kinds.KeepCustom[netpol.ClusterPolicy](false)})
		}
		for _, r := range netpol.Others {
			all = append(all, scan.Watch{Resource: r.String(), As: kinds.KeepCustom[struct{ Kind string }](true)})
		}
		return all
	}()
)

// cluster is the network of a cluster at one moment.
type cluster struct {
	lists
	pods       map[string][]*pod // by namespace, without those that have ended
	namespaces map[string]*kinds.Kept[corev1.Namespace]
	nodes      map[string]*kinds.NodeRow
	services   map[kinds.ObjectName]*service
	slices     map[kinds.ObjectName][]*slice // by their service
	configs    map[string]map[string]string  // by the name of the ConfigMap
	policyIndex
	plugins  netpol.Plugins
	others   map[string][]kinds.ObjectName // the policies that are not evaluated, by namespace
	unlisted []string                      // the resources of other policies than NetworkPolicies that could not be read
	proxies  map[string]*pod               // of kube-proxy, by node

	proxyAgents map[string]*pod             // of proxyReplacements, by node
	dnsCaches   []*pod                      // of NodeLocal DNSCache
	wasRead     func(namespace string) bool // nil if the lists are of all namespaces

	clusterPolicyGap string // why the cluster-wide policies that are evaluated are incomplete

	// These are filled when they are first needed.
	unreadIn   map[string]func(namespace string) bool // by resource
	policyGaps map[string]string                      // by namespace
	byName     map[string]map[string]*pod
	sides      map[sideKey]*netpol.Side
	dns        *corefile
	mode       *proxyMode
	table      []*Route
	listeners  []*entry // of all gateways; filled with table

	nodeTraits     map[string]nodeTraits // by node
	dnsCacheStates map[string]agentState // by node
}

// ask returns a question about the network. It watches only the lists that it is given.
func ask(answer func(context.Context, *cluster) scan.Answer, watches ...[]scan.Watch) scan.Question {
	return scan.Question{Watches: slices.Concat(watches...), Answer: func(ctx context.Context, l scan.Lists) scan.Answer { return answer(ctx, newCluster(lists{Lists: l})) }}
}

func newCluster(l lists) *cluster { return newClusterWith(l, indexPolicies(l)) }

func newClusterWith(l lists, index policyIndex) *cluster {
	c := &cluster{lists: l, policyIndex: index, pods: map[string][]*pod{}, namespaces: map[string]*kinds.Kept[corev1.Namespace]{}, nodes: map[string]*kinds.NodeRow{},
		services: map[kinds.ObjectName]*service{}, slices: map[kinds.ObjectName][]*slice{}, configs: map[string]map[string]string{},
		others: map[string][]kinds.ObjectName{}, proxies: map[string]*pod{}, byName: map[string]map[string]*pod{}, sides: map[sideKey]*netpol.Side{},
		unreadIn: map[string]func(string) bool{}, policyGaps: map[string]string{}, proxyAgents: map[string]*pod{}}
	for _, p := range rowsOf[*pod](l, pods) {
		if p.Ended() {
			continue
		}
		c.pods[p.Namespace] = append(c.pods[p.Namespace], p)
		c.plugins |= p.plugin
		if p.hostNetwork && slices.Contains(proxyReplacements, p.Owner.Name) && (c.proxyAgents[p.Node] == nil || p.ready()) {
			c.proxyAgents[p.Node] = p
		}
		if isDNSCache(p) {
			c.dnsCaches = append(c.dnsCaches, p)
		}
		if p.Namespace == metav1.NamespaceSystem && isProxy(p.Labels) && (c.proxies[p.Node] == nil || p.ready()) {
			c.proxies[p.Node] = p
		}
	}
	for _, n := range rowsOf[*kinds.Kept[corev1.Namespace]](l, namespaces) {
		c.namespaces[n.Name] = n
	}
	for _, n := range rowsOf[*kinds.NodeRow](l, nodes) {
		c.nodes[n.Name] = n
	}
	for _, s := range rowsOf[*service](l, services) {
		c.services[s.name()] = s
	}
	for _, s := range scan.ByName(rowsOf[*slice](l, endpointSlices)) {
		of := serviceName(s.Namespace, s.service)
		c.slices[of] = append(c.slices[of], s)
	}
	for _, m := range rowsOf[*config](l, configMaps) {
		c.configs[m.Name] = m.data
	}

	var clusterWide []string
	for resource := range netpol.ClusterWide {
		clusterWide = append(clusterWide, resource+"."+netpol.Group)
	}
	c.clusterPolicyGap = l.WhyUnread(clusterWide...)

	for _, r := range netpol.Others {
		for _, p := range scan.ByName(rowsOf[*kinds.Custom[struct{ Kind string }]](l, r.String())) {
			c.others[p.Namespace] = append(c.others[p.Namespace], kinds.ObjectName{Group: r.Group, Kind: p.Is.Kind, Namespace: p.Namespace, Name: p.Name})
		}
	}
	for _, w := range ofPolicies {
		if w.Resource != policies && w.Resource != nodes && l.Unread(w.Resource) {
			c.unlisted = append(c.unlisted, w.Resource)
		}
	}
	return c
}

func (c *cluster) pod(namespace, name string) *pod {
	if c.byName[namespace] == nil {
		c.byName[namespace] = make(map[string]*pod, len(c.pods[namespace]))
		for _, p := range c.pods[namespace] {
			c.byName[namespace][p.Name] = p
		}
	}
	return c.byName[namespace][name]
}

// unenforced returns a sentence if the policies of the pods on a node are known to be ignored, or of all if that is empty.
func (c *cluster) unenforced(node string) string {
	evidence := netpol.Enforcement{
		Plugins:       when(!c.Unread(pods), c.plugins),
		Nodes:         c.nodes,
		AutoModeRead:  c.Served(configMaps) && !c.Unread(configMaps),
		AutoModeValue: c.configs[netpol.AutoModeConfigMap][netpol.AutoModeKey],
	}

	enforced, why := evidence.OnNode(node)
	if node == "" {
		enforced, why = evidence.InCluster()
	}

	return when(enforced == netpol.No, " However, "+why+", so policies are probably not enforced.")
}

// runsOn reports whether the version of a pod's node names a distribution.
func (c *cluster) runsOn(p *pod, distribution string) bool {
	return c.nodes[p.Node] != nil && strings.Contains(c.nodes[p.Node].Version, distribution)
}

// podAt returns the pod that has an address of its own.
func (c *cluster) podAt(ip string) *pod {
	for _, all := range c.pods {
		if i := slices.IndexFunc(all, func(p *pod) bool { return p.IP == ip && !p.hostNetwork }); i >= 0 {
			return all[i]
		}
	}
	return nil
}

// end returns a pod as policies see it.
func (c *cluster) end(p *pod) netpol.End {
	e := netpol.End{Namespace: p.Namespace, Labels: p.Labels, Node: p.Node}
	e.IP, _ = netip.ParseAddr(p.IP)
	if n := c.namespaces[p.Namespace]; n != nil {
		e.NamespaceLabels = n.Labels
	}
	if n := c.nodes[p.Node]; p.hostNetwork && n != nil {
		e.NodeLabels = n.Labels
	} else if p.hostNetwork {
		e.NodeLabels = labels.Set{}
	}
	return e
}

// endAt returns an address that is no pod's as policies see it.
func (c *cluster) endAt(ip string) (e netpol.End) {
	e.IP, _ = netip.ParseAddr(ip)
	for _, n := range c.nodes {
		if ip != "" && n.InternalIP == ip {
			e.Node, e.NodeLabels = n.Name, n.Labels
		}
	}
	return e
}

// workload is the pods that belong together. The first is the one to go by: one that is ready, if there is any.
type workload struct {
	kinds.ObjectName
	pods   []*pod
	groups [][]*pod // see [cluster.groupsOf]
}

// workloads returns those of a namespace, by name.
func (c *cluster) workloads(namespace string) []*workload {
	of := map[kinds.ObjectName]*workload{}
	for _, p := range c.pods[namespace] {
		name := p.BelongsTo()
		w := of[name]
		if w == nil {
			w = &workload{ObjectName: name}
			of[name] = w
		}
		w.pods = append(w.pods, p)
		if first := w.pods[0]; compareClients(p, first) < 0 {
			w.pods[0], w.pods[len(w.pods)-1] = p, first
		}
	}
	return slices.SortedFunc(maps.Values(of), func(a, b *workload) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind)) })
}

// compareClients orders pods by how well they represent their workload.
func compareClients(a, b *pod) int {
	return cmp.Or(before(a.ready(), b.ready()), before(a.IP != "", b.IP != ""), cmp.Compare(a.Name, b.Name))
}

// before orders true before false.
func before(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func (c *cluster) allWorkloads() (all []*workload) {
	for _, namespace := range slices.Sorted(maps.Keys(c.pods)) {
		all = append(all, c.workloads(namespace)...)
	}
	return all
}

// kindWords are what kubectl users write before a slash.
var kindWords = map[string]string{"pod": "Pod", "po": "Pod", "deployment": "Deployment", "deploy": "Deployment", "statefulset": "StatefulSet", "sts": "StatefulSet",
	"daemonset": "DaemonSet", "ds": "DaemonSet", "job": "Job", "replicaset": "ReplicaSet", "rs": "ReplicaSet", "service": "Service", "svc": "Service",
	"cronjob": "CronJob", "cj": "CronJob", "replicationcontroller": "ReplicationController", "rc": "ReplicationController"}

// kindOfWord returns the kind for a word such as "deploy", "pods" or "deployment.apps", or "".
func (c *cluster) kindOfWord(word string) string {
	name, group, _ := strings.Cut(word, ".")
	if slices.Contains([]string{"", "v1", "apps", "v1.apps", "batch", "v1.batch"}, group) {
		return cmp.Or(kindWords[name], kindWords[strings.TrimSuffix(name, "s")])
	}

	for _, inNamespace := range c.pods { // a custom resource that owns pods
		for _, p := range inNamespace {
			if p.Owner.Group == group && strings.EqualFold(p.Owner.Kind, name) {
				return p.Owner.Kind
			}
		}
	}

	return ""
}

// parseName reads [NAMESPACE/][KIND/]NAME or KIND/NAMESPACE/NAME. Namespace and kind may stay empty.
func (c *cluster) parseName(typed string) (n kinds.ObjectName) {
	parts := strings.SplitN(strings.ToLower(typed), "/", 3)
	n.Name, parts = parts[len(parts)-1], parts[:len(parts)-1]
	if len(parts) == 2 && c.pods[parts[0]] == nil && c.kindOfWord(parts[0]) != "" && c.kindOfWord(parts[1]) == "" {
		slices.Reverse(parts)
	}
	if len(parts) > 0 {
		word := parts[len(parts)-1]
		if kind := c.kindOfWord(word); len(parts) == 2 || kind != "" && c.pods[word] == nil {
			n.Kind, parts = cmp.Or(kind, word), parts[:len(parts)-1]
		}
	}
	n.Namespace = strings.Join(parts, "")
	return n
}

// find returns the pods of a workload, a pod, or the pods behind a service. A name without a namespace is looked for in the current
// one, and then in all.
func (c *cluster) find(typed, current string) (*workload, error) {
	n := c.parseName(typed)
	c.Follow(cmp.Or(n.Namespace, current))
	in := func(namespace string) *workload {
		is := func(kind string) bool { return n.Kind == "" || strings.EqualFold(n.Kind, kind) }
		all := c.workloads(namespace)
		if i := slices.IndexFunc(all, func(w *workload) bool { return strings.EqualFold(w.Name, n.Name) && is(w.Kind) }); i >= 0 {
			return all[i]
		}
		if p := c.pod(namespace, n.Name); p != nil && is("Pod") {
			return &workload{ObjectName: p.name(), pods: []*pod{p}}
		}
		s := c.services[serviceName(namespace, n.Name)]
		cronJob := kinds.ObjectName{Group: "batch", Kind: "CronJob", Namespace: namespace, Name: n.Name}
		for _, w := range all {
			if s != nil && is("Service") && s.selects(w.pods[0]) {
				return w
			}

			owned := slices.DeleteFunc(slices.Clone(w.pods), func(p *pod) bool {
				return p.Owner.Name != n.Name || !is(p.Owner.Kind)
			})
			if len(owned) > 0 { // one ReplicaSet of a Deployment
				slices.SortFunc(owned, compareClients)
				return &workload{ObjectName: w.ObjectName, pods: owned}
			}

			if is("CronJob") && w.pods[0].IsOwnedBy(cronJob, nil) {
				return w
			}
		}
		return nil
	}
	if w := in(cmp.Or(n.Namespace, current)); w != nil {
		return w, nil
	}
	var found []*workload
	var names []string
	for _, namespace := range slices.Sorted(maps.Keys(c.pods)) {
		if w := in(namespace); w != nil {
			found, names = append(found, w), append(names, namespace+"/"+n.Name)
		}
	}
	switch {
	case strings.Contains(cmp.Or(n.Namespace, when(found == nil, n.Name)), "."):
		return nil, fmt.Errorf("%s is not a workload: for a URL, use https://%[1]s", typed)
	case len(found) == 1 && n.Namespace == "":
		return found[0], nil
	case len(found) > 0:
		return nil, fmt.Errorf("no exact match for %s; specify one of these workloads: %s", typed, figure.Some(names, 4))
	case n.Namespace == "" && c.Unread(pods), n.Namespace != "" && c.gapIn(n.Namespace, pods) != "":
		return nil, fmt.Errorf("cannot look up %s: %s", typed, c.Gap(pods))
	case len(c.pods[n.Namespace]) > 0:
		for _, w := range c.workloads(n.Namespace) {
			names = append(names, w.Name)
		}
		return nil, fmt.Errorf("%s has no pods or does not exist. Workloads with pods in that namespace: %s", typed, figure.Some(names, 8))
	}
	return nil, fmt.Errorf("%s has no pods or does not exist. Specify a workload as NAMESPACE/NAME", typed)
}

func (s *service) selects(p *pod) bool {
	for key, value := range s.Selector {
		if has, ok := p.Labels.Lookup(key); !ok || has != value {
			return false
		}
	}
	return len(s.Selector) > 0 && s.Namespace == p.Namespace
}

// Full returns "shop/web", or only the name of what has no namespace.
func Full(n kinds.ObjectName) string { return strings.TrimPrefix(n.Namespace+"/"+n.Name, "/") }

// called returns "Service shop/web".
func called(n kinds.ObjectName) string { return strings.TrimSpace(n.Kind + " " + Full(n)) }

// either returns a if a condition holds, and otherwise b.
func either[T any](holds bool, a, b T) T {
	if holds {
		return a
	}
	return b
}

// when returns a value if a condition holds, and otherwise the zero value.
func when[T any](holds bool, value T) (none T) { return either(holds, value, none) }

// listed joins the first few of some things.
func listed[T fmt.Stringer](all []T) string {
	var texts []string
	for _, x := range all {
		if !slices.Contains(texts, x.String()) {
			texts = append(texts, x.String())
		}
	}
	return figure.Some(texts, 5)
}

// older orders objects as controllers do when two claim the same: by age, then by name.
func older(a, b time.Time, x, y kinds.ObjectName) int {
	return cmp.Or(a.Compare(b), cmp.Compare(Full(x), Full(y)))
}

package network

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/netpol"
	"fathom/internal/xslices"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Tracer applies the rules of [Path] without a watch. It reads what a connection needs when that is first asked for, and
// never again, so it is for one scan. [Tracer.Trace] and [Tracer.ReadAllNamespaces] are safe for concurrent use.
type Tracer struct {
	mu      sync.Mutex
	lists   lists
	current *cluster // nil after a read
	index   policyIndex
	indexed int // how many policies it has

	asked          sets.Set[queryKey]
	hasMore        sets.Set[queryKey] // those of which only the first page was read
	allNamespaces  bool
	sampled        sets.Set[kinds.ObjectName] // Services with more pods than were read
	hasManyProxies bool                       // more than one page, so each node's is read by itself
	enforcement    *netpol.Enforcement

	templates map[string][]backendWorkload // by namespace
	estimates podIndex
}

type queryKey struct{ resource, namespace, labels, fields string }

// NewTracer returns a tracer that has read nothing yet.
func NewTracer(r watchers.Reader) *Tracer {
	return &Tracer{
		lists: lists{Lists: scan.Lists{Reader: r, Now: r.Now()}, once: map[string]listing{}},
		asked: sets.New[queryKey](), hasMore: sets.New[queryKey](), sampled: sets.New[kinds.ObjectName](), templates: map[string][]backendWorkload{},
	}
}

func (t *Tracer) isFirst(key queryKey) bool {
	defer t.asked.Insert(key)
	return !t.asked.Has(key)
}

func keyOf(q watchers.Query) queryKey {
	return queryKey{q.GVR.GroupResource().String(), q.Namespace, q.Labels, q.Fields}
}

// read sends those of the queries that are new, in parallel. It reports whether objects follow a first page.
func (t *Tracer) read(ctx context.Context, queries ...watchers.Query) (more bool) {
	return t.add(t.lists.fetch(ctx, t.unasked(queries)...))
}

func (t *Tracer) unasked(queries []watchers.Query) []watchers.Query {
	return xslices.Filter(queries, func(q watchers.Query) bool { return !t.asked.Has(keyOf(q)) })
}

// add skips what another trace has added meanwhile.
func (t *Tracer) add(responses []response) (more bool) {
	for _, r := range responses {
		if t.isFirst(keyOf(r.query)) {
			t.current = nil
			if t.lists.add(r).More > 0 {
				t.hasMore.Insert(keyOf(r.query))
				more = true
			}
		}
	}

	return more
}

func (t *Tracer) cluster() *cluster {
	if t.current != nil {
		return t.current
	}

	if count := countPolicies(t.lists); count != t.indexed || t.index.policyKeys == nil {
		t.index, t.indexed = indexPolicies(t.lists), count
	}

	c := newClusterWith(t.lists, t.index)
	if c.plugins = 0; t.enforcement != nil { // a few pods say nothing of the cluster's plugins
		c.plugins, c.nodes = t.enforcement.Plugins, t.enforcement.Nodes
	}

	// An endpoint whose pod was not read would count as an address outside the cluster.
	for name := range t.sampled {
		for _, s := range c.slices[name] {
			s.endpoints = slices.DeleteFunc(s.endpoints, func(e endpoint) bool { return c.pod(name.Namespace, e.pod) == nil })
		}
	}

	t.current = c
	return c
}

var policyResource = networkingv1.SchemeGroupVersion.WithResource("networkpolicies")

// ReadAllNamespaces saves requests if many namespaces will be asked about, and finds Services by their IP address or in
// the wrong namespace. If that is forbidden, namespaces are still read one by one. Call it before any other method.
func (t *Tracer) ReadAllNamespaces(ctx context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if !t.isFirst(queryKey{}) {
		return
	}

	if t.read(ctx, watchers.Query{GVR: kinds.Services()}); t.lists.Unread(services) {
		delete(t.lists.once, services)
		return
	}

	t.allNamespaces = true
	t.read(ctx, watchers.Query{GVR: kinds.Namespaces()}, watchers.Query{GVR: policyResource})
}

func (t *Tracer) readNamespace(ctx context.Context, name string) {
	if t.allNamespaces || isInvalidLabel(name) {
		return
	}

	t.read(ctx,
		watchers.Query{GVR: kinds.Namespaces(), Fields: "metadata.name=" + name},
		watchers.Query{GVR: kinds.Services(), Namespace: name},
		watchers.Query{GVR: policyResource, Namespace: name},
	)
}

// readCommon reads what all connections depend on: cluster DNS, and the policies that are custom resources.
func (t *Tracer) readCommon(ctx context.Context) {
	if !t.isFirst(queryKey{resource: "common"}) {
		return
	}

	var custom []string
	for _, watch := range slices.Concat(ofPolicies, ofMesh) {
		if watch.Resource != policies && watch.Resource != nodes {
			custom = append(custom, watch.Resource)
		}
	}
	t.lists.readCustom(ctx, custom...)

	t.read(ctx, watchers.Query{GVR: corev1.SchemeGroupVersion.WithResource(configMaps), Namespace: metav1.NamespaceSystem})
	t.read(ctx, watchers.Query{GVR: kinds.Pods(), Namespace: metav1.NamespaceSystem, Labels: "k8s-app=node-local-dns", FirstPage: true})
	t.readNamespace(ctx, metav1.NamespaceSystem)

	if dns := t.cluster().nameServer(); t.read(ctx, backendQueries(dns)...) {
		t.sampled.Insert(dns.name())
	}
}

// backendQueries accepts nil.
func backendQueries(s *service) []watchers.Query {
	if s == nil || s.ExternalName != "" {
		return nil
	}

	queries := []watchers.Query{{GVR: kinds.EndpointSlices(), Namespace: s.Namespace, Labels: discoveryv1.LabelServiceName + "=" + s.Name}}
	if len(s.Selector) > 0 {
		queries = append(queries, watchers.Query{GVR: kinds.Pods(), Namespace: s.Namespace, Labels: labels.FormatLabels(s.Selector), FirstPage: true})
	}

	return queries
}

// readBackends accepts nil. It releases the lock while it waits, so that traces to different Services do not wait for each other.
func (t *Tracer) readBackends(ctx context.Context, s *service) {
	queries := t.unasked(backendQueries(s))
	fetchUnlocked := func() []response {
		t.mu.Unlock()
		defer t.mu.Lock()

		return t.lists.fetch(ctx, queries...)
	}

	if len(queries) > 0 {
		t.add(fetchUnlocked())
	}

	// Another Service with the same selector may have read the pods.
	isSample := slices.ContainsFunc(backendQueries(s), func(q watchers.Query) bool { return t.hasMore.Has(keyOf(q)) })
	if isSample && !t.sampled.Has(s.name()) {
		t.sampled.Insert(s.name())
		t.current = nil
	}
}

// readSurroundings reads what may lift an obstacle, or add one on the client's node. That is worth it only for a
// connection that seems to fail.
func (t *Tracer) readSurroundings(ctx context.Context, from *pod) {
	if t.enforcement == nil {
		t.enforcement, t.current = new(netpol.ReadEnforcement(ctx, t.lists.Reader)), nil
	}

	proxies := watchers.Query{GVR: kinds.Pods(), Namespace: metav1.NamespaceSystem, Labels: "k8s-app=kube-proxy", FirstPage: true}
	if t.hasManyProxies = t.read(ctx, proxies) || t.hasManyProxies; t.hasManyProxies {
		proxies.Fields = "spec.nodeName=" + from.Node
		t.read(ctx, proxies)
	}
}

// findService returns the Service that a host stands for in a namespace, or nil.
func (t *Tracer) findService(ctx context.Context, namespace string, to Target) *service {
	t.readNamespace(ctx, namespace)
	t.readCommon(ctx)

	if _, err := netip.ParseAddr(to.Host); err == nil {
		s, _ := t.cluster().serviceAt(to.Host, to)
		return s
	}

	meant := meantService(namespace, to.Host)
	t.readNamespace(ctx, meant.Namespace)
	if s := t.cluster().services[meant]; s != nil && s.ExternalName != "" {
		t.readNamespace(ctx, meantService(namespace, s.ExternalName).Namespace)
	}

	c := t.cluster()
	withClusterDNS := &pod{PodRow: &kinds.PodRow{Meta: kinds.Meta{Namespace: namespace}}, unusual: usual}
	if s := c.lookUp(withClusterDNS, to.Host).service; s != nil {
		return s
	}
	return c.services[meant]
}

// meantService goes by the shape of a name. It returns the zero value for a name outside the cluster.
func meantService(namespace, host string) kinds.ObjectName {
	parts := strings.Split(strings.TrimSuffix(host, "."), ".")

	switch svc := slices.Index(parts, "svc"); {
	case svc >= 2:
		return serviceName(parts[svc-1], parts[svc-2])
	case len(parts) == 1:
		return serviceName(namespace, parts[0])
	case len(parts) == 2 && !slices.Contains([]string{"com", "org", "net", "io", "local", "internal"}, parts[1]):
		return serviceName(parts[1], parts[0])
	default:
		return kinds.ObjectName{}
	}
}

func projectPod(p *corev1.Pod) *pod { return asPod.Kind.Row(kinds.NewProjector(), p).(*pod) }

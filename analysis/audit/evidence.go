package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/pod-security-admission/policy"

	"fathom/analysis/kubelet"
	"fathom/analysis/mesh"
	"fathom/analysis/netpol"
	"fathom/analysis/rbac"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/stored"
)

// evidence is what has been read for an audit. Of large or many objects, it keeps only what the checks say about them.
type evidence struct {
	Target
	Options
	api    cluster.APIServer // nil unless the objects come from it
	etcd   *cluster.Etcd     // nil unless it is known to be this cluster's, and the objects are those of the present
	origin string            // of the objects, as a result names it
	now    time.Time         // as of which they are
	served *cluster.Resources
	unread map[part]string // why, in a sentence

	who      Who
	uid      string
	version  *version.Version
	provider string // that runs the control plane, or ""
	servers  []*server
	readFile func(onNode string) ([]byte, error)
	members  []member
	kubelets []kubelet.Answer
	samples  map[string][]sample // of the API server's metrics
	census   *stored.Census
	backups  []Backup
	inBackup []backupCensus

	namespaces map[string]*namespace
	nodes      map[string]*node
	owners     map[string]*metav1.OwnerReference // of ReplicaSets and Jobs, by their UID
	loads      []*workload
	byOwner    map[string]*workload
	security   policy.Evaluator
	judged     map[corev1.EnvVar]bool // see holdsSecret
	digests    map[string][]string    // that an image's name stands for on the nodes
	grants     []*rbac.Grant
	reach      rbac.Reach
	policies   netpol.Policies
	others     map[string]string // a kind of network policies that are not evaluated, by namespace; "" for all
	peerAuths  []*mesh.PeerAuthentication
	budgets    []*policyv1.PodDisruptionBudget
	leases     []*coordinationv1.Lease
	webhooks   []webhook
	endpoints  map[string]int // how many are ready, by NAMESPACE/SERVICE; -1 for an external name

	// remarks are what was found while objects were read, by the ID of the check.
	remarks map[string][]remarked
}

type remarked struct {
	object
	remark
}

type webhook struct {
	of object
	admissionv1.ValidatingWebhook
}

func (e *evidence) note(check string, o object, m remark) {
	e.remarks[check] = append(e.remarks[check], remarked{o, m})
}

// noted judges by the remarks that were made while the objects were read.
func noted(check, sort string) func(*judge) {
	return func(j *judge) {
		each(j, sort, j.remarks[check], func(r remarked) (object, remark) { return r.object, r.remark })
	}
}

func (e *evidence) doing(what string) {
	if e.Progress != nil {
		e.Progress(what)
	}
}

// gather reads all evidence. Pods are judged as they arrive, so they come after the version, namespaces and policies. They show the control plane,
// so what else is read of that comes after them.
func gather(ctx context.Context, t Target, o Options) (*evidence, error) {
	e := &evidence{Target: t, Options: o, origin: "the API server", now: t.Hub.Now(), unread: map[part]string{}, remarks: map[string][]remarked{},
		namespaces: map[string]*namespace{}, nodes: map[string]*node{}, owners: map[string]*metav1.OwnerReference{}, policies: netpol.Policies{},
		others: map[string]string{}, endpoints: map[string]int{}}
	if from := t.Source.Choice().From; from != nil {
		e.origin = from.String()
	} else {
		e.api = t.API
	}
	if !t.Hub.Saved().IsZero() {
		e.Host, e.Backups = nil, nil
	}
	if !o.Secrets {
		ctx = watchers.Unasked(ctx)
	}
	var err error
	e.doing("connecting")
	if e.served, err = t.Hub.Resources(ctx); err != nil {
		return nil, fmt.Errorf("nothing can be read from %s: %s", e.origin, watchers.Explain(err))
	}
	e.readServer(ctx) // first, so that the metrics do not count the reads of this audit
	e.readNamespaces(ctx)
	for _, name := range watchers.Named(o.Namespaces) {
		if e.namespaces[name] == nil && e.unread[namespaces] == "" {
			return nil, fmt.Errorf("%s has no namespace %s", e.origin, name)
		}
	}
	e.readNodes(ctx)
	e.readPolicies(ctx)
	e.readPods(ctx)
	e.readConfigMaps(ctx)
	e.readTokens(ctx)
	e.readScans(ctx)
	e.readIngresses(ctx)
	e.readAvailability(ctx)
	e.readWriters(ctx)
	if o.Namespaces == "" {
		e.readAccess(ctx)
		e.readExtensions(ctx)
		e.readPlane(ctx)
		e.readKubelets(ctx)
		e.readStored(ctx)
		e.readTLSSecrets(ctx)
	}
	return e, nil
}

// failed notes why a part could not be read. right is what a refused read needs.
func (e *evidence) failed(p part, right string, err error) {
	switch {
	case err == nil, e.unread[p] != "":
	case apierrors.IsForbidden(err):
		e.unread[p] = "You may not " + right + "."
	default:
		e.unread[p] = fmt.Sprintf("fathom could not %s: %s.", right, strings.TrimSuffix(watchers.Explain(err), "."))
	}
}

// read lists a resource, unless the cluster does not have it.
func (e *evidence) read(p part, list func(r cluster.Resource, selection string) error) {
	e.readAs(p, string(p), list)
}

func (e *evidence) readAs(p part, name string, list func(r cluster.Resource, selection string) error) {
	i := slices.IndexFunc(e.served.List, func(r cluster.Resource) bool { return r.FullName() == name })
	if i < 0 {
		_, group, _ := strings.Cut(name, ".")
		if slices.ContainsFunc(e.served.Partial, func(f cluster.GroupFailure) bool { return strings.HasPrefix(f.GroupVersion, cmp.Or(group, "v1")) }) {
			e.unread[p] = "The API server does not say whether it has " + name + "."
		}
		return
	}
	r, selection, right := e.served.List[i], "", "list "+name
	if r.Namespaced {
		selection, right = e.Namespaces, right+" in "+cmp.Or(e.Namespaces, "all namespaces")
	}
	e.doing("reading " + r.Name)
	e.failed(p, right, list(r, selection))
}

const managedFields = 17 // its number in ObjectMeta

var withoutManagers = encoded.Cut{encoded.Metadata: encoded.Drop(managedFields)}

// typed reads the objects of a built-in kind.
func typed[T watchers.Object](ctx context.Context, e *evidence, p part, do func(T)) {
	e.read(p, func(r cluster.Resource, selection string) error {
		n := 0
		return e.Hub.EachCut(ctx, resources[p], selection, withoutManagers, func(o watchers.Object) {
			if n++; n%1000 == 0 {
				e.doing("reading " + r.Name + ": " + figure.Count(n))
			}
			do(o.(T))
		})
	})
}

// objects reads whole objects of any kind.
func (e *evidence) objects(ctx context.Context, p part, do func(*unstructured.Unstructured)) {
	e.read(p, func(r cluster.Resource, selection string) error { return e.Hub.Each(ctx, r.GVR(), selection, do) })
}

// metas reads only metadata.
func (e *evidence) metas(ctx context.Context, p part, do func(*unstructured.Unstructured)) {
	e.read(p, func(r cluster.Resource, selection string) error { return e.Hub.EachMeta(ctx, r.GVR(), selection, do) })
}

func objectOf(p part, o metav1.Object) object { return named(p, o.GetNamespace(), o.GetName()) }

func named(p part, namespace, name string) object {
	r := resources[p]
	return object{kind: r.Kind, namespace: namespace, name: name, system: isSystem(namespace) || p == namespaces && isSystem(name),
		place: Place{GVR: r.GVR, Kind: r.Kind, Namespace: namespace, Name: name}}
}

// namespace is a namespace with what its pods have shown.
type namespace struct {
	metav1.ObjectMeta
	loads    []*workload
	hasQuota bool
}

func (e *evidence) namespace(name string) *namespace {
	if e.namespaces[name] == nil {
		e.namespaces[name] = &namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	}
	return e.namespaces[name]
}

func (e *evidence) allNamespaces() []*namespace {
	return slices.SortedFunc(maps.Values(e.namespaces), func(a, b *namespace) int { return cmp.Compare(a.Name, b.Name) })
}

// inUse returns the namespaces that have workloads.
func (e *evidence) inUse() []*namespace {
	return slices.DeleteFunc(e.allNamespaces(), func(n *namespace) bool { return len(n.loads) == 0 })
}

func (e *evidence) readNamespaces(ctx context.Context) {
	take := func(o metav1.Object) {
		if o.GetName() == metav1.NamespaceSystem {
			e.uid = string(o.GetUID())
		}
		if watchers.Selects(e.Namespaces, o.GetName()) {
			n := e.namespace(o.GetName())
			n.Labels, n.Annotations = o.GetLabels(), o.GetAnnotations()
		}
	}
	typed(ctx, e, namespaces, func(n *corev1.Namespace) { take(n) })
	if names := watchers.Named(e.Namespaces); e.unread[namespaces] != "" && len(names) > 0 { // a tenant may read its own
		delete(e.unread, namespaces)
		for _, name := range names {
			o, err := e.Hub.Object(ctx, resources[namespaces].GVR, "", name)
			if e.failed(namespaces, "get the namespace "+name, err); err == nil {
				take(o)
			}
		}
	}
}

func (e *evidence) readPolicies(ctx context.Context) {
	typed(ctx, e, netpols, func(p *networkingv1.NetworkPolicy) { e.policies.Add(netpol.Compile(p)) })
	for resource, kind := range netpol.ClusterWide {
		e.readAs(otherNetpols, resource+"."+netpol.Group, func(r cluster.Resource, _ string) error {
			return e.Hub.Each(ctx, r.GVR(), "", func(o *unstructured.Unstructured) {
				var p netpol.ClusterPolicy
				data, _ := o.MarshalJSON() // it was decoded from JSON
				e.failed(otherNetpols, "read "+kind+" "+o.GetName(), json.Unmarshal(data, &p))
				e.policies.Add(p.Compile(kind, o.GetName()))
			})
		})
	}
	for _, other := range netpol.Others {
		e.readAs(otherNetpols, other.String(), func(r cluster.Resource, selection string) error {
			return e.Hub.EachMeta(ctx, r.GVR(), selection, func(o *unstructured.Unstructured) { e.others[o.GetNamespace()] = r.FullName() })
		})
	}
	e.objects(ctx, peerAuths, func(o *unstructured.Unstructured) {
		p := &mesh.PeerAuthentication{}
		e.failed(peerAuths, "read PeerAuthentication "+o.GetName(), runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, p))
		e.peerAuths = append(e.peerAuths, p)
	})
}

// heading returns a report without checks.
func (e *evidence) heading() *Report {
	r := &Report{Format: Format, At: time.Now().UTC().Truncate(time.Second), AsOf: e.Hub.Saved().UTC(), Source: Clean(e.origin), Namespaces: Clean(e.Namespaces),
		Cluster: Cluster{UID: Clean(e.uid)}, Who: e.who, Unread: []string{}}
	if e.Cluster != nil && r.AsOf.IsZero() {
		r.Cluster.Context, r.Cluster.Server = Clean(e.Cluster.Identity().Context), Clean(e.Cluster.Identity().Server)
	}
	if e.version != nil {
		r.Cluster.Version = Clean(e.version.String())
	}
	if to := e.target(); to != nil {
		r.UpgradeTo = to.String()
	}
	for _, why := range slices.Compact(slices.Sorted(maps.Values(e.unread))) {
		if why != "" && (e.provider == "" || why != e.unread[census] && why != e.unread[members]) {
			r.Unread = append(r.Unread, Clean(why))
		}
	}
	return r
}

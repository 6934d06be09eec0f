package garbage

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/faults"
	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// sweep reads all kinds in turn, and keeps what may be a finding.
type sweep struct {
	scan.Scanner        // through the whole cluster: what is used in one namespace may be named in another
	within       string // the namespace in which findings count; empty: all

	mu       sync.Mutex
	readings map[string]*reading // by the full name of the resource
	owners   map[string]fate     // those that were looked up, by UID
	complete bool                // all kinds were read
	found    []*Finding
}

// reading is what was found in the objects of a kind.
type reading struct {
	res    cluster.Resource
	at     time.Time // when it began
	err    error     // why it could not be read
	narrow bool      // only one namespace may be read
	found  []*Finding
	uids   hashes // of all objects
	owned  []owned
	config map[string]*config // by UID
	refs   references

	limits    map[kinds.ObjectName]int // revisionHistoryLimit, of Deployments
	threshold string                   // terminated-pod-gc-threshold, if the controller manager is a pod and has it
}

// first are the kinds to which others refer, and those that own most of the others.
var first = []string{"configmaps", "secrets", "persistentvolumeclaims", "namespaces", "nodes", "deployments.apps", "statefulsets.apps", "daemonsets.apps",
	"cronjobs.batch", "replicasets.apps", "jobs.batch"}

// last are those that are owned most often.
var last = []string{"pods", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io", "controllerrevisions.apps"}

// never are kinds whose objects expire by themselves, or are not stored.
var never = []string{"events", "events.events.k8s.io", "componentstatuses"}

// onlyMeta are kinds whose contents are secret, or say nothing here.
var onlyMeta = []string{"secrets", "configmaps", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io"}

func newSweep(h *watchers.Hub, namespace string) *sweep {
	s := &sweep{within: namespace, Scanner: scan.Scanner{Hub: h, Order: scan.Order{First: first, Last: last, Never: never}}, readings: map[string]*reading{}, owners: map[string]fate{}}
	s.Scan, s.After = s.look, s.finish
	s.Forget = func(kind string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.readings, kind)
	}
	return s
}

// each calls put with the findings as of now.
func (s *sweep) each(now time.Time, put func(Finding)) {
	s.mu.Lock()
	found := s.found
	s.mu.Unlock()
	for _, x := range found {
		if (s.within == "" || watchers.Selects(s.within, x.Namespace)) && now.Sub(x.Since) >= patience && now.Sub(x.Created) >= patience { // what was just created may be for something that will be
			put(*x)
		}
	}
}

// facts returns what the configuration of other objects says.
func (s *sweep) facts() facts {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := facts{threshold: defaultThreshold}
	if r := s.readings["deployments.apps"]; r != nil {
		f.limits = r.limits
	}
	if r := s.readings["pods"]; r != nil {
		if n, err := strconv.Atoi(r.threshold); err == nil {
			f.threshold = n
		}
	}
	return f
}

// look reads all objects of a kind.
func (s *sweep) look(ctx context.Context, res cluster.Resource) (seldom bool, err error) {
	kind := res.FullName()
	r := s.read(ctx, res, "")
	if s.within != "" && res.Namespaced && apierrors.IsForbidden(r.err) {
		r = s.read(ctx, res, s.within)
		r.narrow = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.err == nil || s.readings[kind] == nil && ctx.Err() == nil {
		s.readings[kind] = r.reading
		s.judge()
	}
	return false, r.err
}

// read reads all objects of a kind in a namespace.
func (s *sweep) read(ctx context.Context, res cluster.Resource, namespace string) *reader {
	r := s.reader(res)
	switch {
	case r.kind == "pods":
		r.err = s.Hub.EachPod(ctx, namespace, r.pod)
	case slices.Contains(onlyMeta, r.kind):
		r.err = s.Hub.EachMeta(ctx, res.GVR(), namespace, r.object)
	default:
		r.err = s.Hub.Each(ctx, res.GVR(), namespace, r.object)
	}
	return r
}

// judge puts together what was found in all kinds. Whether something is referred to or has an owner is only known when all were read.
func (s *sweep) judge() {
	s.found = nil
	for _, r := range s.readings {
		s.found = append(s.found, r.found...)
	}
	if s.complete {
		s.found = append(s.found, s.orphans()...)
		s.found = append(s.found, s.unused()...)
	}
}

// finish is called when all kinds have been read.
func (s *sweep) finish(ctx context.Context) {
	for _, kind := range s.findOwners(ctx) { // Kubernetes may have been about to delete what they own
		_, _ = s.look(ctx, kind)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.complete = s.complete || ctx.Err() == nil
	s.judge()
}

// reader takes the objects of a kind.
type reader struct {
	*reading
	kind  string
	of    kinds.Resource
	was   map[string]*config // by UID
	names words              // of what others may refer to, and of namespaces
	known []hashes           // the objects of all kinds
}

func (s *sweep) reader(res cluster.Resource) *reader {
	r := &reader{
		reading: &reading{res: res, at: time.Now(), uids: hashes{}, config: map[string]*config{}, refs: references{}, limits: map[kinds.ObjectName]int{}},
		kind:    res.FullName(), of: kinds.Discovered(res), names: words{},
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if was := s.readings[r.kind]; was != nil {
		r.was = was.config
	}
	for _, o := range s.readings {
		r.known = append(r.known, o.uids)
		for _, c := range o.config {
			r.names.add(c.Name)
			r.names.add(c.Namespace)
		}
	}
	r.known = append(r.known, r.uids)
	return r
}

// object takes an object as JSON.
func (r *reader) object(o *unstructured.Unstructured) {
	r.meta(o)
	switch r.kind {
	case "deployments.apps":
		limit, ok, _ := unstructured.NestedInt64(o.Object, "spec", "revisionHistoryLimit")
		if !ok {
			limit = defaultLimit
		}
		r.limits[r.of.NameOf(o)] = int(limit)
	case "persistentvolumes":
		r.volume(o)
		unstructured.RemoveNestedField(o.Object, "spec", "claimRef") // does not use the claim, but is used by it
	case "namespaces":
		if row, _ := kinds.RowOf(o, r.of); o.GetDeletionTimestamp() != nil && row != nil {
			if space := row.(*kinds.NamespaceRow); space.Blocked != "" {
				r.found[len(r.found)-1].Why = faults.Blocked(space.Blocked, "objects in it have")
			}
		}
	}
	r.refersTo(o)
}

// meta takes the metadata of an object.
func (r *reader) meta(o metav1.Object) {
	r.uids.add(string(o.GetUID()))
	switch {
	case o.GetDeletionTimestamp() != nil:
		r.found = append(r.found, r.finding(o, Stuck, o.GetDeletionTimestamp().Time, held(o)))
	case len(o.GetOwnerReferences()) > 0:
		if !slices.ContainsFunc(o.GetOwnerReferences(), func(of metav1.OwnerReference) bool { return has(r.known, string(of.UID)) }) {
			r.owned = append(r.owned, owned{r.finding(o, Orphan, time.Time{}, ""), o.GetOwnerReferences()})
		}
	case slices.Contains(configKinds, r.kind) && !hasReader(r.kind, o):
		c := &config{r.finding(o, Unused, time.Time{}, ""), r.at}
		if was := r.was[c.UID]; was != nil {
			c.known = was.known
		}
		r.config[c.UID] = c
	}
}

// held says what keeps an object that is being deleted.
func held(o metav1.Object) string {
	pod, ok := o.(*corev1.Pod)
	switch by := o.GetFinalizers(); {
	case len(by) == 1:
		return "Finalizer " + by[0] + " holds it: the controller that should remove it has not done so."
	case len(by) > 1:
		return "Finalizers " + strings.Join(by, ", ") + " hold it: the controllers that should remove them have not done so."
	case ok && pod.Spec.NodeName != "":
		return "Node " + pod.Spec.NodeName + " has not confirmed that its containers have ended."
	}
	return "It is being deleted, and nothing says what keeps it."
}

func (r *reader) finding(o metav1.Object, s Category, since time.Time, why string) *Finding {
	return &Finding{Meta: kinds.MetaFrom(o), Of: r.of, Category: s, Finding: s.finding(since, why), ReadAt: r.at}
}

// volume takes a PersistentVolume.
func (r *reader) volume(o *unstructured.Unstructured) {
	if watchers.TextAt(o.Object, "status", "phase") != "Released" || o.GetDeletionTimestamp() != nil {
		return
	}
	why := "Its claim " + watchers.TextAt(o.Object, "spec", "claimRef", "namespace") + "/" + watchers.TextAt(o.Object, "spec", "claimRef", "name") + " was deleted. "
	if watchers.TextAt(o.Object, "spec", "persistentVolumeReclaimPolicy") == "Retain" {
		why += "Its policy is Retain, so it stays, with its data, until somebody deletes it."
	} else {
		why += "It should have been deleted, too, but its provisioner has not done so."
	}
	since, _ := time.Parse(time.RFC3339, watchers.TextAt(o.Object, "status", "lastPhaseTransitionTime"))
	r.found = append(r.found, r.finding(o, Released, since, why))
}

package garbage

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// sweep reads all kinds in turn, and keeps what may be a finding.
type sweep struct {
	scan.Scanner[reading]        // through the whole cluster: what is used in one namespace may be named in another
	within                string // the namespace in which findings count; empty: all

	// owners are those that were looked up, by UID. It is nil until all kinds were read.
	owners atomic.Pointer[map[string]fate]
}

// readings are the results of a sweep.
type readings = map[string]scan.Result[reading]

// reading is what was found in the objects of a kind.
type reading struct {
	narrow bool // only one namespace may be read
	found  []*Finding
	uids   hashes // of all objects
	places hashes // "namespace/name" of all ConfigMaps and Secrets
	owned  []owned
	config map[string]*config // by ID
	named  words              // the configuration in this reading, and its namespaces

	activeRefs references
	endedRefs  references // of pods and Jobs that have ended
	dependents dependents

	limits    map[kinds.ObjectName]int // revisionHistoryLimit, of Deployments
	threshold string                   // terminated-pod-gc-threshold, if the controller manager is a pod and has it
}

// first are the kinds to which others refer, and those that own most of the others.
var first = []string{"secrets", "persistentvolumeclaims", "configmaps", "namespaces", "nodes", "deployments.apps", "statefulsets.apps", "daemonsets.apps",
	"cronjobs.batch", "replicasets.apps", "jobs.batch"}

// last are those that are owned most often.
var last = []string{"pods", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io", "controllerrevisions.apps"}

// never are kinds whose objects expire by themselves, or are not stored.
var never = []string{"events", "events.events.k8s.io", "componentstatuses"}

func newSweep(h *watchers.Hub, namespace string) *sweep {
	s := &sweep{within: namespace}
	s.Hub, s.Order, s.Scan, s.After = h, scan.Order{First: first, Last: last, Never: never, Strict: true}, s.look, s.finish
	s.KeepPartial = true
	return s
}

// leftOver calls put with the findings as of now. owners is nil until all kinds were read: only then is it known whether something is
// referred to or has an owner.
func leftOver(read readings, owners map[string]fate, within string, now time.Time, put func(Finding)) {
	var found []*Finding
	for _, r := range read {
		found = append(found, r.Found.found...)
	}
	if owners != nil {
		found = slices.Concat(found, orphans(read, owners), unused(read, within))
	}
	for _, x := range found {
		if watchers.Selects(within, x.Namespace) && now.Sub(x.Since) >= patience && now.Sub(x.Created) >= patience { // what was just created may be for something that will be
			put(*x)
		}
	}
}

// factsOf returns what the configuration of other objects says.
func factsOf(read readings) facts {
	f := facts{limits: read["deployments.apps"].Found.limits, threshold: defaultThreshold}
	if n, err := strconv.Atoi(read["pods"].Found.threshold); err == nil {
		f.threshold, f.set = n, true
	}
	return f
}

// look reads all objects of a kind.
func (s *sweep) look(ctx context.Context, res cluster.Resource) (reading, error) {
	r := newReader(res, s.Results())
	r.holders.Reader = s.Hub
	take := func(o watchers.Object) { r.object(ctx, o) }
	readIn := func(ctx context.Context, selection string) error {
		if err := readEach(ctx, s.Hub, r.of, selection, take); err != nil || r.kind != "configmaps" {
			return err
		}

		return r.readConfigData(ctx, s.Hub, selection)
	}

	err := readIn(coverage.Untracked(ctx), "") // the error that is returned makes the gap
	if s.within != "" && res.Namespaced && coverage.IsWithheld(err) {
		r.narrow = true
		err = readIn(ctx, s.within)
	}
	r.named = r.configNames()
	return r.reading, err
}

// readEach is [refs.Each], but pods keep their phase.
func readEach(ctx context.Context, from watchers.Reader, of kinds.Resource, selection string, take func(watchers.Object)) error {
	if of.GVR != kinds.Pods() {
		return refs.Each(ctx, from, of, selection, take)
	}

	const status = 3 // the field's number in Pod; the phase is field 1 in it
	cut := maps.Clone(kinds.CutFor(of)).Into(status, encoded.Drop(2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16))

	return from.List(ctx, watchers.Query{GVR: of.GVR, Namespace: selection}, watchers.AsTyped(of.Kind, cut, take)).Err
}

// finish is called when all kinds have been read.
func (s *sweep) finish(ctx context.Context) {
	owners := map[string]fate{}
	maps.Copy(owners, ptr.Deref(s.owners.Load(), nil))
	for _, kind := range findOwners(ctx, s.Hub, s.Results(), owners) { // Kubernetes may have been about to delete what they own
		s.Read(ctx, kind)
	}
	if ctx.Err() == nil {
		s.owners.Store(&owners)
	}
}

// reader takes the objects of a kind.
type reader struct {
	reading
	kind   string
	of     kinds.Resource
	at     time.Time           // when it began
	was    map[string]*config  // by ID
	names  nameSets            // of what others may refer to, and of namespaces
	texts  map[string][]string // the names in recent texts
	known  []hashes            // the objects of all kinds
	stored []hashes            // see places
	refs   references          // where those of the current object go: activeRefs or endedRefs

	holders refs.Holders
}

func newReader(res cluster.Resource, read readings) *reader {
	r := &reader{
		reading: reading{uids: hashes{}, places: hashes{}, config: map[string]*config{}, limits: map[kinds.ObjectName]int{}},
		kind:    res.FullName(), of: kinds.Discovered(res), at: time.Now(), was: read[res.FullName()].Found.config,
		texts: map[string][]string{},
	}
	r.activeRefs = references{}
	r.endedRefs = references{}
	r.refs = r.activeRefs
	r.dependents = dependents{needed: hashes{}, config: map[kinds.ObjectName]uint64{}}

	for kind, o := range read {
		r.known = append(r.known, o.Found.uids)
		if len(o.Found.places) > 0 {
			r.stored = append(r.stored, o.Found.places)
		}
		// Provisioners put the PVC's name into the path or the attributes of its volume, which does not use it.
		if r.kind != "persistentvolumes" || kind != "persistentvolumeclaims" {
			r.names.add(o.Found.named)
		}
	}
	r.known = append(r.known, r.uids)
	return r
}

// configNames returns the names that are looked for in other objects.
func (r *reading) configNames() words {
	names := words{}
	for _, c := range r.config {
		names.Insert(c.Name, c.Namespace)
	}
	for name := range r.dependents.config {
		names.Insert(name.Name, name.Namespace)
	}

	return names
}

// object takes an object.
func (r *reader) object(ctx context.Context, o watchers.Object) {
	r.meta(ctx, o)
	r.recordOwners(o)
	if slices.Contains(configKinds, r.kind) { // their annotations often repeat their own name
		return
	}

	r.refs = r.activeRefs
	if hasEnded(o) {
		r.refs = r.endedRefs
	}

	switch o := o.(type) {
	case *appsv1.Deployment:
		r.limits[r.of.NameOf(o)] = int(ptr.Deref(o.Spec.RevisionHistoryLimit, defaultLimit))
	case *corev1.Pod:
		r.controllerManager(o)
	case *unstructured.Unstructured:
		switch r.kind {
		case "persistentvolumes":
			r.volume(o)
			unstructured.RemoveNestedField(o.Object, "spec", "claimRef") // does not use the claim, but is used by it
		case "namespaces":
			if row, _ := kinds.RowOf(o, r.of); o.GetDeletionTimestamp() != nil && row != nil && row.(*kinds.NamespaceRow).Blocked != "" {
				x := r.found[len(r.found)-1]
				x.Why, x.Protected = diagnosis.Blocked(row.(*kinds.NamespaceRow).Blocked, "objects in the namespace have"), true
			}
		}
	}
	r.refersTo(o)
}

// controllerManager takes the threshold from a pod, if it is the controller manager.
func (r *reader) controllerManager(p *corev1.Pod) {
	if p.Namespace == metav1.NamespaceSystem && strings.HasPrefix(p.Name, "kube-controller-manager") {
		for _, c := range p.Spec.Containers {
			for _, arg := range slices.Concat(c.Command, c.Args) {
				if n, ok := strings.CutPrefix(arg, "--terminated-pod-gc-threshold="); ok {
					r.threshold = n
				}
			}
		}
	}
}

// meta takes the metadata of an object.
func (r *reader) meta(ctx context.Context, o watchers.Object) {
	r.uids.add(string(o.GetUID()))
	if r.kind == "configmaps" || r.kind == "secrets" {
		r.places.add(o.GetNamespace() + "/" + o.GetName())
	}
	switch {
	case o.GetDeletionTimestamp() != nil:
		protection := r.holders.Protection(ctx, r.of, o)
		x := r.finding(o, Stuck, o.GetDeletionTimestamp().Time, cmp.Or(protection, held(o)))
		x.Protected = protection != ""
		r.found = append(r.found, x)
	case len(o.GetOwnerReferences()) > 0:
		if !slices.ContainsFunc(o.GetOwnerReferences(), func(of metav1.OwnerReference) bool { return has(r.known, string(of.UID)) }) {
			r.owned = append(r.owned, owned{r.finding(o, Orphan, time.Time{}, ""), o.GetOwnerReferences()})
		}
	case slices.Contains(configKinds, r.kind) && !hasReader(r.kind, o):
		c := &config{r.finding(o, Unused, time.Time{}, ""), r.at}
		if was := r.was[c.ID()]; was != nil {
			c.known = was.known
		}
		r.config[c.ID()] = c
	}
}

// held says what keeps an object that is being deleted.
func held(o metav1.Object) string {
	pod, ok := o.(*corev1.Pod)
	switch by := o.GetFinalizers(); {
	case len(by) == 1:
		return "Finalizer " + by[0] + " is blocking deletion: the responsible controller has not removed it."
	case len(by) > 1:
		return "Finalizers " + strings.Join(by, ", ") + " are blocking deletion: their controllers have not removed them."
	case ok && pod.Spec.NodeName != "":
		return "Node " + pod.Spec.NodeName + " has not confirmed that the containers have exited."
	}
	return "Stuck in Terminating for an unknown reason."
}

func (r *reader) finding(o metav1.Object, s Category, since time.Time, why string) *Finding {
	return &Finding{Meta: kinds.MetaFrom(o), Of: r.of, Category: s, Finding: s.finding(since, why), ReadAt: r.at}
}

// volume takes a PersistentVolume.
func (r *reader) volume(o *unstructured.Unstructured) {
	if watchers.TextAt(o.Object, "status", "phase") != "Released" || o.GetDeletionTimestamp() != nil {
		return
	}
	why := "PVC " + watchers.TextAt(o.Object, "spec", "claimRef", "namespace") + "/" + watchers.TextAt(o.Object, "spec", "claimRef", "name") + " was deleted. "
	if watchers.TextAt(o.Object, "spec", "persistentVolumeReclaimPolicy") == "Retain" {
		why += "The reclaim policy is Retain, so the volume and its data remain until deleted."
	} else {
		why += "The provisioner has not reclaimed the volume."
	}
	since, _ := time.Parse(time.RFC3339, watchers.TextAt(o.Object, "status", "lastPhaseTransitionTime"))
	r.found = append(r.found, r.finding(o, Released, since, why))
}

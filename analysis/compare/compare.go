// Package compare finds what differs between two states of a cluster, or between two clusters. It looks at what people have asked for: not at
// statuses, at what the server generates, or at objects that controllers make again.
package compare

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/diff/changes"
	"fathom/internal/diff/edits"
	"fathom/internal/figure"
	"fathom/internal/kube/manifests"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/dump"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// How an object differs, from the first state to the second.
const (
	Added   = "added"
	Removed = "removed"
	Changed = "changed"
)

// Difference is an object that is not the same in two states.
type Difference struct {
	Of              cluster.Resource
	Namespace, Name string
	Change          string
	What            []string                       // if it has changed: what, with secrets masked
	In              [2]schema.GroupVersionResource // as which it is read in each state

	oneCluster bool
	redaction  redaction
}

// ID implements feed.Row.
func (d *Difference) ID() string { return d.Of.FullName() + " " + d.Namespace + "/" + d.Name }

// GetNamespace implements feed.Row.
func (d *Difference) GetNamespace() string { return d.Namespace }

// GetName implements feed.Row.
func (d *Difference) GetName() string { return d.Name }

// Essences returns what is compared of the object in each state, in JSON, or nil where there is none. They are not masked.
func (d *Difference) Essences(ctx context.Context, states [2]watchers.Origin) (both [2][]byte, err error) {
	var versions [2]version
	for i, origin := range states {
		if d.Change == [2]string{Added, Removed}[i] {
			continue
		}
		obj, err := origin.Get(ctx, d.In[i], d.Namespace, d.Name)
		if err != nil {
			return both, err
		}
		o, err := watchers.Unstructured(obj)
		if err != nil {
			return both, err
		}
		both[i] = essence(manifests.WithoutAllocatedPorts(o), d.oneCluster)
		versions[i] = versionOf(o)
	}
	if d.Change == Changed {
		both = d.redaction.align(both, versions).essences
	}
	return both, nil
}

// essence keeps the volume of a claim within one cluster, where another volume means other data.
func essence(o *unstructured.Unstructured, oneCluster bool) []byte {
	asked := manifests.Essence(o)
	if volume := watchers.TextAt(o.Object, "spec", "volumeName"); oneCluster && volume != "" && o.GetKind() == "PersistentVolumeClaim" {
		_ = unstructured.SetNestedField(asked, volume, "spec", "volumeName") // spec is a map
	}
	text, _ := json.Marshal(asked) // it was decoded from an origin
	return text
}

// Progress says how far a comparison is.
type Progress struct {
	Read, All int      // kinds
	Same      int      // objects
	Masked    int      // values that were not compared, because a dump has them masked or redacted
	Unproven  []string // the objects that are the same only as far as masks show, and may have been written; untrusted text
	Unread    []string // which kinds were not compared, and why; untrusted text
}

// States compares some namespaces or, if the selection is empty, everything. It calls found after each kind.
func States(ctx context.Context, g *run.Group, states [2]watchers.Origin, selection string, found func([]*Difference, Progress)) error {
	var sides [2]side
	all := map[string]cluster.Resource{}
	var p Progress
	unknown := map[string]bool{} // groups of which a state does not say what it has
	for i, origin := range states {
		s := &sides[i]
		hub := watchers.NewHubOf(g, origin, watchers.Options{})
		defer hub.Close()
		s.reader = hub
		s.origin, s.stored = origin.(*stored.Origin)
		known, err := s.reader.Resources(ctx)
		if err != nil {
			return err
		}
		if system := s.reader.Get(ctx, kinds.Namespaces(), "", metav1.NamespaceSystem); system.Found() {
			s.cluster = system.Object.GetUID()
		}
		if s.dump = dumpOf(origin); s.dump != nil {
			s.cluster = cmp.Or(s.cluster, types.UID(s.dump.ClusterUID))
			p.Unread = append(p.Unread, describeProblems(origin, s.dump)...)
		}
		if s.origin.IsKept() && s.cluster == "" {
			s.cluster = types.UID(stored.ClusterUID(ctx, origin))
		}
		s.has = map[string]cluster.Resource{}
		for _, r := range known.List {
			if name := r.FullName(); !manifests.Fleeting(name) && (selection == "" || r.Namespaced || name == "namespaces") {
				// An API server has every version, and etcd only one.
				if s.has[name] = r; all[name].Name == "" || s.stored {
					all[name] = r
				}
			}
		}
		for _, f := range known.Partial {
			if gv, _ := schema.ParseGroupVersion(f.GroupVersion); !manifests.Fleeting(gv.Group) {
				p.Unread = append(p.Unread, f.GroupVersion+": "+f.Err)
				unknown[gv.Group] = true
			}
		}
	}
	maps.DeleteFunc(all, func(name string, r cluster.Resource) bool {
		return unknown[r.Group] && (sides[0].has[name].Name == "" || sides[1].has[name].Name == "")
	})
	if !sides[0].mayHave(ctx, selection) && !sides[1].mayHave(ctx, selection) {
		return fmt.Errorf("namespace %s not found in either source", selection)
	}
	var forbidden []string
	var uncollected [2][]string
	redaction := redactionOf(sides)
	p.All = len(all)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		var differences []*Difference
		a, errA := sides[0].read(ctx, all[name], selection, &sides[1])
		b, errB := sides[1].read(ctx, all[name], selection, &sides[0])
		switch err := cmp.Or(errA, errB); {
		case ctx.Err() != nil:
			return ctx.Err()
		case apierrors.IsForbidden(err):
			forbidden = append(forbidden, all[name].Name)
		case err != nil:
			p.Unread = append(p.Unread, name+": "+cluster.Explain(err))
		default:
			differences = between(ctx, all[name], a, b, redaction, &p)
			if sealed := cmp.Or(a.sealed, b.sealed); sealed != nil {
				p.Unread = append(p.Unread, "object contents, because "+sealed.Error())
			}
			if leftOut := cmp.Or(a.leftOut, b.leftOut); leftOut != nil {
				p.Unread = append(p.Unread, "some "+name+": "+cluster.Explain(leftOut))
			}
			for i, read := range []objects{a, b} {
				if read.unknown != nil && read.leftOut == nil {
					uncollected[i] = append(uncollected[i], all[name].Name)
				}
			}
		}
		if p.Read++; p.Read == p.All && forbidden != nil {
			p.Unread = append(p.Unread, "forbidden resources ("+figure.Some(forbidden, 4)+")")
		}
		if p.Read == p.All {
			p.Unread = append(p.Unread, describeUncollected(states, uncollected, selection)...)
		}
		found(differences, p)
	}
	return nil
}

// side is one of the states.
type side struct {
	reader  watchers.Reader
	has     map[string]cluster.Resource
	stored  bool
	origin  *stored.Origin // nil unless it is stored
	dump    *dump.Dump     // nil unless it is one
	cluster types.UID      // of kube-system; may be empty
}

// mayHave is false if the selection is one namespace, which does not exist.
func (s *side) mayHave(ctx context.Context, selection string) bool {
	if watchers.Several(selection) {
		return true
	}
	return !s.reader.Get(ctx, kinds.Namespaces(), "", selection).Absent()
}

type name struct{ namespace, name string }

// objects are those of one resource in one state.
type objects struct {
	as         schema.GroupVersionResource
	essences   map[name][]byte
	withPorts  map[name][]byte // of Services: the same node ports are no difference, whoever has chosen them
	oneCluster bool
	sealed     error // they are encrypted, so the essences are nil
	versions   map[name]version
	isDump     bool // it may have been edited, so versions do not vouch for what is readable
	stored     bool
	unknown    func(name) bool // whether a missing object may have existed; nil if all were read
	leftOut    error           // names the objects whose version a history lacks
}

func (all objects) isAbsent(n name) bool {
	_, found := all.essences[n]
	return !found && (all.unknown == nil || !all.unknown(n))
}

// isSameWrite reports whether nobody wrote an object between two states. It may still look different, because an API server
// defaults and prunes what it reads from etcd.
func (all objects) isSameWrite(other objects, n name) bool {
	a, b := all.versions[n], other.versions[n]
	sameVersion := a.uid != "" && a.resourceVersion != "" && a.uid == b.uid && a.resourceVersion == b.resourceVersion

	return all.stored != other.stored && !all.isDump && !other.isDump && sameVersion
}

func (s *side) read(ctx context.Context, r cluster.Resource, selection string, other *side) (all objects, err error) {
	full := r.FullName()
	own, has := s.has[full]
	all = objects{as: r.GVR(), essences: map[name][]byte{}, withPorts: map[name][]byte{}, oneCluster: s.cluster != "" && s.cluster == other.cluster}
	all.versions = map[name]version{}
	all.stored = s.stored
	all.isDump = s.dump != nil
	take := func(o *unstructured.Unstructured) {
		if !manifests.Remade(full, o) && (r.Namespaced || watchers.Selects(selection, o.GetName())) {
			n := name{o.GetNamespace(), o.GetName()}
			all.essences[n] = essence(manifests.WithoutAllocatedPorts(o), all.oneCluster)
			all.versions[n] = versionOf(o)
			if full == "services" {
				all.withPorts[n] = essence(o, all.oneCluster)
			}
		}
	}
	if s.dump != nil {
		if has {
			all.as = own.GVR()
		}
		all.unknown, err = readDump(ctx, s.dump, r, selection, take)
		return all, err
	}
	if _, both := other.has[full]; has && !both && other.stored && other.dump == nil && !other.origin.IsKept() && !s.stored && !scheme.Scheme.IsGroupRegistered(r.Group) {
		crd := s.reader.Get(ctx, stored.Definitions, "", full)
		if crd.Unknown() {
			return all, crd.Err
		}
		has = crd.Found() // an aggregated API server keeps its objects elsewhere
	}
	has = has || s.origin.IsKept()                                     // its list says whether the resource was not served, or not collected
	if !has && s.stored && !scheme.Scheme.IsGroupRegistered(r.Group) { // a CRD that cannot be read hides its objects
		if crd := s.reader.Get(ctx, stored.Definitions, "", full); crd.Unknown() {
			return all, crd.Err
		}
		if other.dump != nil && !hasCRD(other.dump, full) { // perhaps of an aggregated API server
			all.unknown = everyName
		}
	}
	if !has {
		return all, nil
	}
	within := selection
	if !r.Namespaced {
		within = ""
	}
	if full == "pods" || full == "replicasets.apps" { // there are very many, and nearly all have a controller
		err = s.eachOwnerless(ctx, r, within, take)
	} else if err = s.list(ctx, all.as, within, watchers.AsObjects(take)); apierrors.IsNotFound(err) && own.Name != "" && own.Version != r.Version {
		all.as = own.GVR()
		err = s.list(ctx, all.as, within, watchers.AsObjects(take))
	}
	if _, sealed := errors.AsType[*stored.EncryptedError](err); sealed {
		all.sealed = err
		err = s.list(ctx, all.as, within, watchers.AsMetas(func(m *kinds.Meta) { all.essences[name{m.Namespace, m.Name}] = nil }))
	}
	if s.origin.IsKept() && apierrors.IsNotFound(err) {
		return all, nil
	}
	if s.origin.IsKept() && errors.Is(err, coverage.ErrNotCollected) {
		covered := coverage.CoveredBy(err)
		all.unknown = func(n name) bool { return !covered.Has(n.namespace) }
		return all, nil
	}
	if errors.Is(err, stored.ErrOlderThanWAL) {
		all.leftOut = err
		all.unknown = func(n name) bool { return !s.reader.Get(ctx, all.as, n.namespace, n.name).Absent() }
		return all, nil
	}
	return all, err
}

func (s *side) list(ctx context.Context, gvr schema.GroupVersionResource, selection string, into watchers.Collector) error {
	return s.reader.List(ctx, watchers.Query{GVR: gvr, Namespace: selection}, into).Err
}

func (s *side) eachOwnerless(ctx context.Context, r cluster.Resource, selection string, take func(*unstructured.Unstructured)) error {
	var names []name
	err := s.list(ctx, r.GVR(), selection, watchers.AsMetadata(func(o *unstructured.Unstructured) {
		if !manifests.Remade(r.FullName(), o) {
			names = append(names, name{o.GetNamespace(), o.GetName()})
		}
	}))
	const few = 100 // with more, one list is faster
	if err == nil && len(names) > few {
		return s.list(ctx, r.GVR(), selection, watchers.AsObjects(take))
	}

	lookups := make([]watchers.Lookup, len(names))
	run.Each(context.Background(), run.MostAtOnce, names, func(i int, n name) { lookups[i] = s.reader.Get(ctx, r.GVR(), n.namespace, n.name) })

	for i, n := range names {
		if lookup := lookups[i]; lookup.Found() {
			take(lookup.Object)
		} else if lookup.Unknown() {
			return fmt.Errorf("%s/%s: %w", n.namespace, n.name, lookup.Err)
		}
	}
	return err
}

// between also counts what is the same, and what is masked.
func between(ctx context.Context, of cluster.Resource, a, b objects, redaction redaction, counts *Progress) (found []*Difference) {
	add := func(n name, change string, what ...string) {
		found = append(found, &Difference{of, n.namespace, n.name, change, what, [2]schema.GroupVersionResource{a.as, b.as}, a.oneCluster, redaction})
	}
	for n, was := range a.essences {
		switch is, ok := b.essences[n]; {
		case was == nil || ok && is == nil: // encrypted; the other state may have left it out as a controller's
		case b.isAbsent(n):
			add(n, Removed)
		case ok && a.isSameWrite(b, n):
			counts.Same++
		case ok:
			versions := [2]version{a.versions[n], b.versions[n]}
			pair := redaction.align([2][]byte{was, is}, versions)
			counts.Masked += pair.masked

			sameWithPorts := a.withPorts[n] != nil && redaction.align([2][]byte{a.withPorts[n], b.withPorts[n]}, versions).equal()
			switch {
			case !pair.equal() && !sameWithPorts:
				add(n, Changed, pair.describe(ctx)...)
			case pair.unproven:
				counts.Unproven = append(counts.Unproven, of.Kind+" "+strings.TrimPrefix(n.namespace+"/"+n.name, "/"))
			default:
				counts.Same++
			}
		}
	}
	for n, is := range b.essences {
		if a.isAbsent(n) && is != nil {
			add(n, Added)
		}
	}
	return found
}

// what says what has changed, in the words of a history if it has some, and otherwise by the names of the fields.
func what(ctx context.Context, was, is []byte) []string {
	var a, b unstructured.Unstructured
	_, _ = json.Unmarshal(was, &a.Object), json.Unmarshal(is, &b.Object) // essence has encoded them
	words := changes.Between(a.Object, b.Object, ctx.Err).What
	if len(words) == 0 {
		for _, e := range edits.Between(a.Object, b.Object) {
			words = append(words, e.Field())
		}
	}
	return words
}

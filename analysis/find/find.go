// Package find looks for objects of all kinds by their names, labels or addresses. It reads one kind after the other, and
// watches nothing. Except for an address in the kinds that have some, it reads only metadata.
package find

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Hit is an object that was found.
type Hit struct {
	kinds.Meta
	Of    kinds.Resource
	Place int    // of its kind among all kinds
	Role  string // what the wanted address is to it; empty if its name has matched
}

// Wanted says what to look for.
type Wanted struct {
	Namespace string                 // a selection; see [watchers.Several]
	Labels    string                 // a label selector, or empty
	Only      schema.GroupResource   // if it is not empty, no other kind is read
	Match     func(*kinds.Meta) bool // if it is nil, nothing is read
	Address   Address                // objects that have it are found too
}

const maxHits = 5000

// Search is a sweep that ends after one pass. Its rows are [Hit]s.
type Search struct {
	scan.Scanner[struct{}]
	wanted  Wanted
	changed func() // of the current Run
	done    atomic.Pointer[time.Time]
	cut     atomic.Bool // there are more than maxHits objects

	running sync.Mutex // held by Run
	mu      sync.Mutex
	hits    map[string]feed.Row // by ID
}

// New returns a search. It does not begin before Ask.
func New(h *watchers.Hub, w Wanted) *Search {
	s := &Search{wanted: w, hits: map[string]feed.Row{}}
	s.Hub = h
	s.Namespace = w.Namespace
	s.Order = order
	s.Scan = s.searchKind
	s.Seldom = func(cluster.Resource, struct{}) bool { return true } // it continues where it was

	if !w.Only.Empty() {
		s.Only = func(r cluster.Resource) bool { return r.FullName() == w.Only.String() }
	}

	return s
}

// Ask begins the search. Call it once.
func (s *Search) Ask(g *run.Group) *scan.Asked {
	return scan.Ask(g, s.Hub, nil, scan.Question{Sweep: s, Answer: s.answer})
}

// answer says what it is doing, so that hits appear without the pause between two answers.
func (s *Search) answer(context.Context, scan.Lists) scan.Answer {
	doing := s.Progress().State(feed.State{Phase: feed.Live}).Doing

	s.mu.Lock()
	defer s.mu.Unlock()

	return scan.Answer{Rows: slices.Collect(maps.Values(s.hits)), Doing: doing}
}

// DoneAt returns when the search ended, or zero.
func (s *Search) DoneAt() time.Time { return ptr.Deref(s.done.Load(), time.Time{}) }

func (s *Search) hasEnded() bool { return s.done.Load() != nil || s.wanted.Match == nil }

// Run implements [scan.Sweep].
func (s *Search) Run(ctx context.Context, changed func()) {
	s.running.Lock()
	defer s.running.Unlock()

	if s.hasEnded() {
		return
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	s.changed = changed
	s.Scanner.Run(ctx, func() {
		if s.cut.Load() || s.Scanner.Progress().Done {
			s.done.Store(new(time.Now()))
			cancel()
		}
		changed()
	})
}

// Progress implements [scan.Sweep].
func (s *Search) Progress() scan.Progress {
	ended := s.hasEnded() // first, so that the gaps are final if it has
	progress := s.Scanner.Progress()
	progress.Done = ended

	for i, gap := range progress.Gaps {
		if gap.Level == coverage.Forbidden && s.Namespace == "" {
			progress.Gaps[i].Why += "; use -n NAMESPACE to search one namespace"
		}
	}
	watchers.FailIfNamedIsForbidden(s.Namespace, progress.Gaps)

	if s.cut.Load() {
		why := fmt.Sprintf("more than %d matches: use a longer name or -n NAMESPACE", maxHits)
		progress.Gaps = append(progress.Gaps, coverage.Gap{Resource: "matches", Level: coverage.NotCollected, Why: why})
	}

	return progress
}

func (s *Search) searchKind(ctx context.Context, r cluster.Resource) (struct{}, error) {
	ctx, enough := context.WithCancel(ctx)
	defer enough()

	of := kinds.Discovered(r)
	place := s.Place(r)
	query := watchers.Query{GVR: of.GVR, Namespace: s.Namespace, Labels: s.wanted.Labels, From: watchers.FromOpenWatch, EachNamespace: r.Namespaced}

	add := func(m kinds.Meta, role string) {
		if !s.addHit(&Hit{Meta: m, Of: of, Place: place, Role: role}) {
			s.cut.Store(true)
			enough()
		}
	}

	into := watchers.AsMetas(func(m *kinds.Meta) {
		if s.wanted.Match(m) {
			add(*m, "")
		}
	})

	hasAddresses := r.FullName() == "pods" || addressFields[r.FullName()] != nil
	if hasAddresses && s.wanted.Address.IsValid() {
		into = s.withAddresses(r.FullName(), add)
	}

	read := s.Hub.List(ctx, query, into)
	if s.cut.Load() {
		return struct{}{}, nil
	}

	return struct{}{}, read.Err
}

// withAddresses collects the objects that have the wanted address, or match by name.
func (s *Search) withAddresses(resource string, add func(m kinds.Meta, role string)) watchers.Collector {
	projector := kinds.NewProjector()
	consider := func(o *metav1.ObjectMeta, role string) {
		if m := projector.Meta(o); role != "" || s.wanted.Match(&m) {
			add(m, role)
		}
	}

	if resource == "pods" {
		const managedFields, volumes, containers, initContainers = 17, 1, 2, 20
		cut := encoded.Cut{encoded.Metadata: encoded.Drop(managedFields), encoded.Spec: encoded.Drop(volumes, containers, initContainers)}

		return watchers.AsTyped("Pod", cut, func(o watchers.Object) {
			pod := o.(*corev1.Pod)
			consider(&pod.ObjectMeta, s.wanted.Address.roleInPod(pod))
		})
	}

	return watchers.AsObjects(func(o *unstructured.Unstructured) {
		var partial metav1.PartialObjectMetadata
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &partial) // the API server has validated metadata
		consider(&partial.ObjectMeta, s.wanted.Address.roleIn(resource, o))
	})
}

// addHit reports whether there was room for it.
func (s *Search) addHit(hit *Hit) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.hits[hit.ID()] != nil {
		return true
	}
	if len(s.hits) == maxHits {
		return false
	}

	s.hits[hit.ID()] = hit
	s.changed()
	return true
}

// order begins with the kinds that people look for most, and ends with those whose objects belong to others with the same name.
// Events are never read: they are named after the object that they are about.
var order = scan.Order{
	First: []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch", "pods", "services", "ingresses.networking.k8s.io",
		"configmaps", "secrets", "persistentvolumeclaims", "persistentvolumes", "namespaces", "nodes", "serviceaccounts"},
	Last:  []string{"replicasets.apps", "endpoints", "endpointslices.discovery.k8s.io", "controllerrevisions.apps", "leases.coordination.k8s.io", "csinodes.storage.k8s.io"},
	Never: []string{"events", "events.events.k8s.io", "componentstatuses"},
}

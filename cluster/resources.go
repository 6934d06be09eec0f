package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
)

// Resource is an API resource, in the server's preferred version.
type Resource struct {
	Name       string // plural: "deployments"
	Singular   string // "deployment"
	ShortNames []string
	Kind       string
	Group      string // "" for the core group
	Version    string
	Namespaced bool
}

// GVR returns the GroupVersionResource that clients take.
func (r Resource) GVR() schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: r.Group, Version: r.Version, Resource: r.Name}
}

// GVK returns the GroupVersionKind of its objects.
func (r Resource) GVK() schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: r.Group, Version: r.Version, Kind: r.Kind}
}

// FullName returns "deployments.apps" or, for the core group, "pods".
func (r Resource) FullName() string { return r.GVR().GroupResource().String() }

// GroupFailure is an API group that could not be discovered, usually because an aggregated API server is down.
type GroupFailure struct {
	GroupVersion string
	Err          string // untrusted
}

// Resources are the resources of an API server. It is immutable.
type Resources struct {
	List     []Resource // in the order in which the server lists the groups
	Unlisted []Resource // those that cannot be listed, such as tokenreviews
	Partial  []GroupFailure
	At       time.Time
	// Incomplete means that there may be other custom resources, because a dump lacks their CRDs.
	Incomplete bool
}

// habits are short names that people know from k9s, and that the API server does not have.
var habits = map[string]string{
	"sec": "secrets", "np": "networkpolicies", "ro": "roles", "rb": "rolebindings", "cr": "clusterroles", "crb": "clusterrolebindings",
}

// Lookup finds a resource like kubectl does: by plural, singular, short name or kind, ignoring case, optionally
// followed by the group, or by version and group ("deploy", "deployments.apps", "deployments.v1.apps"). Without a
// group, it returns the first match in the server's order, and prefers plurals over singulars, short names and kinds,
// in this order.
func (r *Resources) Lookup(name string) (Resource, bool) {
	word, group, qualified := strings.Cut(strings.ToLower(name), ".")
	habit := habits[word]

	// One pass without allocations, because completion looks up every view's name for each key.
	var found *Resource
	best := noMatch

	for i := range r.List {
		x := &r.List[i]
		if match := x.matchName(word, habit); match < best && (!qualified || x.isIn(group)) {
			found, best = x, match
		}
	}

	if found == nil {
		return Resource{}, false
	}
	return *found, true
}

// Find returns a resource by its exact group and plural. The receiver may be nil.
func (r *Resources) Find(resource schema.GroupResource) (Resource, bool) {
	if r == nil {
		return Resource{}, false
	}

	for _, x := range r.List {
		if x.Name == resource.Resource && x.Group == resource.Group {
			return x, true
		}
	}

	return Resource{}, false
}

// nameMatch is how a word names a resource. A lower value is preferred.
type nameMatch int

const (
	byPlural nameMatch = iota
	bySingular
	byShortName
	byKind
	byHabit
	noMatch
)

func (r *Resource) matchName(word, habit string) nameMatch {
	switch {
	case r.Name == word:
		return byPlural
	case r.Singular == word:
		return bySingular
	case slices.Contains(r.ShortNames, word):
		return byShortName
	case len(r.Kind) == len(word) && strings.EqualFold(r.Kind, word):
		return byKind
	case r.Name == habit:
		return byHabit
	default:
		return noMatch
	}
}

// isIn takes a group, or a version and a group.
func (r *Resource) isIn(group string) bool {
	return r.Group == group || strings.TrimSuffix(r.Version+"."+r.Group, ".") == group
}

const resourcesTTL = time.Minute

type resourceCache struct {
	mu  sync.Mutex // held during discovery, so that only one runs at a time
	cur *Resources
}

// Resources returns the resources that can be listed. They are cached for a minute.
func (k *Kube) Resources(ctx context.Context) (*Resources, error) {
	k.resources.mu.Lock()
	defer k.resources.mu.Unlock()
	if c := k.resources.cur; c != nil && time.Since(c.At) < resourcesTTL {
		return c, nil
	}
	r, err := Discover(ctx, k.rest)
	if err == nil {
		k.resources.cur = r
	}
	return r, err
}

// ResourcesNow is like [Kube.Resources], but asks again: a kind may just have been defined.
func (k *Kube) ResourcesNow(ctx context.Context) (*Resources, error) {
	k.resources.mu.Lock()
	k.resources.cur = nil
	k.resources.mu.Unlock()
	return k.Resources(ctx)
}

// Discover asks an API server which resources can be listed. Groups that could not be discovered are in Partial. It
// returns an error only if nothing could be discovered.
func Discover(ctx context.Context, r *REST) (*Resources, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*CallTimeout)
	defer cancel()
	lists, err := discovery.ServerPreferredResourcesWithContext(ctx, discovery.ToDiscoveryInterfaceWithContext(discovery.NewDiscoveryClient(r.Root())))
	out := &Resources{At: time.Now()}
	if failed, ok := discovery.GroupDiscoveryFailedErrorGroups(err); ok {
		for gv, err := range failed {
			out.Partial = append(out.Partial, GroupFailure{GroupVersion: gv.String(), Err: err.Error()})
		}
		slices.SortFunc(out.Partial, func(a, b GroupFailure) int { return strings.Compare(a.GroupVersion, b.GroupVersion) })
	} else if err != nil {
		return nil, fmt.Errorf("API discovery: %w", err)
	}
	for _, l := range lists {
		gv, err := schema.ParseGroupVersion(l.GroupVersion)
		if err != nil {
			continue
		}
		// client-go takes them from a map, and another order would count as a change.
		slices.SortFunc(l.APIResources, func(a, b metav1.APIResource) int { return strings.Compare(a.Name, b.Name) })
		for _, x := range l.APIResources {
			if strings.Contains(x.Name, "/") {
				continue
			}
			to := &out.List
			if !slices.Contains(x.Verbs, "list") {
				to = &out.Unlisted
			}
			*to = append(*to, Resource{
				Name: x.Name, Singular: cmp.Or(x.SingularName, strings.ToLower(x.Kind)), ShortNames: x.ShortNames, Kind: x.Kind,
				Group: cmp.Or(x.Group, gv.Group), Version: cmp.Or(x.Version, gv.Version),
				Namespaced: x.Namespaced,
			})
		}
	}
	return out, nil
}

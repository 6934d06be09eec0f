package refs

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

type name = kinds.ObjectName

// Graph connects objects in both directions. It knows only what was added, so who asks about services need not pay for
// pods. Adding an object costs the same however many there are, and no question looks at all of them twice. What it
// returns must not be changed. It is not safe for concurrent use.
type Graph struct {
	Objects map[name]*Object
	Uses    map[name][]Reference // by the user
	Users   map[name][]name      // by what they use, which need not exist; it has no group, and the namespace of the user
	Owned   map[name][]name      // by the owner, which need not exist
	Inbound map[name][]Inbound   // by the service, which need not exist
	// PodLabels are the labels of each pod and, for a workload, those of one of its pods.
	PodLabels map[name]kinds.Labels
	// Read has the kinds of which all objects are here, and whether they have namespaces. Set it before adding objects.
	Read map[schema.GroupKind]bool

	services map[label][]*kinds.ServiceRow // by one label of the selector
	selected map[name][]name               // by the service; nil until it is needed
}

// Inbound is a route to a service, and the object that has it.
type Inbound struct {
	kinds.Route
	By name
}

// label is a "key=value" in a namespace.
type label struct{ namespace, pair string }

// NewGraph returns an empty graph.
func NewGraph() *Graph {
	return &Graph{
		Objects: map[name]*Object{}, Uses: map[name][]Reference{}, Users: map[name][]name{}, Owned: map[name][]name{}, Inbound: map[name][]Inbound{},
		PodLabels: map[name]kinds.Labels{}, Read: map[schema.GroupKind]bool{}, services: map[label][]*kinds.ServiceRow{},
	}
}

// Service returns the name of a service.
func Service(namespace, service string) name {
	return name{Kind: "Service", Namespace: namespace, Name: service}
}

// Add adds objects.
func (g *Graph) Add(objects ...*Object) {
	for _, x := range objects {
		at := x.Name()
		g.Objects[at] = x
		for _, by := range g.Owners(at) {
			g.Owned[by] = append(g.Owned[by], at)
		}
		for _, r := range x.Routes {
			to := Service(r.Namespace, r.Service)
			g.Inbound[to] = append(g.Inbound[to], Inbound{r, at})
		}
	}
}

// AddRows adds the objects of typed rows. These do not say what pods use; see [Graph.AddUses].
func (g *Graph) AddRows(of kinds.Resource, rows ...feed.Row) {
	g.selected = nil
	for _, r := range rows {
		x := &Object{Of: of, Row: r}
		if owner := kinds.OwnerOf(r); owner.Kind != "" {
			x.Owners = []name{owner}
		}
		switch r := r.(type) {
		case *kinds.PodRow:
			if g.PodLabels[x.Name()] = r.Labels; r.Workload.Kind != "" {
				g.PodLabels[r.Workload] = r.Labels
			}
		case *kinds.ServiceRow:
			g.indexService(r)
		case *kinds.IngressRow:
			x.Routes = r.ToServices
			for _, secret := range r.Secrets.Split() {
				g.AddUses(x.Name(), certificate(secret))
			}
		}
		g.Add(x)
	}
}

// indexService files a Service under the label that the fewest others are filed under, because all releases of a chart share some.
func (g *Graph) indexService(s *kinds.ServiceRow) {
	if s.Selector == "" {
		return
	}

	rarest := label{s.Namespace, slices.MinFunc(strings.Split(s.Selector, ","), func(a, b string) int {
		return len(g.services[label{s.Namespace, a}]) - len(g.services[label{s.Namespace, b}])
	})}
	g.services[rarest] = append(g.services[rarest], s)
}

// AddUses adds what an object uses.
func (g *Graph) AddUses(user name, uses ...Reference) {
	for _, u := range uses {
		to := name{Kind: u.Kind, Namespace: user.Namespace, Name: u.Name}
		if !slices.ContainsFunc(g.Uses[user], func(was Reference) bool { return was.Means(to) }) {
			g.Users[to] = append(g.Users[to], user)
		}
		g.Uses[user] = append(g.Uses[user], u)
	}
}

// Owners returns what an object belongs to. An owner reference does not say whether the owner has a namespace.
func (g *Graph) Owners(of name) (owners []name) {
	if x := g.Objects[of]; x != nil {
		owners = slices.Clone(x.Owners)
	}
	for i, by := range owners {
		if namespaced, read := g.Read[by.GroupKind()]; read && !namespaced {
			owners[i].Namespace = ""
		}
	}
	return owners
}

// Selecting returns the services that select pods with some labels.
func (g *Graph) Selecting(namespace string, labels kinds.Labels) (all []*kinds.ServiceRow) {
	for pair := range strings.SplitSeq(string(labels), ",") {
	services:
		for _, s := range g.services[label{namespace, pair}] {
			for wanted := range strings.SplitSeq(s.Selector, ",") {
				key, value, _ := strings.Cut(wanted, "=")
				if has, ok := labels.Lookup(key); !ok || has != value {
					continue services
				}
			}
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b *kinds.ServiceRow) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Selected returns the pods that a service selects, and their workloads, in no particular order.
func (g *Graph) Selected(service name) []name {
	if g.selected == nil {
		g.selected = map[name][]name{}
		for at, labels := range g.PodLabels {
			for _, s := range g.Selecting(at.Namespace, labels) {
				g.selected[Service(s.Namespace, s.Name)] = append(g.selected[Service(s.Namespace, s.Name)], at)
			}
		}
	}
	return g.selected[service]
}

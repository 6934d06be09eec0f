package xray

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/analysis/refs"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// id names an object.
type id = kinds.ObjectName

// link leads from an object to one that belongs to it.
type link struct {
	to       id
	how      string
	optional bool
	isUser   bool // it leads to what depends on the object above
}

// graph contains the objects, and what is known of their states.
type graph struct {
	*refs.Graph
	states  map[id]string // of objects without a typed row
	verdict func(kinds.Resource, feed.Row) finding.Verdict
	now     time.Time

	// These are the links of custom resources, and of the Secrets that they make.
	needs, neededBy map[id][]link
}

func newGraph() *graph {
	g := &graph{Graph: refs.NewGraph(), states: map[id]string{}, needs: map[id][]link{}, neededBy: map[id][]link{}}
	g.Read[schema.GroupKind{Kind: "Service"}] = true
	return g
}

func (g *graph) addCustom(x scanned) {
	for _, needed := range x.needs {
		g.needs[x.name] = append(g.needs[x.name], link{to: needed.To, how: needed.Field, optional: needed.To.Group == ""})
		g.neededBy[needed.To] = append(g.neededBy[needed.To], link{to: x.name, how: "referenced in " + needed.Field, isUser: true})
	}

	if x.product.Name != "" {
		active, passive := "creates it", "created by it"
		if x.onlyMerges {
			active, passive = "merges keys into it", "gets keys from it"
		}

		g.needs[x.product] = append(g.needs[x.product], link{to: x.name, how: active})
		g.neededBy[x.name] = append(g.neededBy[x.name], link{to: x.product, how: passive, isUser: true})
	}
}

// customLinks keeps the direction in which an object was reached. The one that was asked for has both.
func (g *graph) customLinks(l link, isAsked bool) (all []link) {
	if isAsked || !l.isUser {
		all = append(all, g.needs[l.to]...)
	}
	if isAsked || l.isUser {
		all = append(all, g.neededBy[l.to]...)
	}

	if l.isUser && isConfig(l.to) {
		all = append(all, g.usersOf(l.to)...)
	}
	return all
}

func (g *graph) usersOf(used id) (all []link) {
	for _, user := range g.Users[used] {
		first := slices.IndexFunc(g.Uses[user], func(u refs.Reference) bool { return u.Means(used) })
		all = append(all, link{to: user, how: "referenced in " + g.Uses[user][first].How, isUser: true})
	}

	return all
}

// hosts returns the names by which a service is reached through an object.
func (g *graph) hosts(at, service id) string {
	var hosts []string
	for _, r := range g.Inbound[service] {
		if r.By == at {
			hosts = append(hosts, cmp.Or(r.Host, "*"))
		}
	}
	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), ",")
}

// object returns an object, or an empty one if it is not there.
func (g *graph) object(at id) refs.Object { return ptr.Deref(g.Objects[at], refs.Object{}) }

// links returns what belongs to an object. from is the object above it in the tree.
func (g *graph) links(at, from id) (all []link) {
	for _, to := range g.Owned[at] {
		all = append(all, link{to: to, how: g.Objects[to].How})
	}
	for _, u := range g.Uses[at] {
		if !slices.Contains(config, u.Kind) || u.Kind == "ServiceAccount" && u.Name == "default" {
			continue
		}
		to := id{Kind: u.Kind, Namespace: at.Namespace, Name: u.Name}
		if i := slices.IndexFunc(all, func(l link) bool { return l.to == to }); i >= 0 {
			all[i].how += ", " + u.How
			all[i].optional = all[i].optional && !u.Required()
		} else {
			all = append(all, link{to: to, how: u.How, optional: !u.Required()})
		}
	}
	switch routes := g.object(at).Routes; {
	case at.Kind == "Service" && at.Group == "":
		// Below what it leads to, a service shows how it is reached, and otherwise to what it leads.
		routed := g.object(from).Routes != nil
		for _, in := range g.Inbound[at] {
			if !routed {
				all = append(all, link{to: in.By, how: "routes traffic from " + g.hosts(in.By, at)})
			}
		}
		if from == (id{}) || routed {
			for _, workload := range g.Selected(at) {
				if g.Uses[workload] != nil && !g.isMade(workload) {
					all = append(all, link{to: workload, how: "owns the selected pods"})
				}
			}
		}
	case routes != nil && (from == (id{}) || refs.IsGateway(from.Group, from.Kind)):
		for _, r := range routes {
			all = append(all, link{to: refs.Service(r.Namespace, r.Service), how: "backend"})
		}
	case isConfig(at) && from == (id{}):
		all = append(all, g.usersOf(at)...)
	case g.Uses[at] != nil && from.Kind != "Service" && (from == (id{}) || !g.isMade(at)):
		for _, s := range g.Selecting(at.Namespace, g.PodLabels[at]) {
			all = append(all, link{to: refs.Service(s.Namespace, s.Name), how: "selects its pods"})
		}
	}
	return all
}

// arranged sorts links, and keeps one to each object.
func arranged(all []link) []link {
	slices.SortStableFunc(all, func(a, b link) int { // what it owns comes first
		return cmp.Or(cmp.Compare(min(len(a.how), 1), min(len(b.how), 1)), cmp.Compare(a.to.Kind, b.to.Kind), cmp.Compare(a.to.Name, b.to.Name),
			cmp.Compare(a.to.Namespace, b.to.Namespace))
	})
	seen := map[id]bool{} // an object can belong to another in several ways
	return slices.DeleteFunc(all, func(l link) bool {
		twice := seen[l.to]
		seen[l.to] = true
		return twice
	})
}

// tree returns the nodes of the tree in order.
func (g *graph) tree(of Of) (nodes []*Node) {
	var asked id // the object that was asked for
	var walk func(l link, above, down []id, lead, branch, next string)
	walk = func(l link, above, down []id, lead, branch, next string) {
		n := g.node(l)
		n.Prefix, n.place = lead+branch, len(nodes)
		n.path = fmt.Sprint(asked, above, l.to)
		nodes = append(nodes, n)
		from := id{} // for the object that was asked for, also if others own it
		if len(above) > 0 && l.to != asked {
			from = above[len(above)-1]
		}
		var below []link
		if len(down) > 0 {
			below = []link{{to: down[0], how: g.object(down[0]).How}}
			down = down[1:]
		} else {
			hasParts := g.Objects[l.to] != nil && !isConfig(l.to)
			if from == (id{}) || hasParts {
				below = g.links(l.to, from)
			}
			if isOwned := l.how == "" && from != (id{}); !isOwned { // a child repeats the references of its owner
				below = append(below, g.customLinks(l, from == (id{}))...)
			}
			below = slices.DeleteFunc(arranged(below), func(b link) bool { return b.to == l.to || slices.Contains(above, b.to) })
		}
		above = append(above, l.to) // siblings overwrite each other, one after the other
		for i, b := range below {
			child := len(nodes)
			if i < len(below)-1 {
				walk(b, above, down, lead+next, "├─ ", "│  ")
			} else {
				walk(b, above, down, lead+next, "└─ ", "   ")
			}
			n.Below = append(n.Below, nodes[child])
		}
	}
	for _, root := range g.roots(of) {
		if of.Name == "" {
			walk(link{to: root}, nil, nil, "", "", "")
			continue
		}
		asked = root
		path := []id{asked}
		for by := g.Owners(asked); len(by) > 0 && !slices.Contains(path, by[0]); by = g.Owners(by[0]) {
			path = slices.Insert(path, 0, by[0])
		}
		for _, above := range path[:len(path)-1] { // a pod uses what its template says
			g.Uses[asked] = slices.Concat(g.Uses[above], g.Uses[asked])
			g.PodLabels[asked] = cmp.Or(g.PodLabels[asked], g.PodLabels[above])
		}
		walk(link{to: path[0]}, nil, path[1:], "", "", "")
	}
	return nodes
}

// roots returns the objects that were asked for. If there is a name, that is one in each namespace that has one. If none
// exists, these are the ones that others refer to, or one without a namespace, so that the tree says so.
func (g *graph) roots(of Of) (all []id) {
	for at, x := range g.Objects {
		if x.Of.GVR.GroupResource() == of.GVR.GroupResource() && (of.Name == "" || at.Name == of.Name && watchers.Several(of.Namespace)) {
			all = append(all, at)
		}
	}
	if watchers.Several(of.Namespace) && len(all) == 0 && of.GVR.Group == "" && slices.Contains(config, of.Kind) {
		for used := range g.Users {
			if used.Kind == of.Kind && used.Name == of.Name && of.Name != "" {
				all = append(all, used)
			}
		}
	}
	if len(all) == 0 && of.Name != "" {
		return []id{{Group: of.GVR.Group, Kind: of.Kind, Namespace: of.Namespace, Name: of.Name}}
	}
	slices.SortFunc(all, func(a, b id) int { return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name)) })
	return all
}

// node describes an object.
func (g *graph) node(l link) *Node {
	x := g.Objects[l.to]
	if x == nil {
		n := &Node{Meta: kinds.Meta{Namespace: l.to.Namespace, Name: l.to.Name}, Of: kinds.Resource{GVR: schema.GroupVersionResource{Group: l.to.Group}, Kind: l.to.Kind}, How: l.how}
		if _, read := g.Read[l.to.GroupKind()]; read && !l.optional {
			n.State, n.Verdict = "missing", finding.Faulty(finding.Finding{Severity: finding.Critical, Why: "Not found."})
		} else if read {
			n.State, n.Health = "not there", finding.Resting
		}
		return n
	}
	n := &Node{Meta: *kinds.MetaOf(x.Row), Of: x.Of, Row: x.Row, How: l.how}
	n.Verdict = g.verdict(x.Of, x.Row)
	n.State = g.stateOf(l.to, n)
	return n
}

// isMade reports whether an object was made from the template of another.
func (g *graph) isMade(at id) bool { return slices.ContainsFunc(g.object(at).Owners, refs.MakesPods) }

// stateOf returns the word for the state of an object: the cause of its fault, or else what its own list says.
func (g *graph) stateOf(at id, n *Node) string {
	if p, ok := n.Row.(*kinds.PodRow); ok && n.Why == "" || ok && p.BelongsTo() != at { // the cause is told above it
		return p.StatusAt(g.now)
	}
	if n.Health.IsFault() {
		return n.Cause
	}
	switch r := n.Row.(type) {
	case *kinds.WorkloadRow:
		return fmt.Sprintf("%d/%d", r.Ready, r.Desired)
	case *kinds.JobRow:
		return r.Status
	}
	return cmp.Or(g.states[at], n.Cause)
}

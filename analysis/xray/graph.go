package xray

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/faults"
	"fathom/analysis/refs"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// id names an object.
type id = kinds.ObjectName

// object is an object, and what is known of it.
type object struct {
	of     kinds.Resource
	row    feed.Row
	owners []id
	how    string // how it belongs to them, if they do not own it
	state  string
}

// link leads from an object to one that belongs to it.
type link struct {
	to       id
	how      string
	optional bool
}

// graph contains the objects, and what connects them.
type graph struct {
	objects  map[id]*object
	owned    map[id][]id
	uses     map[id][]refs.Reference
	pods     map[id]kinds.Labels              // of pods, and of one pod of each workload
	labels   map[string]map[kinds.Labels]bool // of all pods, by namespace
	selects  map[id]labels.Selector           // of the services
	services map[string][]id                  // by namespace
	routes   map[id][]kinds.Route             // of what leads to services: ingresses and others
	routers  map[id][]id                      // by the service to which they lead
	faults   map[id]*faults.Fault
	global   map[schema.GroupKind]bool // kinds without namespaces, as far as they were read
	judge    *faults.Judge             // of pods
	read     map[schema.GroupKind]bool // of which all objects are here
}

func newGraph() *graph {
	return &graph{objects: map[id]*object{}, owned: map[id][]id{}, uses: map[id][]refs.Reference{}, pods: map[id]kinds.Labels{}, labels: map[string]map[kinds.Labels]bool{}, selects: map[id]labels.Selector{}, services: map[string][]id{},
		routes: map[id][]kinds.Route{}, routers: map[id][]id{}, faults: map[id]*faults.Fault{}, global: map[schema.GroupKind]bool{}, read: map[schema.GroupKind]bool{{Kind: "Service"}: true}}
}

func kindOf(x id) schema.GroupKind { return schema.GroupKind{Group: x.Group, Kind: x.Kind} }

func (g *graph) put(at id, x *object) {
	own := *x // x is also in other graphs
	own.owners = slices.Clone(x.owners)
	g.objects[at] = &own
	for i, by := range own.owners {
		if g.global[kindOf(by)] { // an owner reference does not say so
			by.Namespace = ""
			own.owners[i] = by
		}
		g.owned[by] = append(g.owned[by], at)
	}
}

// add adds an object that is watched.
func (g *graph) add(of kinds.Resource, r feed.Row) {
	at, owner := of.NameOf(r), id{}
	switch r := r.(type) {
	case *kinds.PodRow:
		owner = r.Owner
		g.pods[at] = r.Labels
		if g.labels[r.Namespace] == nil {
			g.labels[r.Namespace] = map[kinds.Labels]bool{}
		}
		g.labels[r.Namespace][r.Labels] = true
		if r.Workload.Kind != "" {
			g.pods[r.Workload] = r.Labels
		}
	case *kinds.WorkloadRow:
		owner = r.Owner
	case *kinds.JobRow:
		owner = r.Owner
	case *kinds.ServiceRow:
		g.services[r.Namespace] = append(g.services[r.Namespace], at)
		if sel, err := labels.Parse(r.Selector); err == nil && r.Selector != "" {
			g.selects[at] = sel
		}
	case *kinds.IngressRow:
		g.route(at, r.ToServices)
		for _, name := range r.Secrets.Split() {
			g.uses[at] = append(g.uses[at], refs.Reference{Kind: "Secret", Name: name, How: "TLS certificate"})
		}
	}
	x := &object{of: of, row: r}
	if owner.Kind != "" {
		x.owners = []id{owner}
	}
	g.put(at, x)
}

// route adds the routes of an object.
func (g *graph) route(at id, routes []kinds.Route) {
	if len(routes) > 0 {
		g.routes[at] = routes
	}
	for _, r := range routes {
		if to := serviceOf(r); !slices.Contains(g.routers[to], at) {
			g.routers[to] = append(g.routers[to], at)
		}
	}
}

// serviceOf returns the service to which a route leads.
func serviceOf(r kinds.Route) id {
	return id{Kind: "Service", Namespace: r.Namespace, Name: r.Service}
}

// hosts returns the names by which a service is reached through an object.
func (g *graph) hosts(at, service id) string {
	var hosts []string
	for _, r := range g.routes[at] {
		if r.Namespace == service.Namespace && r.Service == service.Name {
			hosts = append(hosts, cmp.Or(r.Host, "*"))
		}
	}
	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), ",")
}

// leads reports whether a service leads to the pods of a workload.
func (g *graph) leads(service, workload id) bool {
	sel, of := g.selects[service], g.pods[workload]
	return sel != nil && of != "" && sel.Matches(of)
}

// links returns what belongs to an object. from is the object above it in the tree.
func (g *graph) links(at, from id) (all []link) {
	for _, to := range g.owned[at] {
		all = append(all, link{to: to, how: g.objects[to].how})
	}
	for _, u := range g.uses[at] {
		if !slices.Contains(config, u.Kind) || u.Kind == "ServiceAccount" && u.Name == "default" {
			continue
		}
		to := id{Kind: u.Kind, Namespace: at.Namespace, Name: u.Name}
		if i := slices.IndexFunc(all, func(l link) bool { return l.to == to }); i >= 0 {
			all[i].how += ", " + u.How
			all[i].optional = all[i].optional && u.Optional
		} else {
			all = append(all, link{to, u.How, u.Optional})
		}
	}
	switch {
	case at.Kind == "Service" && at.Group == "":
		// Below what it leads to, a service shows how it is reached, and otherwise to what it leads.
		if g.routes[from] == nil {
			for _, in := range g.routers[at] {
				all = append(all, link{to: in, how: "leads to it from " + g.hosts(in, at)})
			}
		}
		if from == (id{}) || g.routes[from] != nil {
			for workload := range g.uses {
				if workload.Namespace == at.Namespace && !g.isMade(workload) && g.leads(at, workload) {
					all = append(all, link{to: workload, how: "has the pods that it selects"})
				}
			}
		}
	case g.routes[at] != nil && (from == (id{}) || refs.IsGateway(from.Group, from.Kind)):
		for _, r := range g.routes[at] {
			if to := serviceOf(r); !slices.ContainsFunc(all, func(l link) bool { return l.to == to }) {
				all = append(all, link{to: to, how: "gets its requests"})
			}
		}
	case isConfig(at) && from == (id{}):
		for user, uses := range g.uses {
			for _, u := range uses {
				if user.Namespace == at.Namespace && u.Kind == at.Kind && u.Name == at.Name {
					all = append(all, link{to: user, how: "uses it: " + u.How})
					break
				}
			}
		}
	case g.uses[at] != nil && from.Kind != "Service" && (from == (id{}) || !g.isMade(at)):
		for _, s := range g.services[at.Namespace] {
			if g.leads(s, at) {
				all = append(all, link{to: s, how: "selects its pods"})
			}
		}
	}
	slices.SortFunc(all, func(a, b link) int { // what it owns comes first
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
	var walk func(l link, above []id, down []id, lead, branch, next string)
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
			below = []link{{to: down[0], how: g.how(down[0])}}
			down = down[1:]
		} else if from == (id{}) || g.objects[l.to] != nil && !isConfig(l.to) {
			below = slices.DeleteFunc(g.links(l.to, from), func(b link) bool { return b.to == l.to || slices.Contains(above, b.to) })
		}
		above = append(slices.Clone(above), l.to)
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
	for _, asked = range g.called(of) {
		path := []id{asked}
		for x := g.objects[path[0]]; x != nil && len(x.owners) > 0 && !slices.Contains(path, x.owners[0]); x = g.objects[x.owners[0]] {
			path = slices.Insert(path, 0, x.owners[0])
		}
		for _, above := range path[:len(path)-1] { // a pod uses what its template says
			g.uses[asked] = slices.Concat(g.uses[above], g.uses[asked])
			g.pods[asked] = cmp.Or(g.pods[asked], g.pods[above])
		}
		walk(link{to: path[0]}, nil, path[1:], "", "", "")
	}
	if of.Name != "" {
		return nodes
	}
	var roots []id
	for at, x := range g.objects {
		if x.of.GVR.GroupResource() == of.GVR.GroupResource() {
			roots = append(roots, at)
		}
	}
	slices.SortFunc(roots, func(a, b id) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	for _, at := range roots {
		walk(link{to: at}, nil, nil, "", "", "")
	}
	return nodes
}

// called returns the objects with the name that was asked for: one in each namespace that has one. If none exists, these
// are the ones that others refer to, or one without a namespace, so that the tree says so.
func (g *graph) called(of Of) (all []id) {
	if of.Name == "" {
		return nil
	}
	if watchers.Several(of.Namespace) {
		for at, x := range g.objects {
			if at.Name == of.Name && x.of.GVR.GroupResource() == of.GVR.GroupResource() {
				all = append(all, at)
			}
		}
	}
	if watchers.Several(of.Namespace) && len(all) == 0 && of.GVR.Group == "" && slices.Contains(config, of.Kind) {
		for user, uses := range g.uses {
			if slices.ContainsFunc(uses, func(u refs.Reference) bool { return u.Kind == of.Kind && u.Name == of.Name }) {
				all = append(all, id{Kind: of.Kind, Namespace: user.Namespace, Name: of.Name})
			}
		}
	}
	if len(all) == 0 {
		return []id{{Group: of.GVR.Group, Kind: of.Kind, Namespace: of.Namespace, Name: of.Name}}
	}
	slices.SortFunc(all, func(a, b id) int { return cmp.Compare(a.Namespace, b.Namespace) })
	return slices.Compact(all)
}

func (g *graph) how(at id) string {
	if x := g.objects[at]; x != nil {
		return x.how
	}
	return ""
}

// node describes an object.
func (g *graph) node(l link) *Node {
	x := g.objects[l.to]
	if x == nil {
		n := &Node{Meta: kinds.Meta{Namespace: l.to.Namespace, Name: l.to.Name}, Of: kinds.Resource{GVR: schema.GroupVersionResource{Group: l.to.Group}, Kind: l.to.Kind}, How: l.how}
		if g.read[kindOf(l.to)] && !l.optional {
			n.State, n.Level, n.Why = "missing", Bad, "It does not exist."
		} else if g.read[kindOf(l.to)] {
			n.State, n.Level = "not there", Over
		}
		return n
	}
	n := &Node{Meta: *kinds.MetaOf(x.row), Of: x.of, Row: x.row, How: l.how}
	n.State, n.Level = stateOf(x)
	if s, ok := x.row.(*kinds.ServiceRow); ok && s.Selector != "" && !g.hasPods(l.to) {
		n.State, n.Level, n.Why = "no pods", Partial, "No pod has the labels that it selects: "+s.Selector+"."
	}
	if f := g.faults[l.to]; f != nil {
		n.State, n.Level, n.Why = f.Cause, Minor+int(f.Severity), f.Why
	}
	if p, ok := x.row.(*kinds.PodRow); ok && n.Why == "" && n.Level >= Minor {
		n.Why = cmp.Or(g.judge.Pod(p, time.Now()), p.Message, p.Unscheduled)
	}
	return n
}

// isMade reports whether an object was made from the template of another.
func (g *graph) isMade(at id) bool {
	x := g.objects[at]
	return x != nil && slices.ContainsFunc(x.owners, isMaker)
}

// hasPods reports whether a service selects any pod.
func (g *graph) hasPods(service id) bool {
	for set := range g.labels[service.Namespace] {
		if sel := g.selects[service]; sel != nil && sel.Matches(set) {
			return true
		}
	}
	return false
}

func stateOf(x *object) (string, int) {
	switch r := x.row.(type) {
	case *kinds.PodRow:
		level := map[kinds.PodClass]int{kinds.PodRunning: Good, kinds.PodCompleted: Over, kinds.PodStarting: Minor, kinds.PodPending: Partial,
			kinds.PodTerminating: Minor, kinds.PodNotReady: Partial}
		if l, ok := level[r.ClassAt(time.Now())]; ok {
			return r.StatusAt(time.Now()), l
		}
		return r.StatusAt(time.Now()), Bad
	case *kinds.WorkloadRow:
		switch text := fmt.Sprintf("%d/%d", r.Ready, r.Desired); {
		case r.Desired == 0:
			return text, Over
		case r.AtStrength():
			return text, Good
		default:
			return text, Partial
		}
	case *kinds.JobRow:
		return r.Status, map[string]int{"Complete": Over, "Failed": Bad, "Running": Good}[r.Status]
	case *kinds.CronJobRow:
		if r.Suspended {
			return "suspended", Over
		}
	}
	return x.state, map[string]int{"Bound": Good, "Pending": Partial, "Lost": Bad, "Terminating": Minor}[x.state]
}

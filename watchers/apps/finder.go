package apps

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/faults"
)

// Open starts looking for applications in a namespace, or in all if it is empty.
func Open(g *run.Group, h *watchers.Hub, namespace string) *watchers.Findings[*App] {
	f := newFinder(namespace)
	return watchers.Find(g, h, f, f.routers(h, namespace))
}

// routers reads in turn what leads to services from outside, besides ingresses.
func (f *finder) routers(h *watchers.Hub, namespace string) *watchers.Turns {
	t := &watchers.Turns{Hub: h, Namespace: namespace}
	t.Only = func(r cluster.Resource) bool { return watchers.LeadsToServices(r.Group, r.Kind) }
	keep := func(kind string, routes map[types.NamespacedName][]string) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.reached[kind] = routes
	}
	t.Forget = func(kind string) { keep(kind, nil) }
	t.Look = func(ctx context.Context, r cluster.Resource) (bool, error) {
		found := map[types.NamespacedName][]string{}
		err := h.Each(ctx, r.GVR(), namespace, func(o *unstructured.Unstructured) { leadTo(found, watchers.RoutesOf(o)) })
		if err == nil {
			keep(r.FullName(), found)
		}
		return false, err
	}
	return t
}

// leadTo adds the names by which services are reached.
func leadTo(names map[types.NamespacedName][]string, routes []watchers.Route) {
	for _, r := range routes {
		if r.Host != "" && !strings.HasPrefix(r.Host, "*") {
			to := types.NamespacedName{Namespace: r.Namespace, Name: r.Service}
			names[to] = append(names[to], strings.TrimSuffix(r.Host+r.Path, "/"))
		}
	}
}

// tally sums up the pods of a part, so that a change of a pod costs the same however many there are.
type tally struct {
	pods, ready int
	restarts    int64
	nodes       map[string]int   // pods on each
	names       []string         // of the nodes, sorted; nil after a change
	sample      *watchers.PodRow // one of them, for what all have in common
}

// on counts a pod on a node, or one less if n is -1.
func (t *tally) on(node string, n int) {
	if was := t.nodes[node]; was == 0 || was+n == 0 {
		t.names = nil
	}
	if t.nodes[node] += n; t.nodes[node] <= 0 {
		delete(t.nodes, node)
	}
}

// nodeNames returns the sorted names of the nodes. It must not be changed.
func (t *tally) nodeNames() []string {
	if t.names == nil {
		t.names = slices.Sorted(maps.Keys(t.nodes))
	}
	return t.names
}

var podResource, jobResource, cronJobResource = watchers.ResourceOf(watchers.Pods()), watchers.ResourceOf(watchers.Jobs()), watchers.ResourceOf(watchers.CronJobs())

// finder puts the workloads together.
type finder struct {
	judge *faults.Judge
	keys  []watchers.Key

	tallies  map[watchers.ObjectName]*tally
	parts    map[watchers.ObjectName]watchers.Row
	services map[string]map[*watchers.ServiceRow]labels.Selector // by namespace
	routes   map[*watchers.IngressRow]struct{}
	runs     map[watchers.ObjectName]map[*watchers.JobRow]struct{} // of each cron job
	rolled   map[watchers.ObjectName]time.Time                     // when the newest ReplicaSet of a Deployment was created
	zones    map[string]string                                     // of the nodes

	mu      sync.Mutex
	reached map[string]map[types.NamespacedName][]string // what the objects of other kinds lead to
}

func newFinder(namespace string) *finder {
	f := &finder{judge: faults.NewJudge(namespace), reached: map[string]map[types.NamespacedName][]string{}}
	f.keys = f.judge.Keys() // which include the nodes
	for _, gvr := range []schema.GroupVersionResource{watchers.Services(), watchers.Ingresses(), watchers.CronJobs()} {
		f.keys = append(f.keys, watchers.Key{GVR: gvr, Namespace: namespace})
	}
	return f
}

// Keys implements [watchers.Finder].
func (f *finder) Keys() []watchers.Key { return f.keys }

func (f *finder) reset() {
	f.runs = map[watchers.ObjectName]map[*watchers.JobRow]struct{}{}
	f.tallies, f.parts, f.rolled, f.zones = map[watchers.ObjectName]*tally{}, map[watchers.ObjectName]watchers.Row{}, map[watchers.ObjectName]time.Time{}, map[string]string{}
	f.services, f.routes = map[string]map[*watchers.ServiceRow]labels.Selector{}, map[*watchers.IngressRow]struct{}{}
}

// Take implements [watchers.Finder].
func (f *finder) Take(in watchers.Inputs) {
	f.judge.Take(in)
	for i, k := range f.keys {
		full, changes := in.Changes(k)
		if full && i == 0 { // all are, if one is
			f.reset()
		}
		for before, after := range changes {
			f.take(before, -1)
			f.take(after, 1)
		}
	}
}

// Each implements [watchers.Finder].
func (f *finder) Each(in watchers.Inputs, put func(*App)) {
	broken := map[watchers.ObjectName]*faults.Fault{}
	f.judge.Each(in.AsOf(), func(x *faults.Fault) { broken[x.Of.NameOf(x)] = x })
	for _, a := range f.apps(broken) {
		put(a)
	}
}

// take adds a row, or removes it if n is -1.
func (f *finder) take(r watchers.Row, n int) {
	switch r := r.(type) {
	case *watchers.PodRow:
		f.pod(r, n)
	case *watchers.WorkloadRow:
		if r.Kind == "ReplicaSet" && r.Owner.Kind == "Deployment" {
			if n > 0 && r.Created.After(f.rolled[r.Owner]) {
				f.rolled[r.Owner] = r.Created
			}
			return
		}
		f.part(r.ObjectName(), r, n)
	case *watchers.JobRow:
		if of := r.Owner; of.Kind == "CronJob" {
			if f.runs[of] == nil {
				f.runs[of] = map[*watchers.JobRow]struct{}{}
			}
			if n > 0 {
				f.runs[of][r] = struct{}{}
			} else if delete(f.runs[of], r); len(f.runs[of]) == 0 {
				delete(f.runs, of)
			}
		}
		if r.Owner.Kind == "" || !isBuiltin(r.Owner) {
			f.part(jobResource.NameOf(r), r, n)
		}
	case *watchers.CronJobRow:
		f.part(cronJobResource.NameOf(r), r, n)
	case *watchers.ServiceRow:
		if f.services[r.Namespace] == nil {
			f.services[r.Namespace] = map[*watchers.ServiceRow]labels.Selector{}
		}
		if n < 0 {
			delete(f.services[r.Namespace], r)
		} else if sel, err := labels.Parse(r.Selector); err == nil && r.Selector != "" {
			f.services[r.Namespace][r] = sel
		}
	case *watchers.IngressRow:
		if n < 0 {
			delete(f.routes, r)
		} else {
			f.routes[r] = struct{}{}
		}
	case *watchers.NodeRow:
		if n > 0 {
			f.zones[r.Name] = r.Zone
		} else {
			delete(f.zones, r.Name)
		}
	}
}

func (f *finder) part(id watchers.ObjectName, r watchers.Row, n int) {
	if n > 0 {
		f.parts[id] = r
	} else if f.parts[id] == r {
		delete(f.parts, id)
	}
}

// partOf returns the part to which a pod counts. One that a custom resource owns is a part of its own, because that is not watched.
func partOf(p *watchers.PodRow) watchers.ObjectName {
	if of := p.BelongsTo(); isBuiltin(of) {
		return of
	}
	return podResource.NameOf(p)
}

func (f *finder) pod(p *watchers.PodRow, n int) {
	id := partOf(p)
	if id == podResource.NameOf(p) {
		f.part(id, p, n)
	}
	if p.Phase == "Succeeded" || p.Phase == "Failed" || p.Class == watchers.PodTerminating {
		return
	}
	t := f.tallies[id]
	if t == nil {
		t = &tally{nodes: map[string]int{}}
		f.tallies[id] = t
	}
	t.pods += n
	if p.Class == watchers.PodRunning {
		t.ready += n
	}
	t.restarts += int64(n) * int64(p.Restarts)
	if p.Node != "" {
		t.on(p.Node, n)
	}
	switch {
	case t.pods <= 0:
		delete(f.tallies, id)
	case n > 0 && (t.sample == nil || !p.Created.Before(t.sample.Created)): // the newest has the labels of the present template
		t.sample = p
	}
}

// count adds the pods of a part, if it has any.
func (f *finder) count(a *App, t *tally, outside map[types.NamespacedName][]string) {
	if t == nil {
		return
	}
	a.Ready, a.Restarts = a.Ready+t.ready, a.Restarts+t.restarts
	if a.Nodes == nil {
		a.Nodes = t.nodeNames()
	} else if len(t.nodes) > 0 {
		a.Nodes = union(a.Nodes, t.nodeNames())
	}
	a.Hosts = append(a.Hosts, f.hosts(t, outside)...)
}

// isLatest reports whether no later run of a cron job has succeeded.
func (f *finder) isLatest(of watchers.ObjectName, job *watchers.JobRow) bool {
	for j := range f.runs[of] {
		if j.Status == "Complete" && j.Created.After(job.Created) {
			return false
		}
	}
	return true
}

// worse returns the worse of two faults, either of which may be nil, and the first by name if they are equally bad.
func worse(a, b *faults.Fault) *faults.Fault {
	if a == nil || b != nil && (b.Level > a.Level || b.Level == a.Level && b.Name < a.Name) {
		return b
	}
	return a
}

// outside returns the names by which services are reached from outside the cluster.
func (f *finder) outside() map[types.NamespacedName][]string {
	names := map[types.NamespacedName][]string{}
	for in := range f.routes {
		leadTo(names, in.ToServices)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, kind := range f.reached {
		for to, more := range kind {
			names[to] = append(names[to], more...)
		}
	}
	return names
}

// apps puts the parts together.
func (f *finder) apps(broken map[watchers.ObjectName]*faults.Fault) map[string]*App {
	all, outside := map[string]*App{}, f.outside()
	for id, r := range f.parts {
		m, owner := watchers.MetaOf(r), watchers.ObjectName{}
		desired, images, changed := 0, watchers.Names(""), m.Created
		switch r := r.(type) {
		case *watchers.WorkloadRow:
			owner, desired, images = r.Owner, int(r.Desired), r.Images
			for _, at := range []time.Time{f.rolled[id], r.Progressed} { // a rollback creates no ReplicaSet
				if at.After(changed) {
					changed = at
				}
			}
		case *watchers.JobRow:
			if owner = r.Owner; !r.Finished.IsZero() && broken[id] == nil {
				continue // it has nothing more to do
			}
			desired = int(r.Active)
		case *watchers.CronJobRow:
			images = r.Images
		case *watchers.PodRow:
			if owner, desired = r.Owner, 1; r.Phase == "Succeeded" {
				continue
			}
		}
		name, by := nameOf(m, id.Kind, owner)
		if p, ok := r.(*watchers.PodRow); ok && owner.Kind == "Node" { // the kubelet adds the node to the names of static pods
			name, by = strings.TrimSuffix(p.Name, "-"+p.Node), "static pods"
		}
		a := all[id.Namespace+"/"+name]
		if a == nil {
			a = &App{Namespace: id.Namespace, Name: name, By: by}
			all[a.ID()] = a
		}
		a.By = max(a.By, by) // parts may name it for different reasons: always show the same one
		a.Parts = append(a.Parts, id)
		a.Desired += desired
		for _, image := range images.Split() {
			a.Versions = append(a.Versions, tag(image))
		}
		if changed.After(a.Changed) {
			a.Changed = changed
		}
		f.count(a, f.tallies[id], outside)
		fault := broken[id]
		for job := range f.runs[id] {
			a.Desired += int(job.Active)
			run := jobResource.NameOf(job)
			f.count(a, f.tallies[run], outside)
			if f.isLatest(id, job) {
				fault = worse(fault, broken[run])
			}
		}
		if fault != nil {
			a.Broken++
			a.Fault = worse(a.Fault, fault)
		}
	}
	for _, a := range all {
		slices.SortFunc(a.Parts, func(x, y watchers.ObjectName) int {
			return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Name, y.Name))
		})
		for _, n := range a.Nodes {
			if z := f.zones[n]; z != "" && !slices.Contains(a.Zones, z) { // there are few
				a.Zones = append(a.Zones, z)
			}
		}
		slices.Sort(a.Zones)
		slices.Sort(a.Versions)
		a.Versions = slices.Compact(a.Versions)
		slices.SortFunc(a.Hosts, func(x, y string) int {
			return cmp.Or(cmp.Compare(inside(x), inside(y)), cmp.Compare(x, y))
		})
		a.Hosts = slices.Compact(a.Hosts)
	}
	return all
}

// union returns what is in either of two sorted lists, sorted, in a new list.
func union(a, b []string) []string {
	both := append(slices.Clone(a), b...)
	slices.Sort(both)
	return slices.Compact(both)
}

func inside(host string) int {
	if strings.HasSuffix(host, ".svc") {
		return 1
	}
	return 0
}

// hosts returns the names that lead to a pod: those of its services in the cluster, of their load balancers, and of the ingresses and other
// routes before them.
func (f *finder) hosts(t *tally, outside map[types.NamespacedName][]string) (names []string) {
	p := t.sample
	for s, sel := range f.services[p.Namespace] {
		if !sel.Matches(p.Labels) {
			continue
		}
		if s.ClusterIP != "None" || t.ready > 0 { // the name of a headless service leads to its ready pods, if there are any
			names = append(names, s.Name+"."+s.Namespace+".svc")
		}
		if s.Type == "LoadBalancer" && s.External != "<pending>" {
			names = append(names, strings.Split(s.External, ",")...)
		}
		names = append(names, outside[types.NamespacedName{Namespace: s.Namespace, Name: s.Name}]...)
	}
	return names
}

// tag returns the version of an image: its tag, or the beginning of its digest.
func tag(image string) string {
	name := image[strings.LastIndex(image, "/")+1:]
	if name, digest, ok := strings.Cut(name, "@sha256:"); ok && !strings.Contains(name, ":") {
		return digest[:min(len(digest), 12)]
	}
	name, _, _ = strings.Cut(name, "@")
	if _, v, ok := strings.Cut(name, ":"); ok {
		return v
	}
	return "latest"
}

// Same implements [watchers.Finding].
func (a *App) Same(b *App) bool {
	return a.By == b.By && slices.Equal(a.Parts, b.Parts) && a.Ready == b.Ready && a.Desired == b.Desired && slices.Equal(a.Nodes, b.Nodes) && slices.Equal(a.Zones, b.Zones) &&
		slices.Equal(a.Versions, b.Versions) && a.Restarts == b.Restarts && a.Changed.Equal(b.Changed) && slices.Equal(a.Hosts, b.Hosts) && a.Broken == b.Broken &&
		(a.Fault == nil) == (b.Fault == nil) && (a.Fault == nil || a.Fault.Same(b.Fault))
}

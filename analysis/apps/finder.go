package apps

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Open starts looking for applications in a namespace, or in all if it is empty.
func Open(g *run.Group, service *diagnosis.Service, namespace string) *scan.Asked {
	f := newFinder(service, namespace)
	return scan.Ask(g, service.Hub(), nil, scan.QuestionOf(f, f.verdicts))
}

func leadsToServices(r cluster.Resource) bool { return refs.LeadsToServices(r.Group, r.Kind) }

// tally sums up the pods of a part, ReplicaSet or Job, so that a change of a pod costs the same however many there are.
type tally struct {
	pods, ready int
	unplaced    int // pods without a node
	restarts    int64
	nodes       []string            // on which they run, sorted
	counts      []int32             // how many are on each of them
	lent        bool                // an App has nodes, so it must be copied before it is changed
	zones       []string            // of these nodes, sorted; see zonesOf
	zonesAsOf   int                 // the finder's zoneChanges when zones was made; 0 after a change
	images      map[kinds.Names]int // how many ready pods run them
	sample      *kinds.PodRow       // one of them, for what all have in common
}

// on counts a pod on a node, or one less if n is -1.
func (t *tally) on(node string, n int) {
	i, found := slices.BinarySearch(t.nodes, node)
	if found && t.counts[i]+int32(n) > 0 {
		t.counts[i] += int32(n)
		return
	}
	if t.zonesAsOf = 0; t.lent {
		t.nodes, t.lent = append(make([]string, 0, len(t.nodes)+1), t.nodes...), false
	}
	if found {
		t.nodes, t.counts = slices.Delete(t.nodes, i, i+1), slices.Delete(t.counts, i, i+1)
	} else if n > 0 {
		t.nodes, t.counts = slices.Insert(t.nodes, i, node), slices.Insert(t.counts, i, 1)
	}
}

// nodeNames returns the sorted names of the nodes. It must not be changed.
func (t *tally) nodeNames() []string {
	t.lent = true
	return t.nodes
}

// zonesOf returns the sorted zones of the nodes of a part. They must not be changed.
func (f *finder) zonesOf(t *tally) []string {
	if t.zonesAsOf != f.zoneChanges {
		t.zones, t.zonesAsOf = nil, f.zoneChanges
		for _, node := range t.nodes {
			if z := f.zones[node]; z != "" && !slices.Contains(t.zones, z) { // there are few
				t.zones = append(t.zones, z)
			}
		}
		slices.Sort(t.zones)
	}
	return t.zones
}

var podResource, jobResource, cronJobResource = kinds.ResourceOf(kinds.Pods()), kinds.ResourceOf(kinds.Jobs()), kinds.ResourceOf(kinds.CronJobs())

// finder puts the workloads together.
type finder struct {
	namespace string
	verdicts  *diagnosis.Subscription
	keys      []watchers.Key

	podGap coverage.Gap // where there is one, only the workloads tell how many are ready
	// uncollected are the kinds of workloads that a dump lacks. Their pods are parts of their own.
	uncollected map[string]coverage.Gap

	tallies     map[kinds.ObjectName]*tally
	sets        map[kinds.ObjectName]*kinds.WorkloadRow // the ReplicaSets
	parts       map[kinds.ObjectName]feed.Row
	runs        kinds.Groups[*kinds.JobRow]    // of each cron job
	rolled      map[kinds.ObjectName]time.Time // when the newest ReplicaSet of a Deployment was created
	zones       map[string]string              // of the nodes
	zoneChanges int                            // counts from 1
}

func newFinder(service *diagnosis.Service, namespace string) *finder {
	demand := diagnosis.Demand{Namespace: namespace, Workloads: true, Affecting: true, Kinds: leadsToServices}

	f := &finder{namespace: namespace, verdicts: service.Subscribe(demand)}
	f.keys = f.verdicts.Keys() // which include the nodes
	for _, gvr := range []schema.GroupVersionResource{kinds.Services(), kinds.Ingresses(), kinds.CronJobs()} {
		f.keys = append(f.keys, watchers.Key{GVR: gvr, Namespace: namespace})
	}
	return f
}

// Keys implements [scan.Analyzer].
func (f *finder) Keys() []watchers.Key { return f.keys }

func (f *finder) reset() {
	f.zoneChanges = 1
	f.sets = map[kinds.ObjectName]*kinds.WorkloadRow{}
	f.runs = kinds.Groups[*kinds.JobRow]{}
	f.tallies, f.parts, f.rolled, f.zones = map[kinds.ObjectName]*tally{}, map[kinds.ObjectName]feed.Row{}, map[kinds.ObjectName]time.Time{}, map[string]string{}
}

// Take implements [scan.Analyzer].
func (f *finder) Take(in watchers.Inputs) {
	for i, k := range f.keys {
		full, changes := in.Changes(k)
		if full && i == 0 { // all are, if one is
			f.reset()
		}
		for before, after := range changes {
			if a, ok := before.(*kinds.NodeRow); ok {
				if b, ok := after.(*kinds.NodeRow); ok && a.Zone == b.Zone {
					continue // nothing else of a node matters here
				}
			}
			f.take(before, -1)
			f.take(after, 1)
		}
	}

	f.noteUncollected(in)
}

// noteUncollected assigns the pods again once it is known which workloads a dump lacks.
func (f *finder) noteUncollected(in watchers.Inputs) {
	uncollected := map[string]coverage.Gap{}
	for _, key := range f.keys {
		if state := in.State(key); state.Lacks == coverage.NotCollected {
			uncollected[kinds.ResourceOf(key.GVR).Kind] = state.Gap("")
		}
	}

	if maps.Equal(uncollected, f.uncollected) {
		return
	}

	f.uncollected = uncollected
	f.reset()
	for _, pods := range []bool{false, true} { // after their owners
		for _, key := range f.keys {
			if (key.GVR == kinds.Pods()) == pods {
				f.takeAll(in.Rows(key))
			}
		}
	}
}

func (f *finder) takeAll(rows []feed.Row) {
	for _, row := range rows {
		f.take(row, 1)
	}
}

// Each implements [scan.Analyzer].
func (f *finder) Each(in watchers.Inputs, put func(*App)) {
	checked := f.verdicts.HasCommonKinds() // before the faults, so that it never runs ahead of them
	pods := in.State(watchers.Key{GVR: kinds.Pods(), Namespace: f.namespace})
	f.podGap = pods.Gap("pods")
	if pods.Partial && pods.Lacks != coverage.NotCollected { // RBAC hides the workloads of other namespaces too
		f.podGap = coverage.Gap{}
	}
	g := refs.NewGraph()
	f.verdicts.AddRouters(g)
	for _, k := range f.keys {
		if k.GVR == kinds.Services() || k.GVR == kinds.Ingresses() {
			g.AddRows(kinds.ResourceOf(k.GVR), in.Rows(k)...)
		}
	}
	broken := map[kinds.ObjectName]*diagnosis.Fault{}
	for _, x := range f.verdicts.Faults() {
		for _, id := range append([]kinds.ObjectName{x.Of.NameOf(x)}, x.Affects...) {
			broken[id] = worse(broken[id], x)
		}
	}
	for _, a := range f.apps(g, broken) {
		if a.Verdict = f.verdict(a); a.Verdict.Health == finding.Fine && !checked {
			a.Verdict = finding.Is(finding.Unknown, watchers.Checking)
		}
		put(a)
	}
}

// verdict returns the verdict on an application. It rests only if all of its parts do.
func (f *finder) verdict(a *App) (v finding.Verdict) {
	if a.Fault != nil {
		return a.Fault.Verdict
	}
	order := []finding.Health{finding.Resting, finding.Fine, finding.Progressing, finding.Unknown}
	for i, id := range a.Parts {
		own := f.verdicts.Verdict(kinds.Resource{GVR: schema.GroupVersionResource{Group: id.Group}, Kind: id.Kind}, f.parts[id])
		if pod, ok := f.parts[id].(*kinds.PodRow); ok {
			own = f.verdicts.ForOwner(own, partOf(pod))
		}
		if i == 0 || slices.Index(order, own.Health) > slices.Index(order, v.Health) {
			v = own
		}
	}
	return f.verdicts.Confirm(v, a.Namespace)
}

// take adds a row, or removes it if n is -1.
func (f *finder) take(r feed.Row, n int) {
	switch r := r.(type) {
	case *kinds.PodRow:
		f.pod(r, n)
	case *kinds.WorkloadRow:
		if id := r.ObjectName(); r.Kind == "ReplicaSet" && n > 0 {
			f.sets[id] = r
		} else if f.sets[id] == r {
			delete(f.sets, id)
		}

		if r.Kind == "ReplicaSet" && r.Owner.Kind == "Deployment" && isBuiltin(r.Owner) {
			if n > 0 && r.Created.After(f.rolled[r.Owner]) {
				f.rolled[r.Owner] = r.Created
			}
			return
		}
		f.part(r.ObjectName(), r, n)
	case *kinds.JobRow:
		if of := r.Owner; of.Kind == "CronJob" {
			f.runs.Change(of, r, n)
		}
		if r.Owner.Kind == "" || !isBuiltin(r.Owner) {
			f.part(jobResource.NameOf(r), r, n)
		}
	case *kinds.CronJobRow:
		f.part(cronJobResource.NameOf(r), r, n)
	case *kinds.NodeRow:
		if f.zoneChanges++; n > 0 {
			f.zones[r.Name] = r.Zone
		} else {
			delete(f.zones, r.Name)
		}
	}
}

func (f *finder) part(id kinds.ObjectName, r feed.Row, n int) {
	if n > 0 {
		f.parts[id] = r
	} else if f.parts[id] == r {
		delete(f.parts, id)
	}
}

// partOf returns the part to which a pod counts. One that a custom resource owns is a part of its own, because that is not watched.
func partOf(p *kinds.PodRow) kinds.ObjectName {
	if of := p.BelongsTo(); isBuiltin(of) {
		return of
	}
	return podResource.NameOf(p)
}

func (f *finder) pod(p *kinds.PodRow, n int) {
	id := partOf(p)
	if f.uncollected[id.Kind].In(p.Namespace).Level == coverage.NotCollected && f.parts[id] == nil {
		id = podResource.NameOf(p)
	}
	if id == podResource.NameOf(p) {
		f.part(id, p, n)
	}
	if p.Ended() || p.Class == kinds.PodTerminating {
		return
	}
	if id.Kind == "Deployment" { // only a guess; see talliesByPart
		id = p.Owner
	}

	t := f.tallies[id]
	if t == nil {
		t = &tally{images: map[kinds.Names]int{}}
		f.tallies[id] = t
	}
	t.pods += n
	if p.Class == kinds.PodRunning {
		t.ready += n
		if t.images[p.Images] += n; t.images[p.Images] <= 0 {
			delete(t.images, p.Images)
		}
	}
	t.restarts += int64(n) * int64(p.Restarts)
	if p.Node != "" {
		t.on(p.Node, n)
	} else {
		t.unplaced += n
	}
	switch {
	case t.pods <= 0:
		delete(f.tallies, id)
	case n > 0 && (t.sample == nil || !p.Created.Before(t.sample.Created)): // the newest has the labels of the present template
		t.sample = p
	}
}

// talliesByPart assigns each ReplicaSet's pods to its owner. If the ReplicaSet is unknown, its generated name decides.
func (f *finder) talliesByPart() map[kinds.ObjectName][]*tally {
	byPart := make(map[kinds.ObjectName][]*tally, len(f.tallies))
	for id, t := range f.tallies {
		if id.Kind == podResource.Kind {
			byPart[id] = []*tally{t}
			continue
		}

		if set := f.sets[id]; set == nil {
			id = partOf(t.sample)
		} else if f.parts[id] == nil {
			id = set.Owner
		}
		byPart[id] = append(byPart[id], t)
	}
	return byPart
}

// count adds the pods of a part, if it has any.
func (f *finder) count(a *App, t *tally, g *refs.Graph) {
	if t == nil {
		return
	}
	a.Ready, a.Unplaced, a.Restarts = a.Ready+t.ready, a.Unplaced+t.unplaced, a.Restarts+t.restarts
	if a.Nodes == nil {
		a.Nodes, a.Zones = t.nodeNames(), f.zonesOf(t)
	} else if len(t.nodes) > 0 {
		a.Nodes, a.Zones = union(a.Nodes, t.nodeNames()), union(a.Zones, f.zonesOf(t))
	}
	a.Hosts = append(a.Hosts, hosts(t, g)...)
}

// worse returns the worse of two faults, either of which may be nil, and the first by name and kind if they are equally bad.
func worse(a, b *diagnosis.Fault) *diagnosis.Fault {
	if a == nil || b != nil && compareFaults(b, a) < 0 {
		return b
	}
	return a
}

func compareFaults(a, b *diagnosis.Fault) int {
	return cmp.Or(
		cmp.Compare(b.Severity, a.Severity),
		cmp.Compare(a.Name, b.Name),
		cmp.Compare(a.Of.Kind, b.Of.Kind),
		cmp.Compare(a.Of.GVR.Group, b.Of.GVR.Group),
		cmp.Compare(a.Namespace, b.Namespace),
	)
}

package apps

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/analysis/refs"
	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

// apps puts the parts together.
func (f *finder) apps(g *refs.Graph, broken map[kinds.ObjectName]*diagnosis.Fault) map[string]*App {
	all := map[string]*App{}
	tallies := f.talliesByPart()
	for id, r := range f.parts {
		m, owner := kinds.MetaOf(r), kinds.OwnerOf(r)
		desired, ready, changed := 0, 0, m.Created
		switch r := r.(type) {
		case *kinds.WorkloadRow:
			desired, ready = int(r.Desired), int(r.Ready)
			changed = later(changed, later(f.rolled[id], r.Progressed)) // a rollback creates no ReplicaSet
		case *kinds.JobRow:
			if !r.Finished.IsZero() && broken[id] == nil {
				continue // it has nothing more to do
			}
			desired = int(r.Active)
		case *kinds.PodRow:
			if desired = 1; r.Ended() && broken[id] == nil {
				continue
			}
		}
		name, by := nameOf(m, id.Kind, owner)
		if p, ok := r.(*kinds.PodRow); ok && owner.Kind == "Node" { // the kubelet adds the node to the names of static pods
			name, by = strings.TrimSuffix(p.Name, "-"+p.Node), "static pods"
		} else if ok && name == p.Name { // its workload, if it has one, was not collected
			name, by = partOf(p).Name, partOf(p).Kind+"/"+partOf(p).Name
		}
		a := all[id.Namespace+"/"+name]
		if a == nil {
			a = &App{Namespace: id.Namespace, Name: name, By: by}
			all[a.ID()] = a
		}
		a.By = max(a.By, by) // parts may name it for different reasons: always show the same one
		a.Parts, a.Desired, a.Changed = append(a.Parts, id), a.Desired+desired, later(a.Changed, changed)
		for _, t := range tallies[id] {
			f.count(a, t, g)
			if owner := t.sample.Owner; f.sets[owner] != nil {
				a.owned = append(a.owned, owner)
			}
		}
		if f.podGap.In(id.Namespace).Level > coverage.NotServed && len(tallies[id]) == 0 {
			a.Ready += ready
		}
		fault := broken[id]
		for job := range f.runs[id] {
			a.Desired += int(job.Active)
			run := jobResource.NameOf(job)
			a.owned = append(a.owned, run)
			f.count(a, f.tallies[run], g)
			fault = worse(fault, broken[run])
		}
		if fault != nil {
			a.Broken++
			a.Fault = worse(a.Fault, fault)
		}
	}
	for _, a := range all {
		f.complete(a, tallies)
	}
	return all
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// complete adds what depends on all parts of an application, and sorts its lists.
func (f *finder) complete(a *App, tallies map[kinds.ObjectName][]*tally) {
	size := func(id kinds.ObjectName) int32 {
		if w, ok := f.parts[id].(*kinds.WorkloadRow); ok {
			return 1 + w.Desired
		}
		return 0
	}
	slices.SortFunc(a.Parts, func(x, y kinds.ObjectName) int {
		return cmp.Or(cmp.Compare(size(y), size(x)), cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Name, y.Name))
	})
	main := a.Parts[0]
	if a.Fault != nil && slices.Contains(a.Parts, a.Fault.Of.NameOf(a.Fault)) {
		main = a.Fault.Of.NameOf(a.Fault)
	}
	a.Main, a.MainKind = f.parts[main], main.Kind
	add := func(to *[]string, image string) {
		if v := tag(image); !slices.Contains(a.Versions, v) && !slices.Contains(*to, v) {
			*to = append(*to, v)
		}
	}
	for i, id := range a.Parts {
		var images kinds.Names
		switch r := f.parts[id].(type) {
		case *kinds.WorkloadRow:
			if r.Kind != "ReplicaSet" || r.Desired > 0 || i == 0 { // other controllers keep old revisions, too
				images = r.Images
			}
		case *kinds.CronJobRow:
			images = r.Images
		}
		for _, image := range images.Split() {
			add(&a.Versions, image)
		}
	}
	for _, id := range a.Parts {
		// Webhooks add images to pods and rewrite them, so these only count while some pods are old.
		w, ok := f.parts[id].(*kinds.WorkloadRow)
		if updating := ok && (w.Updated < w.Desired || w.Old > 0 || w.Observed < w.Generation); !updating {
			continue
		}

		for _, t := range tallies[id] {
			for running := range t.images {
				for _, image := range running.Split() {
					if slices.ContainsFunc(w.Images.Split(), func(wanted string) bool { return repository(wanted) == repository(image) }) {
						add(&a.Previous, image)
					}
				}
			}
		}
	}
	slices.Sort(a.Previous)
	slices.SortFunc(a.Hosts, func(x, y string) int { return cmp.Or(cmp.Compare(inside(x), inside(y)), cmp.Compare(x, y)) })
	a.Hosts = slices.Compact(a.Hosts)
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
func hosts(t *tally, g *refs.Graph) (names []string) {
	for _, s := range g.Selecting(t.sample.Namespace, t.sample.Labels) {
		if s.ClusterIP != "None" || t.ready > 0 { // the name of a headless service leads to its ready pods, if there are any
			names = append(names, s.Name+"."+s.Namespace+".svc")
		}
		if s.Type == "LoadBalancer" && s.External != "<pending>" {
			names = append(names, strings.Split(s.External, ",")...)
		}
		for _, r := range g.Inbound[refs.Service(s.Namespace, s.Name)] {
			if r.Host != "" && !strings.HasPrefix(r.Host, "*") {
				names = append(names, strings.TrimSuffix(r.Host+r.Path, "/"))
			}
		}
	}
	return names
}

// repository returns the name of an image, without its registry and version.
func repository(image string) string {
	name, _, _ := strings.Cut(image[strings.LastIndex(image, "/")+1:], "@")
	name, _, _ = strings.Cut(name, ":")
	return name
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

// Same implements [scan.Finding].
func (a *App) Same(b *App) bool {
	return a.By == b.By && slices.Equal(a.Parts, b.Parts) && a.Ready == b.Ready && a.Desired == b.Desired && slices.Equal(a.Nodes, b.Nodes) && slices.Equal(a.Zones, b.Zones) &&
		slices.Equal(a.Versions, b.Versions) && a.Restarts == b.Restarts && a.Changed.Equal(b.Changed) && slices.Equal(a.Hosts, b.Hosts) && a.Broken == b.Broken &&
		a.Main == b.Main && slices.Equal(a.Previous, b.Previous) && a.Unplaced == b.Unplaced && a.Verdict.Equal(b.Verdict) &&
		(a.Fault == nil) == (b.Fault == nil) && (a.Fault == nil || a.Fault.Same(b.Fault))
}

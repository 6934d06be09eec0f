// Package operators says for each group of custom resources which controller serves it, whether that works, and how its objects are doing.
package operators

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/controllers"
	"fathom/analysis/diagnosis"
	"fathom/analysis/status"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Counts is how the objects of a kind or a group are doing.
type Counts struct {
	Objects, Failing int
	Behind           int // their controller has not seen their latest spec
}

// census is what is kept of a kind.
type census struct {
	Counts
	writer  string // see [controllers.Census]
	partial bool   // only some namespaces may be read
	gap     string // why there may be more objects
}

func count(ctx context.Context, reader watchers.Reader, r cluster.Resource) (c census, err error) {
	var all controllers.Census
	add := func(o *unstructured.Unstructured) {
		all.Add(o)
		if isBehind(o) && status.Read(o, r.GVR().GroupResource()).Health != finding.Resting { // a suspended object is not reconciled
			c.Behind++
		}
	}

	query := watchers.Query{GVR: r.GVR(), EachNamespace: r.Namespaced}
	read := reader.List(watchers.Unasked(ctx), query, watchers.AsObjects(add))

	c.Objects = all.Objects
	c.writer = all.Writer
	c.partial = coverage.IsWithheld(read.Err) && c.Objects > 0
	if read.Err != nil {
		c.gap = scan.GapSentence(watchers.GapOf(read.Resource, read.Err))
	}

	return c, read.Err
}

// isBehind goes by the newest generation that the status or any condition names. Without one, it is not known.
func isBehind(o *unstructured.Unstructured) bool {
	seen, _, _ := unstructured.NestedInt64(o.Object, "status", "observedGeneration")
	for _, c := range watchers.ObjectsAt(o.Object, "status", "conditions") {
		own, _, _ := unstructured.NestedInt64(c, "observedGeneration")
		seen = max(seen, own)
	}
	return seen != 0 && seen < o.GetGeneration() // Flux begins with -1
}

// Row is a group of custom resources, or one of them. Its texts are untrusted.
type Row struct {
	scan.Line // its object is the controller
	finding.Verdict
	Counts
	Name     string // of the group, or the full name of the resource
	Known    bool   // all objects were counted
	Pods     string // of the controller: "1/2"
	Lease    string
	Evidence string // from what the controller was inferred

	gap string // why there may be more objects
}

// GetName implements feed.Row.
func (r *Row) GetName() string { return r.Name }

// HasCustom reports whether a cluster seems to have custom resources.
func HasCustom(known *cluster.Resources) bool {
	return slices.ContainsFunc(known.List, func(r cluster.Resource) bool {
		return strings.Contains(r.Group, ".") && !strings.HasSuffix(r.Group, ".k8s.io") || strings.HasPrefix(r.Group, "gateway.") || strings.HasPrefix(r.Group, "snapshot.")
	})
}

// Of asks for all groups or, if one is named, for its resources. The rows are each a *Row.
func Of(service *diagnosis.Service, group string) scan.Question {
	h := service.Hub()
	verdicts := service.Subscribe(diagnosis.Demand{Optional: true, Kinds: func(r cluster.Resource) bool {
		return !scan.IsBuiltIn(r.Group) && cmp.Or(group, r.Group) == r.Group
	}})

	counted := &scan.Readings[census]{Every: 20 * time.Second, AtOnce: max(2, h.ListsAtOnce()), Timeout: time.Minute}
	var known *cluster.Resources
	definitionsSeen, finder := 0, &controllers.Finder{}
	return scan.Question{Verdicts: verdicts, Watches: append([]scan.Watch{{Resource: controllers.Definitions}}, controllers.Watches...), Answer: func(ctx context.Context, l scan.Lists) (a scan.Answer) {
		defined := map[string]bool{}
		for _, d := range scan.Rows[feed.Row](l, controllers.Definitions) {
			defined[d.GetName()] = true
		}
		custom := map[string]cluster.Resource{}
		if known == nil || len(defined) != definitionsSeen || l.Afresh { // the last discovery may be minutes old
			if now, err := h.Resources(ctx); err == nil {
				known, definitionsSeen = now, len(defined)
			}
		}
		for _, r := range cmp.Or(known, l.Known).List {
			guessed := l.Unread(controllers.Definitions) && HasCustom(&cluster.Resources{List: []cluster.Resource{r}})
			if (defined[r.FullName()] || guessed) && cmp.Or(group, r.Group) == r.Group {
				custom[r.FullName()] = r
			}
		}
		if len(custom) == 0 && group != "" {
			if l.Unread(controllers.Definitions) {
				return scan.Answer{Err: fmt.Errorf("group %s was not found: %s", group, l.Gap(controllers.Definitions))}
			}
			return scan.Answer{Err: fmt.Errorf("no CRDs in API group %s; use :operators to list all groups", group)}
		}
		names := slices.Sorted(maps.Keys(custom))
		counted.Read = func(ctx context.Context, name string) (census, error) {
			ctx, reads := h.Record(ctx, func() {}) // the diagnosis has these objects
			defer reads.Close()

			return count(ctx, h, custom[name])
		}
		left, oldest := counted.Turn(ctx, l, names)
		if time.Since(oldest) > time.Minute {
			a.ReadAt = oldest
		}
		view := finder.Look(ctx, l)
		defer view.Close()
		down, byName := 0, map[string]*Row{}
		for _, name := range names {
			r := judge(custom[name], counted.Of(name), verdicts.FaultsIn(custom[name].GVR().GroupResource()), view, l)
			if r.Lease == controllers.Checking {
				a.Doing = "checking leases"
			}
			if group == "" {
				r.Name, r.Key = custom[name].Group, custom[name].Group
			}
			byName[r.Name] = joined(byName[r.Name], r)
		}
		rows := slices.Collect(maps.Values(byName))
		for _, r := range rows {
			if r.gap != "" && !r.Health.IsFault() {
				r.Verdict = finding.Is(finding.Unknown, "unknown")
				r.Why = r.gap
			}
			if r.Health == finding.Down {
				down++
			}
		}
		rank := map[finding.Health]int{finding.Down: -2, finding.Degraded: -1}
		slices.SortFunc(rows, func(a, b *Row) int { return cmp.Or(rank[a.Health]-rank[b.Health], cmp.Compare(a.Name, b.Name)) })
		for i, r := range rows {
			r.Place = i
		}
		a.Rows = feed.AsRows(rows)
		a.Caveat = coverage.Caveat{Mark: "~ inferred", Text: "Controllers are inferred (~): Kubernetes does not record which one reconciles a CRD."}
		if slices.ContainsFunc(names, func(name string) bool { return counted.Of(name) != nil && counted.Of(name).Value.partial }) {
			a.Note += " Some namespaces could not be read, so the counts are partial."
		}
		if left > 0 {
			a.Doing = fmt.Sprintf("%d/%d kinds", len(names)-left, len(names))
		}
		if controllers.Incomplete(l) {
			a.Note += " Some roles or workloads could not be read, so controllers may be missing."
		}
		if down > 0 && group == "" {
			a.Says, a.Health = "No working controller for "+figure.Plural(down, "API group")+".", finding.Down
		}
		return a
	}}
}

// joined returns the row of two resources of a group, which may have several controllers. The more telling one speaks for it.
func joined(a, b *Row) *Row {
	if a == nil {
		return b
	}
	order := []finding.Health{finding.Resting, finding.Unknown, finding.Fine, finding.Progressing, finding.Degraded, finding.Down}
	if cmp.Or(slices.Index(order, a.Health)-slices.Index(order, b.Health), a.Objects-b.Objects, len(a.Evidence)-len(b.Evidence)) < 0 {
		a, b = b, a
	}
	a.Counts, a.Known = Counts{a.Objects + b.Objects, a.Failing + b.Failing, a.Behind + b.Behind}, a.Known && b.Known
	a.gap = cmp.Or(a.gap, b.gap)
	return a
}

// controllerGap says which of the lists about controllers could not be read, or returns "".
func controllerGap(l scan.Lists) string {
	var resources []string
	for _, watch := range controllers.Watches {
		resources = append(resources, watch.Resource)
	}

	return l.WhyUnread(resources...)
}

func judge(res cluster.Resource, read *scan.Reading[census], failing map[kinds.ObjectName]finding.Verdict, view controllers.View, l scan.Lists) *Row {
	var c census
	r := &Row{Line: scan.Line{Key: res.FullName()}, Name: res.FullName()}

	if read != nil {
		c = read.Value
		r.Counts = c.Counts
		r.Known = read.Err == nil || c.partial
		r.gap = c.gap
	}

	r.Failing = len(failing)
	r.Objects = max(r.Objects, r.Failing) // the census may be older

	by := view.Of(res, c.writer)
	if by != nil {
		r.Object, r.Evidence, r.Pods, r.Lease = by.Object, by.Evidence, fmt.Sprintf("%d/%d", by.Ready, by.Desired), by.Lease
	}
	fault := func(severity finding.Severity, cause, why string) {
		r.Verdict = finding.Faulty(finding.Finding{Severity: severity, Cause: cause, Why: why})
	}

	// An unread workload may have replaced this one, and one that is scaled to 0 is only missed if there are objects.
	needed := by != nil && !controllers.Incomplete(l) && (by.Desired > 0 || r.Objects > 0)

	switch gap := controllerGap(l); {
	case r.Known && !c.partial && r.Objects == 0 && (by == nil || by.Desired == 0):
		r.Verdict = finding.Is(finding.Resting, "unused")
	case needed && by.Down() != "":
		fault(finding.Critical, "down", by.Down()+", so these objects are not being reconciled.")
	case r.Failing > 0:
		first := slices.MinFunc(slices.Collect(maps.Keys(failing)), func(a, b kinds.ObjectName) int {
			return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
		})
		fault(finding.Warning, "failing", first.Name+": "+failing[first].Why)
	case !r.Known, gap != "":
		r.Cause, r.Why = "unknown", gap
	case r.Lease == controllers.Checking, r.Lease == controllers.Overdue:
		r.Cause, r.Why = "checking", "No Lease renewal has been observed yet."
	case r.Behind > 0:
		r.Verdict = finding.Is(finding.Progressing, "behind")
	case by != nil && by.IsSiblingOf(c.writer):
		r.Cause, r.Why = "unknown", "Status was last written by "+c.writer+", but no workload with that name was found."
	case by != nil:
		r.Verdict = finding.Is(finding.Fine, "works")
	default:
		r.Cause, r.Why = "unknown", "No controller was found; it may run outside the cluster."
	}
	return r
}

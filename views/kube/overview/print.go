package overview

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// line is a row of print. Those of the control plane and of etcd are on the screen, too.
type line struct {
	level           theme.Style
	name            string
	status          string // the state as text
	detail          string
	namespace, kind string
	value, total    *int64
	unit            string
	at              time.Time
	stale           string // the age of the data, if it is stale

	// For the screen.
	id           string
	ref          *pane.Ref
	label        string // replaces the name, by which scripts select a row
	short, brief string // the name and the text while all is well
	vital        bool   // the cluster does not work without it
}

// usagePatience is how long print waits for the metrics API.
const usagePatience = 3 * time.Second

// Print implements Printer. It prints an object for each line. status is the state as text, and level is one of ok,
// info, pending, warning, bad and unknown. value and total are numbers in unit, if there are any.
func (p *overview) Print(wide bool) (views.Printed, bool, error) {
	d, s := &p.data, p.open
	if !d.api && d.etcd == nil {
		return views.Printed{}, false, errors.New(d.state().Why)
	}
	if s != nil && s.troubled == nil {
		s.openWorkloads(p.env.Diagnosis(), d.namespace)
		s.troubled = p.env.Hub.Open(watchers.Key{GVR: kinds.Pods(), Namespace: d.namespace},
			feed.Query{Match: list.Of(func(p *kinds.PodRow) bool { return p.Loops || p.Class != kinds.PodRunning })})
	}
	awaitsEtcd := d.etcd != nil && d.etcd.Polled && len(d.etcd.Pending) > 0
	if !p.answered() || awaitsEtcd {
		return views.Printed{}, false, nil
	}
	return p.Printed(wide), true, nil
}

// Printed returns the lines without waiting for etcd's measurements. There are none until every part has answered.
func (p *overview) Printed(bool) views.Printed {
	d, s := &p.data, p.open
	if !p.answered() {
		return views.Printed{}
	}

	now := p.env.AsOf()
	out := views.Printed{
		Titles: []string{"SECTION", "NAME", "LEVEL", "STATUS", "DETAIL"},
		Keys:   []string{"section", "name", "level", "status", "detail", "namespace", "kind", "value", "total", "unit", "at", "stale"},
	}
	add := func(section string, lines []line) {
		for _, l := range lines {
			out.Rows = append(out.Rows, []string{section, l.name, levelWord(l.level), l.status, kube.JoinDotted(l.detail, l.stale)})
			out.Values = append(out.Values, []any{section, l.name, levelWord(l.level), l.status, l.detail, l.namespace, l.kind, number64(l.value),
				number64(l.total), l.unit, list.TimeValue(l.at), l.stale != ""})
		}
	}
	add("host", p.hostLines())
	add("controlPlane", d.planeLines(now))
	add("etcd", d.etcdLines(now))
	if d.api {
		add("nodes", d.markPartial(d.nodeLines(now), kinds.Nodes()))
		add("pods", d.markPartial(d.podLines(s.troubled.Snapshot(), now), kinds.Pods()))
		add("workloads", d.markPartial(d.workloadLines(now), workloadResources[:]...))
		add("namespaces", d.namespaceLines(now))
		add("capacity", d.capacityLines(now))
		add("warnings", d.markPartial(d.warningLines(now), kinds.Events()))
	}
	return out
}

func number64(n *int64) any {
	if n == nil {
		return nil
	}
	return *n
}

func levelWord(s theme.Style) string {
	words := [theme.NumRoles]string{theme.Good: "ok", theme.Info: "info", theme.Gone: "info", theme.Dim: "info", theme.Pending: "pending", theme.Warn: "warning", theme.Bad: "bad"}
	return cmp.Or(words[s.Role()], "unknown")
}

// answered reports whether every part has its data, or a reason why there is none.
func (p *overview) answered() bool {
	d := &p.data
	if p.env.OfHost && d.host == nil || d.etcd != nil && !d.etcd.Polled && d.etcd.State.Phase == feed.Connecting {
		return false
	}
	if !d.api {
		return true
	}
	if p.open == nil || d.pic.Gen == 0 || d.plane == nil || !d.plane.IsProbed {
		return false
	}
	if d.pic.State.Phase == feed.Connecting && d.health.Down {
		return !d.health.Sick && d.plane.Heartbeat.Down // no API server answers
	}
	if len(d.plane.Pending) > 0 {
		return false
	}
	for _, st := range d.pic.States {
		if st.Loading() {
			return false
		}
	}
	if d.usage.Gen == 0 && d.has(kinds.Nodes()) && d.has(kinds.Pods()) && time.Since(p.open.since) < usagePatience {
		return false
	}
	return !slices.ContainsFunc(append(d.workloads[:], p.open.troubled.Snapshot()), func(s *feed.Snapshot) bool {
		return s == nil || s.State.Loading() || s.State.Doing != ""
	})
}

// head returns the first line of a section, which has no problems so far. ok is false if its data cannot be seen.
func (d *data) head(name string, now time.Time, of ...schema.GroupVersionResource) (l line, ok bool) {
	st := feed.State{Phase: feed.Live}
	for _, gvr := range of {
		st = worse(st, d.of(gvr))
	}
	l = line{name: name, stale: aged(st, now)}
	if l.level, l.status, l.detail, ok = missing(st); ok {
		l.level = theme.Good
	}
	return l, ok
}

// markPartial says in the first line if it counts only the collected part of a resource. That is not known to be ok.
func (d *data) markPartial(lines []line, of ...schema.GroupVersionResource) []line {
	for _, gvr := range of {
		st := d.of(gvr)
		if !st.Partial || st.Lacks != coverage.NotCollected {
			continue
		}

		head := &lines[0]
		head.detail = kube.JoinDotted(head.detail, gvr.Resource+": "+st.Why)
		if head.level == theme.Good {
			head.level = theme.Default
		}
		break
	}

	return lines
}

// headed returns the lines of a section, the worst first, after its first one, which is as bad as they are.
func headed(head line, rest []line) []line {
	slices.SortStableFunc(rest, func(a, b line) int { return cmp.Compare(list.Severity(b.level), list.Severity(a.level)) })
	if len(rest) > 0 {
		head.level = worst(head.level, rest[0].level)
	}
	return append([]line{head}, rest...)
}

func (d *data) nodeLines(now time.Time) []line {
	l, ok := d.head("nodes", now, kinds.Nodes())
	if !ok {
		return []line{l}
	}
	m := &d.pic.Value.nodeMap
	l.value, l.total, l.status = new(int64(m.all.ready)), new(int64(m.all.nodes)), readyOf(m.all.ready, m.all.nodes)+" ready"
	var rest []line
	add := func(word string, is func(*kinds.NodeRow, finding.Verdict) bool) {
		n, level := 0, theme.Dim
		for _, node := range d.pic.Value.Nodes {
			if v := diagnosis.OfNode(node, now); is(node, v) {
				n, level = n+1, worst(level, views.VerdictStyle(v))
			}
		}
		if n > 0 {
			rest = append(rest, line{level: level, name: word, status: figure.Count(n) + " of " + figure.Count(m.all.nodes), kind: "Node", value: new(int64(n)), total: l.total})
			l.detail = kube.JoinDotted(l.detail, fmt.Sprintf("%d %s", n, word))
		}
	}
	add("not ready", func(n *kinds.NodeRow, _ finding.Verdict) bool { return !n.Ready })
	add("under pressure", func(n *kinds.NodeRow, v finding.Verdict) bool { return n.Ready && v.Health.IsFault() })
	add("cordoned", func(n *kinds.NodeRow, _ finding.Verdict) bool { return n.Cordoned })
	if m.all.nodes == 0 {
		l.level, l.detail = theme.Bad, "the cluster has no nodes"
	}
	return headed(l, rest)
}

// podLines counts the pods, and those that do not run by their status. troubled has these, in the order of their names.
func (d *data) podLines(troubled *feed.Snapshot, now time.Time) []line {
	l, ok := d.head("pods", now, kinds.Pods())
	if !ok {
		return []line{l}
	}
	if d.statusless {
		l.level = theme.Default
	}
	c := d.pic.Value.Pods
	l.status, l.value = figure.Count(c.Total), new(int64(c.Total))
	for _, class := range kube.ClassOrder {
		if n := c.ByClass[class]; n > 0 {
			l.detail = kube.JoinDotted(l.detail, figure.Count(n)+" "+class.String())
		}
	}
	if c.Failed > 0 {
		l.detail = kube.JoinDotted(l.detail, figure.Count(c.Failed)+" failed")
	}
	return headed(l, d.groupTroubledPods(troubled, now))
}

func (d *data) workloadLines(now time.Time) []line {
	l, ok := d.head("workloads", now, append(workloadResources[:], kinds.Pods())...)
	if d.statusless {
		l.level, l.status, l.detail, ok = theme.Default, "unknown", statusesNotSaved, false
	}
	all, n := d.firstWorkloads(math.MaxInt)
	all = slices.DeleteFunc(all, func(w *kinds.WorkloadRow) bool { return w.AtStrength() && !kinds.VerdictOf(w).Health.IsFault() })
	if ok {
		l.value, l.total, l.status = new(int64(n-len(all))), new(int64(n)), readyOf(n-len(all), n)+" fully running"
	}
	var rest []line
	for _, w := range all[:min(len(all), summary.TopN)] {
		word, level := stateOf(w)
		rest = append(rest, line{level: level, name: d.named(w.Namespace, w.Name), status: word, detail: kinds.VerdictOf(w).Why, namespace: w.Namespace, kind: w.Kind,
			value: new(int64(w.Ready)), total: new(int64(w.Desired))})
	}
	if !ok {
		return append([]line{l}, rest...)
	}
	return headed(l, rest)
}

func (d *data) namespaceLines(now time.Time) []line {
	o := d.pic.Value
	if !d.has(kinds.Namespaces()) || len(o.Ending) == 0 {
		return nil
	}
	return []line{{level: theme.Gone, name: "namespaces", status: fmt.Sprintf("%d terminating", len(o.Ending)), detail: strings.Join(o.Ending, ", "),
		value: new(int64(len(o.Ending))), total: new(int64(o.Namespaces)), stale: d.stale(kinds.Namespaces(), now)}}
}

// capacityLines compares what is requested on the ready nodes with what these have, and says how much is used.
func (d *data) capacityLines(now time.Time) (out []line) {
	head, ok := d.head("capacity", now, kinds.Nodes(), kinds.Pods())
	if !ok {
		head.detail = kube.JoinWith("requires node and pod data", ": ", head.detail)
		return []line{head}
	}
	ready := d.pic.Value.ready
	add := func(m measure, unit string, show func(int64) string) {
		have, total := m.of(ready.Requested), m.of(ready.Allocatable)
		l := line{level: theme.Good, name: m.name, value: new(have), total: new(total), unit: unit, stale: head.stale, status: show(have) + "/" + show(total)}
		switch level := gauge(have, total).Level(); {
		case total == 0:
			l.level, l.detail = theme.Default, "no allocatable capacity"
		case level == chart.Bad:
			l.level, l.detail = theme.Bad, "nearly exhausted"
		case level == chart.Warn:
			l.level, l.detail = theme.Warn, "approaching capacity"
		}
		out = append(out, d.markPartial([]line{l}, kinds.Nodes(), kinds.Pods())...)
	}
	add(cpu, "millicores", figure.CPU)
	add(memory, "bytes", figure.Bytes)
	add(podSlots, "pods", podSlots.show)
	l := line{name: "in use", status: "not measured", detail: d.unmeasured()}
	switch all, measured := d.amounts(); {
	case d.usage.Gen == 0:
		l.status, l.detail = "not measured yet", ""
	case d.saved:
		l.detail = "no metrics in a saved state"
	case d.usage.State.Phase == feed.Unsupported:
		l.detail = "no metrics API"
	case measured:
		of := cmp.Or(all.Allocatable, ready.Allocatable)
		l.level, l.status = theme.Good, fmt.Sprintf("cpu %s (%s)", figure.CPU(all.Used.MilliCPU), percentOf(all.Used.MilliCPU, of.MilliCPU))
		l.detail = fmt.Sprintf("memory %s (%s)", figure.Bytes(all.Used.Memory), percentOf(all.Used.Memory, of.Memory))
	}
	return append(out, l)
}

func (d *data) warningLines(now time.Time) []line {
	l, ok := d.head("warnings", now, kinds.Events())
	if !ok {
		return []line{l}
	}
	o := d.pic.Value
	l.status, l.value, l.detail = "none", new(int64(o.WarnTotal)), "in the last "+figure.Age(o.Window)
	if o.WarnTotal > 0 {
		l.status = fmt.Sprint(o.WarnTotal)
	}
	var rest []line
	for i := range o.Warnings {
		w := &o.Warnings[i]
		object := w.Kind + "/" + w.Object
		if watchers.Several(d.namespace) && objectNamespace(w) != "" {
			object = w.Namespace + "/" + w.Object
		}
		rest = append(rest, line{level: theme.Warn, name: object, status: reasonOf(w), detail: w.Message, namespace: w.Namespace, kind: w.Kind, value: new(int64(w.Count)), at: w.Last})
	}
	return headed(l, rest)
}

package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/faults"
	"fathom/internal/figure"
	"fathom/internal/safe"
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

// sections returns the sections in the order of importance. The cost is limited by summary.TopN, not by the size of the cluster.
func (d *overviewData) sections(th *theme.Theme, now time.Time) []overviewSection {
	etcd := d.etcdSection(now)
	etcd.backups(d.backups, now)
	out := []overviewSection{d.planeSection(now), etcd}
	if !d.api {
		return out
	}
	out = append(out, d.nodesSection(now), d.podsSection(th, now), d.workloadsSection(now))
	if ns := d.namespacesSection(now); len(ns.head) > 0 {
		out = append(out, ns)
	}
	return append(out, d.capacitySection(now), d.warningsSection(now))
}

func (d *overviewData) planeSection(now time.Time) overviewSection {
	s := overviewSection{key: "controlPlane", title: "Control plane"}
	if !d.api {
		s.head = []overviewLine{{id: "api", name: "API server", status: "not found", detail: "give --kubeconfig or --context"}}
		return s
	}
	api := d.apiLine(now)
	s.head = append(s.head, api)
	var issues []string
	if api.level == theme.Bad {
		issues = append(issues, "API server "+api.status)
	}
	if d.plane == nil {
		return s
	}
	for _, name := range []string{"kube-scheduler", "kube-controller-manager"} {
		i := slices.IndexFunc(d.plane.Leases, func(l summary.Lease) bool { return l.Name == name })
		if i < 0 {
			continue
		}
		l := leaseLine(d.plane.Leases[i], now)
		if l.level == theme.Bad {
			issues = append(issues, l.name+" "+l.status)
		}
		s.head = append(s.head, l)
	}
	s.issue = strings.Join(issues, ", ")
	return s
}

func (d *overviewData) apiLine(now time.Time) overviewLine {
	l := overviewLine{id: "api", name: "API server", ref: &pane.Ref{View: "leases.coordination.k8s.io", Namespace: "kube-system", Filter: "apiserver-"}}
	if d.plane == nil {
		l.level, l.status, l.detail = theme.Pending, "waiting", d.health.Why
		return l
	}
	livez, readyz := d.plane.Livez, d.plane.Readyz
	l.at = livez.At
	var facts []string
	if d.plane.Version != "" {
		facts = append(facts, d.plane.Version)
	}
	switch {
	case livez.At.IsZero():
		l.level, l.status, l.detail = theme.Pending, "waiting", d.health.Why
		return l
	case livez.Code == 0:
		l.level, l.status = theme.Bad, "unreachable"
		facts = append([]string{livez.Err}, facts...)
		if !d.health.LastOK.IsZero() {
			facts = append([]string{"last answer " + figure.Age(now.Sub(d.health.LastOK)) + " ago"}, facts...)
		}
	case livez.Code == 401 || livez.Code == 403:
		l.level, l.status = theme.Default, "health denied"
		facts = append(facts, "you may not get /livez")
	case !livez.OK:
		l.level, l.status = theme.Bad, "not live"
		facts = append([]string{"livez: " + failing(livez)}, facts...)
	case !readyz.OK && !readyz.At.IsZero():
		l.level, l.status = theme.Bad, "not ready"
		facts = append([]string{"readyz: " + failing(readyz)}, facts...)
	default:
		l.level, l.status = theme.Good, "ok"
		facts = append(facts, "livez "+millis(livez.RTT))
		if !readyz.At.IsZero() {
			facts = append(facts, "readyz "+millis(readyz.RTT))
		}
	}
	l.detail = strings.Join(facts, " · ")
	return l
}

// failing returns the names of the failed checks.
func failing(p summary.Probe) string {
	var names []string
	for _, c := range p.Checks {
		if !c.OK {
			names = append(names, c.Name)
		}
	}
	if len(names) == 0 {
		return cmp.Or(p.Err, fmt.Sprintf("HTTP %d", p.Code))
	}
	return strings.Join(names, ", ")
}

func millis(d time.Duration) string {
	if d < time.Millisecond {
		return "<1ms"
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

func leaseLine(l summary.Lease, now time.Time) overviewLine {
	out := overviewLine{id: "lease/" + l.Name, name: strings.TrimPrefix(l.Name, "kube-"), kind: "Lease", namespace: "kube-system", at: l.Renewed,
		ref: &pane.Ref{View: "yaml", Namespace: "kube-system", Object: pane.Object{GVR: watchers.GVR("coordination.k8s.io", "v1", "leases"), Kind: "Lease",
			Namespace: "kube-system", Name: l.Name}}}
	switch {
	case !l.Found && l.Err == "":
		out.level, out.status = theme.Pending, "waiting"
	case !l.Found && strings.Contains(l.Err, "forbidden"):
		out.level, out.status, out.detail = theme.Default, "denied", "you may not get leases in kube-system"
	case !l.Found:
		out.level, out.status, out.detail = theme.Default, "unknown", "its lease: "+l.Err
	case l.Expired():
		out.level, out.status = theme.Bad, "lease expired"
		out.detail = "renewed " + figure.Age(now.Sub(l.Renewed)) + " ago · was " + l.Holder
	case l.Holder == "":
		out.level, out.status = theme.Bad, "no leader"
	default:
		out.level, out.status = theme.Good, "ok"
		out.detail = "renewed " + figure.Age(max(0, now.Sub(l.Renewed))) + " ago · " + l.Holder
		if l.Err != "" {
			out.level, out.status = theme.Warn, "unknown"
			out.stale = aged(feed.State{Phase: feed.Stale, Since: l.CheckedAt}, now)
		}
	}
	return out
}

// section starts a section with a fixed line, which has no problems so far. ok is false if its data cannot be seen.
func (d *overviewData) section(title string, now time.Time, ref pane.Ref, of ...watchers.Key) (s overviewSection, l *overviewLine, ok bool) {
	name, st := strings.ToLower(title), d.part(of...)
	s = overviewSection{key: name, title: title, head: []overviewLine{{id: name, name: name, stale: aged(st, now), ref: &ref}}}
	l = &s.head[0]
	if l.level, l.status, l.detail, ok = missing(st); ok {
		l.level = theme.Good
	} else {
		s.unseen = l.status
	}
	return s, l, ok
}

// named returns the name of an object, with its namespace if all namespaces are shown.
func (d *overviewData) named(namespace, name string) string {
	if watchers.Several(d.namespace) && namespace != "" {
		return namespace + "/" + name
	}
	return name
}

func (d *overviewData) nodesSection(now time.Time) overviewSection {
	s, l, ok := d.section("Nodes", now, pane.Ref{View: "nodes"}, watchers.Key{GVR: kinds.Nodes()})
	if !ok {
		return s
	}
	c := d.pic.Value.Nodes
	down := c.Total - c.Ready
	l.value, l.total = new(int64(c.Ready)), new(int64(c.Total))
	l.status = figure.Count(c.Ready) + "/" + figure.Count(c.Total) + " ready"
	add := func(n int, level theme.Style, word string, ref pane.Ref) {
		if n == 0 {
			return
		}
		l.level = worst(l.level, level)
		s.list = append(s.list, overviewLine{id: "nodes/" + word, level: level, name: word, status: figure.Count(n) + " of " + figure.Count(c.Total),
			kind: "Node", value: new(int64(n)), total: l.total, ref: &ref})
		l.detail = kube.JoinDotted(l.detail, fmt.Sprintf("%d %s", n, word))
	}
	add(down, theme.Bad, "not ready", pane.Ref{View: "nodes", Filter: "NotReady"})
	pressed := list.Of(func(n *kinds.NodeRow) bool { return n.Ready && len(n.Conditions) > 0 })
	add(c.Pressure, theme.Warn, "under pressure", pane.Ref{View: "nodes", Where: &pane.Where{Label: "under pressure", Match: pressed}})
	add(c.Cordoned, theme.Warn, "cordoned", pane.Ref{View: "nodes", Filter: "SchedulingDisabled"})
	if c.Total == 0 {
		l.level, l.detail = theme.Bad, "the cluster has no node"
		s.issue = "no nodes"
	}
	switch {
	case down > 0:
		s.issue = figure.Plural(down, "node") + " not ready"
	case c.Pressure > 0:
		s.issue = figure.Plural(c.Pressure, "node") + " under pressure"
	case c.Cordoned > 0:
		s.issue = figure.Plural(c.Cordoned, "node") + " cordoned"
	}
	l.repeats = true
	return s
}

func (d *overviewData) podsSection(th *theme.Theme, now time.Time) overviewSection {
	s, l, ok := d.section("Pods", now, pane.Ref{View: "pods", Namespace: d.namespace}, watchers.Key{GVR: kinds.Pods(), Namespace: d.namespace})
	if s.swap = true; !ok {
		return s
	}
	c := &d.pic.Value.Pods
	l.status, l.value = figure.Count(c.Total), new(int64(c.Total))
	for _, class := range kube.ClassOrder {
		n := c.ByClass[class]
		if n == 0 {
			continue
		}
		l.detail = kube.JoinDotted(l.detail, figure.Count(n)+" "+class.String())
	}
	return s
}

func (d *overviewData) workloadsSection(now time.Time) overviewSection {
	s, l, ok := d.section("Workloads", now, pane.Ref{View: "deployments", Namespace: d.namespace}, watchers.Key{GVR: kinds.Deployments(), Namespace: d.namespace},
		watchers.Key{GVR: kinds.StatefulSets(), Namespace: d.namespace}, watchers.Key{GVR: kinds.DaemonSets(), Namespace: d.namespace})
	if !ok {
		return s
	}
	s.texts = true
	o := d.pic.Value
	l.status, l.total = figure.Count(o.Workloads), new(int64(o.Workloads))
	for i := 0; d.faults != nil && i < min(d.faults.Len(), summary.TopN); i++ {
		f := d.faults.Row(i).(*faults.Fault)
		level := views.VerdictStyle(f.Verdict)
		l.level = worst(l.level, level)
		s.list = append(s.list, overviewLine{id: "fault/" + f.ID(), level: level, name: d.named(f.Namespace, f.Name), status: f.Cause, detail: f.Why,
			namespace: f.Namespace, kind: f.Of.Kind, ref: &pane.Ref{View: "faults", Namespace: d.namespace}})
		s.issue = figure.Plural(d.faults.Len(), "fault")
	}
	s.worstFirst()
	s.compact = len(s.list)
	return s
}

func (d *overviewData) namespacesSection(now time.Time) overviewSection {
	s := overviewSection{key: "namespaces", title: "Namespaces"}
	st := d.part(watchers.Key{GVR: kinds.Namespaces()})
	if _, _, _, ok := missing(st); !ok || len(d.pic.Value.Ending) == 0 {
		return s
	}
	o := d.pic.Value
	s.head = []overviewLine{{id: "namespaces", level: theme.Gone, name: "namespaces", status: fmt.Sprintf("%d terminating", len(o.Ending)),
		detail: strings.Join(o.Ending, ", "), value: new(int64(len(o.Ending))), total: new(int64(o.Namespaces)), stale: aged(st, now),
		ref: &pane.Ref{View: "namespaces", Filter: "Terminating"}}}
	return s
}

func (d *overviewData) capacitySection(now time.Time) overviewSection {
	s := overviewSection{key: "capacity", title: "Capacity: requested" + kube.InWords(d.namespace) + " of allocatable"}
	st := d.part(watchers.Key{GVR: kinds.Nodes()}, watchers.Key{GVR: kinds.Pods(), Namespace: d.namespace})
	if level, status, detail, ok := missing(st); !ok {
		s.head = []overviewLine{{id: "capacity", level: level, name: "capacity", status: status, detail: kube.JoinWith("needs nodes and pods", ": ", detail)}}
		return s
	}
	o := d.pic.Value
	add := func(name, unit string, have, total int64, show func(int64) string) {
		g := chart.Gauge{Value: float64(have), Total: float64(total), WarnAt: 0.8, BadAt: 0.95}
		g.Label = safe.String(fmt.Sprintf("%4s  %s/%s", percentOf(have, total), show(have), show(total)))
		l := overviewLine{id: "capacity/" + name, level: theme.Good, name: name, value: new(have), total: new(total), unit: unit, gauge: &g,
			stale: aged(st, now), ref: &pane.Ref{View: "placement", Namespace: d.namespace}, status: show(have) + "/" + show(total)}
		switch {
		case total == 0:
			l.level, l.detail = theme.Default, "nothing is allocatable"
		case g.Level() == chart.Bad:
			l.level, l.detail = theme.Bad, "nearly used up"
		case g.Level() == chart.Warn:
			l.level, l.detail = theme.Warn, "getting full"
		}
		if list.Severity(l.level) >= list.Severity(theme.Warn) {
			s.issue = kube.JoinWith(s.issue, ", ", name+" requests at "+percentOf(have, total))
		}
		s.head = append(s.head, l)
	}
	add("cpu", "millicores", o.Requested.MilliCPU, o.Allocable.MilliCPU, figure.CPU)
	add("memory", "bytes", o.Requested.Memory, o.Allocable.Memory, figure.Bytes)
	add("pods", "pods", o.Requested.Pods, o.Allocable.Pods, func(n int64) string { return figure.Count(int(n)) })
	gauges := s.head
	s.head = append(s.head, d.inUse(o))
	brief := overviewLine{id: "capacity", level: s.level(), name: "capacity", ref: s.head[0].ref, stale: s.head[0].stale}
	for _, l := range gauges {
		g := *l.gauge
		g.Label = safe.String(l.name + " " + percentOf(*l.value, *l.total))
		brief.gauges = append(brief.gauges, g)
	}
	s.brief = []overviewLine{brief}
	return s
}

// inUse says how much CPU and memory the cluster or the namespace uses at the moment.
func (d *overviewData) inUse(o *summary.Overview) overviewLine {
	l := overviewLine{id: "capacity/in-use", level: theme.Default, name: "in use", status: "not measured", detail: "there is no metrics API", ref: &pane.Ref{View: "nodes"}}
	if d.namespace != pane.AllNamespaces {
		l.ref = &pane.Ref{View: "pods", Namespace: d.namespace}
	}
	if d.usage == nil || d.usage.Gen == 0 {
		l.status, l.detail = "not measured yet", ""
		return l
	}
	if used, ok := d.usage.Of("", ""); ok && d.usage.State.Phase == feed.Live { // old numbers would look as if they were of now
		l.level = theme.Good
		cpu, memory := int64(used.MilliCPU), used.Memory
		l.status = fmt.Sprintf("cpu %s (%s)", figure.CPU(cpu), percentOf(cpu, o.Allocable.MilliCPU))
		l.detail = fmt.Sprintf("memory %s (%s)", figure.Bytes(memory), percentOf(memory, o.Allocable.Memory))
	}
	return l
}

func percentOf(have, total int64) string {
	if total <= 0 {
		return "?"
	}
	return fmt.Sprintf("%d%%", have*100/total)
}

func (d *overviewData) warningsSection(now time.Time) overviewSection {
	s, l, ok := d.section("Warnings", now, pane.Ref{View: "events", Namespace: d.namespace, Filter: "Warning"}, watchers.Key{GVR: kinds.Events(), Namespace: d.namespace})
	if s.texts = true; !ok {
		return s
	}
	o := d.pic.Value
	l.status, l.value = "none", new(int64(o.WarnTotal))
	if o.WarnTotal > 0 {
		l.level, l.status = theme.Warn, fmt.Sprint(o.WarnTotal)
	}
	l.detail = "in the last " + figure.Age(o.Window)
	for i := range o.Warnings {
		w := &o.Warnings[i]
		object := w.Kind + "/" + w.Object
		if watchers.Several(d.namespace) && w.Namespace != "" {
			object = w.Namespace + "/" + w.Object
		}
		reason := w.Reason
		if w.Count > 1 {
			reason += fmt.Sprintf(" x%d", w.Count)
		}
		s.list = append(s.list, overviewLine{id: strings.Join([]string{"warning", w.Kind, w.Namespace, w.Object, w.Reason}, "/"), level: theme.Warn,
			lead: figure.Age(now.Sub(w.Last)), name: object, status: reason, detail: w.Message, namespace: w.Namespace, kind: w.Kind,
			value: new(int64(w.Count)), at: w.Last, ref: eventsOf(w)})
	}
	s.compact = len(s.list)
	return s
}

// eventsOf opens the events about the object of a warning.
func eventsOf(w *summary.WarningGroup) *pane.Ref {
	kind, ns, name, uid := w.Kind, w.Namespace, w.Object, ""
	if w.Event != nil {
		uid = w.Event.ObjectUID
	}
	return &pane.Ref{View: "events", Namespace: ns, Where: &pane.Where{Label: "of " + strings.ToLower(kind) + "/" + name, Match: list.Of(func(e *kinds.EventRow) bool {
		return e.About.Kind == kind && e.About.Name == name && (uid == "" || e.ObjectUID == "" || e.ObjectUID == uid)
	})}}
}

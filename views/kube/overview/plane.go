package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/controlplane"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// planePanel has the control plane and etcd: in a line or a few while they are well, and whatever is not with all that is known. It is
// nil for somebody who sees only namespaces, unless something is wrong. alarm is whether the cluster is at stake.
func (f *frame) planePanel() (p *panel, alarm bool) {
	all := f.controlLines()
	if !f.troubled() && f.version == "" && unavailable(f.of(kinds.Nodes())) && f.has(kinds.Pods()) {
		return nil, false
	}
	alarm = slices.ContainsFunc(all, func(l line) bool { return l.level == theme.Bad && l.vital })
	listOf := func(keep func(line) bool) entries {
		var some []entry
		for _, l := range all {
			if keep(l) {
				some = append(some, f.entryOf(l))
			}
		}
		return entries{f: f, n: len(some), at: func(i int) entry { return some[i] }, widths: []int{11}}
	}
	forms := []entries{
		listOf(func(line) bool { return true }),
		listOf(func(l line) bool { return l.level != theme.Default || l.id == "api" }),
		listOf(func(l line) bool { return l.troubled() || l.vital && l.level != theme.Default }),
	}
	troubles := listOf(line.troubled)
	complete := func(w, most int) (entries, int) {
		for _, l := range forms {
			if p := l.layOut(w, most+1); l.n > 0 && len(p.shown) == l.n && p.rows <= most {
				return l, p.rows
			}
		}
		return entries{}, 0
	}
	return &panel{title: "Control plane",
		rows: func(w, most int) int {
			if _, rows := complete(w, most); rows > 0 && (f.h >= tall || alarm || !f.api) {
				return rows
			}
			return min(most, troubles.rows(w, most)+1)
		},
		paint: func(s surface) *link {
			if l, rows := complete(s.W(), s.H()); rows > 0 {
				l.paint(s)
				return nil
			}
			n, y := troubles.paint(s)
			f.paintWell(s, y, all)
			if n == troubles.n {
				return nil
			}
			next := troubles.at(n)
			return &link{fmt.Sprintf("and %d more", troubles.n-n), next.level, next.open}
		}}, alarm
}

// controlLines returns the lines of the control plane and of etcd, without those that the user has no right to see.
func (f *frame) controlLines() []line {
	if f.control == nil {
		f.control = slices.DeleteFunc(append(f.planeLines(f.now), f.etcdLines(f.now)...), func(l line) bool { return l.status == "denied" && f.api })
	}
	return f.control
}

// troubled reports whether something is wrong with the control plane or with etcd.
func (f *frame) troubled() bool { return slices.ContainsFunc(f.controlLines(), line.troubled) }

func (l line) troubled() bool { return list.Severity(l.level) >= list.Severity(theme.Warn) }

func (f *frame) entryOf(l line) entry {
	e := entry{id: l.id, level: l.level, cells: [][]draw.Span{{span(cmp.Or(l.label, l.name), theme.Strong)}}, open: l.opener()}
	switch {
	case l.level == theme.Good && l.stale == "":
		e.cells[0][0], e.text = span(cmp.Or(l.short, l.name), theme.Strong), cmp.Or(l.brief, l.status)
	case l.troubled() && l.status != "":
		e.cells[0], e.text = append(e.cells[0], span(" "+l.status, l.level)), kube.JoinDotted(l.detail, l.stale)
	default:
		e.text = kube.JoinDotted(kube.JoinWith(l.status, ": ", l.detail), l.stale)
	}
	e.text = strings.TrimPrefix(e.text, l.name+": ") // a finding may begin with its own name
	if l.level == theme.Pending {                    // an answer is on its way, which is no problem
		e.level = theme.Info
	}
	return e
}

func (l line) opener() opener {
	if l.ref == nil {
		return func() tea.Cmd { return views.Toast(fmt.Sprintf("%s: %s; %s", l.name, l.status, l.detail), false) }
	}
	return opens(*l.ref)
}

// paintWell names the parts without trouble side by side, from row y on.
func (f *frame) paintWell(s surface, y int, all []line) {
	x := 0
	for _, l := range all {
		if !l.vital || l.troubled() || l.level == theme.Default {
			continue
		}
		e := f.entryOf(l)
		first, _, _ := strings.Cut(e.text, " · ")
		spans := []draw.Span{f.sign(e.level), span(" ", 0), e.cells[0][0]}
		if l.kind != "Lease" {
			spans = append(spans, span(" "+kube.JoinDotted(first, l.stale), theme.Dim))
		}
		w := draw.SpansWidth(spans) + 1
		if x > 0 && x+w > s.W() {
			x, y = 0, y+1
		}
		s.Spans(x+1, y, s.W()-x-1, spans)
		s.spot(e.id, draw.Rect{X: x, Y: y, W: w, H: 1}, e.level, e.open)
		x += w + 1
	}
}

// planeLines says how the API server, the scheduler and the controller manager are.
func (d *data) planeLines(now time.Time) []line {
	if d.saved {
		return []line{{id: "api", name: "API server", status: "not shown", detail: kube.JoinDotted("viewing a saved state", d.version)}}
	}
	if d.demo {
		return []line{{id: "api", name: "API server", status: "not in the sample", detail: "run `make demo` to start an API server"}}
	}
	if !d.api || d.serverless {
		return []line{{id: "api", name: "API server", status: "not found", detail: "pass --kubeconfig or --context"}}
	}
	if d.plane == nil {
		return []line{{id: "api", name: "API server", vital: true, level: theme.Pending, status: controlplane.StateAsking}}
	}

	return []line{
		apiLine(d.plane, now),
		leaseLine(collect.Scheduler, d.plane.Scheduler, d.plane, now),
		leaseLine(collect.ControllerManager, d.plane.ControllerManager, d.plane, now),
	}
}

// withVerdict gives a line the status of a component that is not known to be fine.
func (l line) withVerdict(v finding.Verdict, facts ...string) line {
	l.status = cmp.Or(v.Cause, "ok")
	l.detail = strings.Join(slices.DeleteFunc(append([]string{v.Fact}, facts...), func(fact string) bool { return fact == "" }), " · ")

	switch {
	case v.Health == finding.Fine:
		l.level = theme.Good
	case v.Health.IsFault():
		l.level = views.VerdictStyle(v)
		l.ref = &pane.Ref{View: "faults"}
	case v.Health == finding.Progressing, v.Cause == controlplane.StateAsking, v.Cause == controlplane.StateLoggingIn:
		l.level = theme.Pending
	}

	return l
}

func apiLine(r *controlplane.Report, now time.Time) line {
	l := line{id: "api", name: "API server", vital: true, at: cmp.Or(r.Readiness.At, r.Heartbeat.LastOK),
		ref: &pane.Ref{View: "leases.coordination.k8s.io", Namespace: "kube-system", Filter: "apiserver-"}}

	switch v := r.APIServer; {
	case v.Health == finding.Fine:
		l.brief = kube.JoinDotted(r.Version, millis(cmp.Or(r.Heartbeat.RTT, r.Readiness.RTT)))
		return l.withVerdict(v, r.Version, latency("livez", r.Heartbeat.RTT), latency("readyz", r.Readiness.RTT))
	case v.Cause == controlplane.StateDenied:
		l = l.withVerdict(v, r.Version, v.Unread)
		l.status = "health denied"
		return l
	case v.Health == finding.Down && !v.Since.IsZero():
		v.Fact = kube.JoinDotted("last response "+figure.Age(now.Sub(v.Since))+" ago", withoutSubject(v).Fact)
		return l.withVerdict(v, r.Version)
	default:
		return l.withVerdict(withoutSubject(v), r.Version)
	}
}

// withoutSubject leaves out of a fact what the line's name and status say.
func withoutSubject(v finding.Verdict) finding.Verdict {
	v.Fact = strings.TrimPrefix(v.Fact, "API server "+v.Cause+": ")
	return v
}

func latency(endpoint string, took time.Duration) string {
	if took == 0 {
		return ""
	}
	return endpoint + " " + millis(took)
}

func millis(d time.Duration) string {
	if d < time.Millisecond {
		return "<1ms"
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

func leaseLine(component string, v finding.Verdict, r *controlplane.Report, now time.Time) line {
	l := line{id: "lease/" + component, name: strings.TrimPrefix(component, "kube-"), kind: "Lease", namespace: "kube-system",
		vital: true, short: map[string]string{collect.ControllerManager: "controllers"}[component], brief: "running",
		ref: &pane.Ref{View: "yaml", Namespace: "kube-system", Object: pane.Object{GVR: collect.Leases.GVR, Kind: "Lease",
			Namespace: "kube-system", Name: component}}}

	lease := r.LeaseNamed(component)
	if lease == nil {
		l.stale = aged(r.LeaseState, now)
		return l.withVerdict(v)
	}

	l.at = lease.Renewed
	return l.withVerdict(v, "renewed "+figure.Age(max(0, now.Sub(lease.Renewed)))+" ago", lease.Holder)
}

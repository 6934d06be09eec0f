// Package overview shows on one screen how a cluster and its etcd are doing, the worst first. Each line leads to a list.
package overview

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/faults"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/scan"
	"fathom/watchers/summary"
)

// overview is the first view that users see. It says whether the cluster is healthy and, if not, where to look.
type overview struct {
	env  *views.Env
	ref  pane.Ref
	data overviewData

	pic   *watchers.Derived[summary.Overview]
	plane *summary.ControlPlane
	uses  *kube.Meter
	found *scan.Analysis[*faults.Fault]
	worst *feed.Feed

	lay      overviewLayout
	w, h     int // of the last frame
	cursor   string
	moved    bool            // the user has chosen the line; until then, the cursor is on the worst problem
	col, row int             // the last position of the cursor, in case its line disappears
	open     map[string]bool // sections that show their whole list
}

func View() views.View {
	return views.View{
		Name: "overview", Aliases: []string{"ov", "pulse", "pulses", "pu"}, Help: "the condition of the cluster",
		Keys: append([]views.Key{views.NewKey("overview.next-problem", "n", "next problem", (*overview).nextProblem).Hinted(), kube.RestartsKey()}, kube.TopKeys()...),
		Over: []keymap.Scope{keymap.Table}, Open: newOverview,
	}
}

func newOverview(env *views.Env, r pane.Ref) (pane.Pane, error) {
	r.Filter = "" // there are no rows to filter
	p := &overview{env: env, ref: r, open: map[string]bool{}, w: 80, h: 24}
	p.data.namespace = r.Namespace
	p.data.api = env.Hub != nil
	p.uses = kube.NewMeter(kube.Uses{Of: func(ns string) watchers.UsageOf {
		return watchers.UsageOf{Nodes: ns == pane.AllNamespaces, Namespace: ns}
	}})
	p.data.usage = p.uses.Now
	if err := env.Lacks(views.Etcd); err != nil { // it shows the half of the cluster that there is
		p.data.noEtcd = err.Error()
	} else {
		p.data.etcd = env.Etcd.Snapshot()
	}
	return p, nil
}

func (p *overview) Open() {
	if p.env.Hub == nil || p.pic != nil {
		return
	}
	p.pic = summary.OpenOverview(p.env.Hub, p.ref.Namespace)
	p.plane = summary.OpenControlPlane(p.env.Hub)
	p.found = faults.Open(p.env.Group, p.env.Hub, p.ref.Namespace, false, schema.GroupResource{})
	p.worst = p.found.Feed(feed.Query{})
	p.uses.Open(p.env.Hub, p.ref.Namespace)
}

// Close implements Pane. The data stays until the pane is opened again.
func (p *overview) Close() {
	if p.pic != nil {
		p.pic.Close()
		p.plane.Close()
		p.worst.Close()
		p.found.Close()
		p.pic, p.plane = nil, nil
		p.uses.Close()
	}
}

func (p *overview) Sync() bool {
	changed := false
	if p.pic != nil {
		if s := p.pic.Snapshot(); s != p.data.pic && (s.Gen > 0 || p.data.pic == nil) {
			p.data.pic, changed = s, true
		}
		if s := p.plane.Snapshot(); s != p.data.plane && (s.Gen > 0 || p.data.plane == nil) {
			p.data.plane, changed = s, true
		}
		if fresh, _ := p.uses.Sync(); fresh {
			p.data.usage, changed = p.uses.Now, true
		}
		if s := p.worst.Snapshot(); s != p.data.faults {
			p.data.faults, changed = s, true
		}
		p.data.health = p.env.Hub.Health()
	}
	if p.env.Etcd != nil {
		p.env.Etcd.Look()
		if s := p.env.Etcd.Snapshot(); s != p.data.etcd {
			p.data.etcd, changed = s, true
		}
	}
	if p.env.Backups != nil {
		if s := p.env.Backups.Snapshot(); s != p.data.backups {
			p.data.backups, changed = s, true
		}
	}
	if changed {
		p.layout()
	}
	return changed
}

// layout arranges the newest data and keeps the cursor on its line.
func (p *overview) layout() {
	secs := p.data.sections(p.env.Theme, p.env.Now())
	before := p.lay.cols
	verdict := p.data.verdict(p.env.Theme, secs)
	if blind(secs) { // the verdict says why, and what to do
		secs = permitted(secs)
	}
	p.lay = arrange(secs, verdict, p.w, p.h, p.open)
	for i := range min(len(before), len(p.lay.cols)) {
		c := &p.lay.cols[i]
		c.top = max(0, min(before[i].top, len(c.rows)-p.lay.h))
	}
	col, row, ok := p.lay.find(p.cursor)
	if all := p.lay.problems(); !p.moved && len(all) > 0 && (!ok || p.lay.cols[col].rows[row].severity() < all[0].severity) {
		col, row, ok = all[0].col, all[0].row, true
	}
	if !ok {
		col = min(p.col, len(p.lay.cols)-1)
		row, ok = p.lay.near(col, p.row)
	}
	if ok {
		p.put(col, row)
	}
}

// put moves the cursor to a row of a column.
func (p *overview) put(col, row int) {
	c := &p.lay.cols[col]
	p.cursor, p.col, p.row = c.rows[row].id(), col, row
	c.show(row, p.lay.h)
}

func (p *overview) Title() pane.Title {
	t := pane.Title{Name: safe.Lit("overview")}
	if p.data.api {
		t.Scope = safe.String(cmp.Or(p.ref.Namespace, "all namespaces"))
	}
	return t
}

// State implements Pane. It is the worst state of all parts.
func (p *overview) State() feed.State { return p.data.state() }

func (p *overview) Draw(a draw.Area, focused bool) {
	if a.W() <= 0 || a.H() <= 0 {
		return
	}
	whole := list.WholeLines(a.H())
	p.w, p.h = a.W(), a.H()-whole
	p.layout()
	overviewPainter{th: p.env.Theme, focused: focused, cursor: p.cursor}.draw(a.Sub(draw.Rect{W: p.w, H: p.h}), &p.lay)
	if l := p.line(); l != nil && whole > 0 {
		list.DrawWhole(a.Sub(draw.Rect{Y: p.h, W: p.w, H: whole}), p.env.Theme, list.Whole{Title: l.name, Text: kube.JoinWith(l.status, ": ", l.detail)})
	}
}

// line returns the selected line, or nil.
func (p *overview) line() *overviewLine {
	if col, row, ok := p.lay.find(p.cursor); ok {
		return p.lay.cols[col].rows[row].line
	}
	return nil
}

func (p *overview) Ref() pane.Ref { return p.ref }

// Find implements pane.Finder. What people look for from here is a pod.
func (p *overview) Find() pane.Ref {
	if p.env.Hub == nil {
		return pane.Ref{}
	}
	return pane.Ref{View: "pods", Namespace: p.ref.Namespace}
}

func (p *overview) MostRestarts() tea.Cmd { return p.MostUsed("restarts") }

// MostUsed opens the pods in the order of a column, from the largest down.
func (p *overview) MostUsed(column string) tea.Cmd {
	list, _ := p.env.Memory.List("pods")
	list.View, list.Sort, list.Desc = "pods", column, true
	p.env.Memory.SetList(list)
	return views.Open(p.Find())
}

func (p *overview) Do(in keymap.Intent) tea.Cmd {
	if len(p.lay.cols) == 0 {
		p.layout()
	}
	p.moved = true
	if !document.Scroll(p, in) && in == keymap.Enter {
		return p.enter()
	}
	return nil
}

// nextProblem moves the cursor to the next problem: the worst ones first, then in the order on screen. After the last one, it begins again.
func (p *overview) nextProblem() tea.Cmd {
	p.moved = true
	all := p.lay.problems()
	if len(all) == 0 {
		return views.Toast("there is no problem here", false)
	}
	at := slices.IndexFunc(all, func(o overviewProblem) bool { return o.col == p.col && o.row == p.row })
	next := all[(at+1)%len(all)]
	p.put(next.col, next.row)
	return nil
}

// The cursor moves as in a text (see [document.Scroll]). Left and right switch the column.

func (p *overview) Page(n int) { p.Move(n * max(1, p.lay.h-1)) }
func (p *overview) Top()       { p.goTo(0, 0) }
func (p *overview) Left()      { p.across(0) }
func (p *overview) Right()     { p.across(len(p.lay.cols) - 1) }
func (p *overview) Bottom() {
	last := len(p.lay.cols) - 1
	p.goTo(last, len(p.lay.cols[last].rows)-1)
}

// Move moves the cursor by n lines, and continues in the next column at the end of one.
func (p *overview) Move(n int) {
	step := 1
	if n < 0 {
		n, step = -n, -1
	}
	col, row := p.col, p.row
	for n > 0 {
		row += step
		switch {
		case row >= 0 && row < len(p.lay.cols[col].rows):
		case step > 0 && col+1 < len(p.lay.cols):
			col, row = col+1, 0
		case step < 0 && col > 0:
			col--
			row = len(p.lay.cols[col].rows) - 1
		default:
			return
		}
		n--
		if p.lay.cols[col].rows[row].id() != "" {
			p.put(col, row)
		} else {
			n = max(n, 1) // do not count headings
		}
	}
}

// goTo moves the cursor to the nearest line.
func (p *overview) goTo(col, row int) {
	if r, ok := p.lay.near(col, row); ok {
		p.put(col, r)
	}
}

// across moves the cursor to another column, at the same height.
func (p *overview) across(col int) {
	if col != p.col {
		p.goTo(col, p.row-p.lay.cols[p.col].top+p.lay.cols[col].top)
	}
}

func (p *overview) enter() tea.Cmd {
	col, row, ok := p.lay.find(p.cursor)
	if !ok {
		return nil
	}
	r := p.lay.cols[col].rows[row]
	if r.more > 0 {
		p.open[r.sec.key] = true
		p.layout()
		return nil
	}
	if r.line.ref == nil {
		return views.Toast(fmt.Sprintf("%s: %s; %s", r.line.name, r.line.status, r.line.detail), false)
	}
	return views.Open(*r.line.ref)
}

// Click implements Clicker. It selects a line, or opens it if it is already selected.
func (p *overview) Click(x, y int) tea.Cmd {
	y -= p.h - p.lay.h
	for i := range p.lay.cols {
		c := &p.lay.cols[i]
		if y < 0 || x < c.x || x >= c.x+c.w || y+c.top >= len(c.rows) || c.rows[y+c.top].id() == "" {
			continue
		}
		p.moved = true
		if c.rows[y+c.top].id() == p.cursor {
			return p.enter()
		}
		p.put(i, y+c.top)
	}
	return nil
}

// Print implements Printer. It prints an object for each line, with complete lists. status is the state as text, and level is one of ok,
// info, pending, warning, bad and unknown. value and total are numbers in unit, if there are any.
func (p *overview) Print(bool) (views.Printed, bool, error) {
	d := &p.data
	if !d.api && d.etcd == nil {
		return views.Printed{}, false, errors.New(d.state().Why)
	}
	if !d.answered() {
		return views.Printed{}, false, nil
	}
	now := p.env.Now()
	out := views.Printed{
		Titles: []string{"SECTION", "NAME", "LEVEL", "STATUS", "DETAIL"},
		Keys:   []string{"section", "name", "level", "status", "detail", "namespace", "kind", "value", "total", "unit", "at", "stale"},
	}
	secs := d.sections(p.env.Theme, now)
	for i := range secs {
		s := &secs[i]
		for _, l := range append(s.head, s.list...) {
			out.Rows = append(out.Rows, []string{s.key, l.name, levelWord(l.level), l.status, kube.JoinWith(l.detail, " · ", l.stale)})
			out.Values = append(out.Values, []any{s.key, l.name, levelWord(l.level), l.status, l.detail, l.namespace, l.kind, number64(l.value),
				number64(l.total), l.unit, list.TimeValue(l.at), l.stale != ""})
		}
	}
	return out, true, nil
}

func number64(n *int64) any {
	if n == nil {
		return nil
	}
	return *n
}

func levelWord(s theme.Style) string {
	words := [theme.NumRoles]string{theme.Good: "ok", theme.Info: "info", theme.Gone: "info", theme.Pending: "pending", theme.Warn: "warning", theme.Bad: "bad"}
	return cmp.Or(words[s.Role()], "unknown")
}

// answered reports whether every part has its data, or a reason why there is none.
func (d *overviewData) answered() bool {
	if d.etcd != nil && !d.etcd.Polled && d.etcd.State.Phase == feed.Connecting {
		return false
	}
	if !d.api {
		return true
	}
	if d.pic == nil || d.pic.Gen == 0 || d.plane == nil || d.plane.Livez.At.IsZero() || d.plane.Readyz.At.IsZero() {
		return false
	}
	if slices.ContainsFunc(d.plane.Leases, func(l summary.Lease) bool { return !l.Found && l.Err == "" }) {
		return false
	}
	if d.pic.State.Phase != feed.Connecting {
		for _, st := range d.pic.States {
			if st.Phase == feed.Connecting {
				return false
			}
		}
		return true
	}
	return d.health.Down && d.plane.Livez.Code == 0 // no API server answers
}

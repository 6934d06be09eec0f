// Package placement draws which pods run on which nodes, zone by zone.
package placement

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/filter"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// placement shows which pods are on which nodes, the free capacity of the nodes, and why pending pods have no node.
type placement struct {
	views.Filtered
	env *views.Env

	source *watchers.Derived[placed]
	snap   *watchers.DerivedSnapshot[placed]
	pic    *placed

	asked      atomic.Pointer[query]
	filtered   *matcher // nil without a filter
	linked     *matcher // nil unless it follows a selection
	groupBy    string
	showsUsage bool
	meter      *kube.Meter
	cluster    *watchers.Derived[nodeRequests] // only while the pane shows some namespaces

	cursor string // identity of the selected item
	pos    int    // its position in pic, where the cursor stays if the item disappears
	gone   bool   // the selected item has disappeared, and the cursor has not moved since
	moved  bool   // by the user
	lay    placementLayout
	groups groupCache
}

func View() views.View {
	return views.View{
		Name: "placement", Aliases: []string{"place", "pl"}, Help: "pods on nodes, by zone", Whole: true,
		Keys: []views.Key{
			views.NewKey("placement.usage", "%", "used or requested", (*placement).toggleUsage).Hinted(),
			views.NewKey("placement.group", "&", "group by", (*placement).askGrouping).Hinted(),
		},
		On: []string{"nodes", "pods"}, Over: []keymap.Scope{keymap.Objects, keymap.Changes, keymap.Table}, Needs: views.Objects, Open: newPlacement,
	}
}

func newPlacement(env *views.Env, r pane.Ref) (pane.Pane, error) {
	f, err := filter.Parse(r.Filter)
	if err != nil {
		return nil, err
	}
	p := &placement{env: env, Filtered: views.Filtered{Opened: r, Expr: f}, snap: &watchers.DerivedSnapshot[placed]{}, pic: &placed{}}
	p.lay.grid, p.filtered = newPlacedGrid(p.pic, 1), matchFilter(f)
	p.meter = kube.NewMeter(*kube.NodeKind().Uses)
	return p, nil
}

func (p *placement) Open() {
	if p.source != nil {
		return
	}
	if p.Opened.Namespace != "" {
		p.cluster = summary.DerivePlacement(p.env.Hub, "", sumRequests)
	}
	if p.showsUsage {
		p.meter.Open(p.env, "")
	}
	p.asked.Store(new(p.currentQuery()))
	before := &placed{}
	p.source = summary.DerivePlacement(p.env.Hub, p.Opened.Namespace, func(pic *summary.Placement) *placed {
		before = place(pic, *p.asked.Load(), before)
		return before
	})
}

func (p *placement) Close() {
	if p.source != nil {
		p.source.Close()
		p.source = nil
	}
	if p.cluster != nil {
		p.cluster.Close()
		p.cluster = nil
	}
	p.meter.Close()
}

// Trim implements Trimmer. It releases the picture, but keeps the position of the cursor.
func (p *placement) Trim(bool) {
	if p.source == nil {
		p.snap, p.pic = &watchers.DerivedSnapshot[placed]{}, &placed{}
		p.groups = groupCache{}
		p.lay.grid = newPlacedGrid(p.pic, p.lay.grid.across)
	}
}

func (p *placement) Sync() bool {
	if p.source == nil {
		return false
	}
	p.meter.Sync()
	p.ask()
	s := p.source.Snapshot()
	if s == p.snap || s.Gen == 0 && p.snap.Gen > 0 { // keep the old picture until there is a newer one
		return false
	}
	p.take(s)
	return true
}

// take shows a new picture. The cursor stays on its item or, if that has disappeared, at its position.
func (p *placement) take(s *watchers.DerivedSnapshot[placed]) {
	// While nodes and pods arrive, and after another filter, a missing item has not disappeared.
	loading := p.snap.Gen == 0 || p.podsState().Loading() || p.part(watchers.Key{GVR: kinds.Nodes()}).Loading()
	asked := s.Value.query.matcher != p.pic.query.matcher || s.Value.query.room != p.pic.query.room

	p.moved = p.moved && (s.Value.query.matcher == p.pic.query.matcher || p.filtered != nil || p.linked == nil)
	p.groups.advance(s.Value.query.matcher == p.pic.query.matcher)
	p.snap, p.pic = s, s.Value
	p.lay.grid = newPlacedGrid(p.pic, p.lay.grid.across)

	switch i, found := p.pic.index[p.cursor]; {
	case (loading || asked) && !p.moved:
		p.pos = p.pic.firstMatch()
		p.cursor, p.gone = p.pic.id(p.pos), false
	case found:
		p.pos, p.gone = i, false
	default:
		p.pos = max(0, min(p.pos, p.pic.len()-1))
		if p.gone = p.cursor != "" && !loading && !asked; !p.gone {
			p.cursor = p.pic.id(p.pos)
		}
	}
}

// goTo moves the cursor.
func (p *placement) goTo(i int) {
	if n := p.pic.len(); n > 0 {
		p.pos = max(0, min(i, n-1))
		p.cursor, p.gone, p.moved = p.pic.id(p.pos), false, true
	}
}

func (p *placement) Title() pane.Title {
	t := pane.Title{Name: safe.Lit("placement"), Scope: safe.String(cmp.Or(p.Opened.Namespace, "all namespaces")), Filter: safe.String(p.Expr.String())}
	if p.snap.Gen == 0 || views.IsUncollected(p.podsState()) {
		return t
	}
	t.Count = figure.Plural(len(p.pic.nodes), "node")
	if len(p.pic.nodes) < p.pic.allNodes {
		t.Count = figure.Count(len(p.pic.nodes)) + " of " + figure.Plural(p.pic.allNodes, "node")
	}
	if p.pic.query.matcher != nil { // the first line counts the pods
		return t
	}
	t.Count += ", " + figure.Plural(p.pic.pods.Total, "pod")
	if n := len(p.pic.pending); n > 0 {
		t.Count += fmt.Sprintf(" (%d pending)", n)
	}
	return t
}

func (p *placement) State() feed.State {
	if p.snap.Gen == 0 {
		return feed.State{Phase: feed.Connecting}
	}

	pods, nodes := p.podsState(), p.part(watchers.Key{GVR: kinds.Nodes()})
	hasOnlyPods := p.lacksNodes() || nodes.Phase == feed.Denied
	if hasOnlyPods && pods.Phase == feed.Live {
		return pods.With(nodes.Gap("nodes"))
	}
	if pods.Partial && p.snap.State.Phase == feed.Live { // the nodes would look emptier than they are
		return pods
	}

	state := p.snap.State
	state.ReadIn = pods.ReadIn // also if nodes are forbidden

	return state
}

// lacksNodes reports whether some or all nodes were not collected.
func (p *placement) lacksNodes() bool {
	return p.part(watchers.Key{GVR: kinds.Nodes()}).Lacks == coverage.NotCollected
}

// lacksPods reports whether some pods were not collected. What a node's pods request is then a lower bound.
func (p *placement) lacksPods() bool { return p.podsState().Lacks == coverage.NotCollected }

func (p *placement) podsState() feed.State {
	return p.part(watchers.Key{GVR: kinds.Pods(), Namespace: p.Opened.Namespace})
}

// part returns the state of one of the two sources.
func (p *placement) part(k watchers.Key) feed.State { return p.snap.States[k] }

// On implements views.onOne, because nodes and pods have different actions.
func (p *placement) On() string {
	switch n, pod := p.pic.at(p.pos); {
	case n != nil:
		return "nodes"
	case pod != nil:
		return "pods"
	}
	return ""
}

// SetFilter implements Filterer. It searches the names, zones, states, taints, conditions and labels of nodes, the namespaces, names
// and labels of pods, and the owners and reasons of pending ones.
func (p *placement) SetFilter(expr string) error {
	f, err := filter.Parse(expr)
	if err != nil {
		return err
	}
	if f.String() == p.Expr.String() {
		return nil
	}
	p.Expr, p.filtered = f, matchFilter(f)
	p.ask()
	return nil
}

func (p *placement) Do(in keymap.Intent) tea.Cmd {
	if document.Scroll(p, in) || in != keymap.Enter {
		return nil
	}
	if n, _ := p.pic.at(p.pos); n != nil && !p.gone {
		to, _ := kube.NodeKind().Down(n.Node)
		to.Namespace = p.Opened.Namespace
		return views.Open(to)
	}
	return views.Show("describe")(p)
}

var nodeResource, podResource = kinds.ResourceOf(kinds.Nodes()), kinds.ResourceOf(kinds.Pods())

// whyGone says why an action is not possible after the selected item has disappeared.
const whyGone = "the selected pod or node no longer exists"

// whyNoNodeObject is for a node that only pods name. A user who may not list nodes sees every node that way.
func whyNoNodeObject(n *placedNode) string {
	return fmt.Sprintf("pods are assigned to node %s, but the Node object is missing or unreadable", n.Node.Name)
}

func (p *placement) Object() (pane.Object, feed.Row, string) {
	switch n, pod := p.pic.at(p.pos); {
	case p.gone:
		return pane.Object{}, nil, whyGone
	case n != nil && n.Missing:
		return pane.Object{}, nil, whyNoNodeObject(n)
	case n != nil:
		return kube.ObjectOf(nodeResource, n.Node), n.Node, ""
	case pod != nil:
		return kube.ObjectOf(podResource, pod), pod, ""
	}
	return pane.Object{}, nil, ""
}

// Preview implements Previewer.
func (p *placement) Preview() (pane.Ref, string) { return views.Preview(p) }

func (p *placement) OtherSide() tea.Cmd  { return views.WithObject(p, p.env.KeyOf) }
func (p *placement) CrossCheck() tea.Cmd { return views.WithObject(p, p.env.CrossCheck) }

func (p *placement) CopyName() tea.Cmd {
	return views.WithObject(p, func(o pane.Object) tea.Cmd { return p.env.CopyName(o.Name) })
}

// Targets implements Actor.
func (p *placement) Targets(a actions.Action) ([]actions.Target, string) {
	n, pod := p.pic.at(p.pos)
	var t actions.Target
	what := "a node"
	if n != nil && !n.Missing {
		t = kube.TargetOf(nodeResource, n.Node)
	} else if pod != nil {
		t, what = kube.TargetOf(podResource, pod), "a pod"
	}
	switch {
	case p.gone:
		return nil, whyGone
	case n != nil && n.Missing:
		return nil, whyNoNodeObject(n)
	case n == nil && pod == nil:
		return nil, "nothing is selected"
	case a.AppliesTo(t):
		return []actions.Target{t}, ""
	}
	return nil, fmt.Sprintf("%s does not apply to %s", a.Title, what)
}

// Unmark implements Actor. Nothing can be marked.
func (p *placement) Unmark() {}

// The cursor moves as in a text (see [document.Scroll]). Nodes are next to each other in rows, with the pending pods below.

func (p *placement) Page(n int) { p.Move(n * max(1, p.lay.shown-1)) }
func (p *placement) Top()       { p.goTo(0) }
func (p *placement) Bottom()    { p.goTo(p.pic.len() - 1) }
func (p *placement) Left()      { p.goTo(p.pos - 1) }
func (p *placement) Right()     { p.goTo(p.pos + 1) }

// Move moves the cursor by n rows. Headings of zones do not count.
func (p *placement) Move(n int) {
	step, nodes, pos := 1, len(p.pic.nodes), p.pos
	if n < 0 {
		step, n = -1, -n
	}
	for range n {
		if pos >= nodes { // in the pending pods
			if pos+step >= p.pic.len() || pos+step < 0 {
				break
			}
			pos += step
			continue
		}
		row, col := p.lay.grid.place(pos)
		row += step
		if row >= 0 && row < p.lay.grid.rows() && p.lay.grid.row(row).heading {
			row += step
		}
		if row < 0 {
			break
		}
		if row >= p.lay.grid.rows() {
			if len(p.pic.pending) == 0 {
				break
			}
			pos = nodes
			continue
		}
		r := p.lay.grid.row(row)
		pos = min(r.from+col, r.to-1)
	}
	p.goTo(pos)
}

// Click implements Clicker. It selects an item, or opens it if it is already selected.
func (p *placement) Click(x, y int) tea.Cmd {
	i, ok := p.lay.hit(x, y)
	if !ok {
		return nil
	}
	if i == p.pos && !p.gone {
		return p.Do(keymap.Enter)
	}
	p.goTo(i)
	return nil
}

// nodeWords describes the problems of a node. It is empty if there are none.
func nodeWords(n *summary.NodePods) string {
	if n.Missing {
		return "no such node"
	}
	var w []string
	if !n.Node.Ready {
		w = append(w, "NotReady")
	}
	if n.Node.Cordoned {
		w = append(w, "cordoned")
	}
	for _, c := range n.Node.Conditions {
		if !strings.HasPrefix(c, "Ready") && (n.Node.Ready || !strings.HasSuffix(c, "=Unknown")) { // if a node does not report, all its conditions are unknown
			w = append(w, c)
		}
	}
	return strings.Join(w, ",")
}

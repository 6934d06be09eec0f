package placement

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"

	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// placed is an immutable picture of where pods run, prepared for drawing: filtered, flat, and indexed by identity. The goroutine of the
// watcher creates it.
type placed struct {
	query   query
	zones   []placedZone
	nodes   []placedNode // of all zones
	pending []*kinds.PodRow
	index   map[string]int // from identity to position: nodes first, then pending pods

	matches map[*summary.NodePods]nodeMatch // also of hidden nodes, for the next picture
	tally   tally
	reasons reasons

	allNodes int               // before filtering
	pods     summary.PodCounts // on visible nodes, and pending
	mostPods int               // on a single node
	domain   string            // that the names of all nodes end with
	names    int               // width of the longest name of a node, at most placedName
	words    int               // the same for their problems
}

// placedNode is a node with what is drawn of it.
type placedNode struct {
	*summary.NodePods
	match   nodeMatch
	load    kinds.Amount
	hasLoad bool
}

// placedZone is a zone, or the nodes with one value of a label.
type placedZone struct {
	name              string
	from, to          int          // range of its nodes
	load, allocatable kinds.Amount // of those that have a load
	unreadNodes       int          // only pods name them, so their labels are unknown
}

// Limits of the widths of a node's name and problems.
const (
	placedName  = 32
	placedWords = 14
)

// place creates the picture that a query asks for. It reuses what has not changed since before, the previous picture.
func place(pic *summary.Placement, q query, before *placed) *placed {
	p := &placed{query: q, allNodes: pic.Nodes, names: 2, words: len("NotReady"), nodes: make([]placedNode, 0, pic.Nodes), pending: pic.Pending}

	for _, zone := range pic.Zones {
		for _, n := range zone.Nodes {
			load, known := q.loadOf(n)
			p.nodes = append(p.nodes, placedNode{NodePods: n, load: load, hasLoad: known && !n.Node.Virtual})
		}
	}

	if q.matcher != nil {
		p.matchNodes(before)
		p.matchPending()
	}
	p.group()
	p.measure()
	p.reasons = explainPending(p.pending, pic, q, before.reasons)

	if p.index = before.index; !samePlaces(p, before) {
		p.index = make(map[string]int, p.len())
		for i := range p.len() {
			p.index[p.id(i)] = i
		}
	}

	return p
}

func (p *placed) matchNodes(before *placed) {
	matcher, zone := p.query.matcher, ""
	p.matches = make(map[*summary.NodePods]nodeMatch, len(p.nodes))

	for i := range p.nodes {
		n := &p.nodes[i]

		var known bool
		if n.match, known = before.matches[n.NodePods]; !known || before.query.matcher != matcher {
			n.match = matcher.match(n.NodePods)
		}

		if p.matches[n.NodePods] = n.match; n.match.found() {
			p.tally.nodes++
			p.tally.pods += n.match.count

			if n.Node.Zone != zone && n.Node.Zone != "" { // the nodes are still sorted by zone
				p.tally.zones, zone = p.tally.zones+1, n.Node.Zone
			}
		}
	}

	if matcher.narrows || len(p.nodes) > p.query.room && p.tally.nodes > 0 {
		p.nodes = slices.DeleteFunc(p.nodes, func(n placedNode) bool { return !n.match.found() })
	}
}

// matchPending puts the matching pending pods first.
func (p *placed) matchPending() {
	var matching, others []*kinds.PodRow

	for _, pod := range p.pending {
		if p.query.matcher.pod(pod) {
			matching = append(matching, pod)
		} else if !p.query.matcher.narrows {
			others = append(others, pod)
		}
	}

	p.pending, p.tally.pending = append(matching, others...), len(matching)
}

// groupOf returns "" for a node without the label.
func (q query) groupOf(n placedNode) string {
	if q.groupBy == "" {
		return n.Node.Zone
	}

	if value, ok := n.Node.Labels.Lookup(q.groupBy); ok {
		return cmp.Or(value, q.groupBy) // a role has no value
	}
	return ""
}

func (p *placed) group() {
	if p.query.groupBy != "" {
		groups := map[string][]placedNode{}
		for _, n := range p.nodes {
			name := p.query.groupOf(n)
			groups[name] = append(groups[name], n)
		}

		p.nodes = p.nodes[:0]
		for _, name := range slices.SortedFunc(maps.Keys(groups), summary.CompareZones) {
			p.nodes = append(p.nodes, groups[name]...)
		}
	}

	for i, n := range p.nodes {
		if name := p.query.groupOf(n); i == 0 || name != p.zones[len(p.zones)-1].name {
			p.zones = append(p.zones, placedZone{name: name, from: i})
		}

		zone := &p.zones[len(p.zones)-1]
		if n.Missing {
			zone.unreadNodes++
		}
		if zone.to = i + 1; n.hasLoad {
			zone.load, zone.allocatable = zone.load.Add(n.load), zone.allocatable.Add(n.Node.Allocatable)
		}
	}
}

func (p *placed) measure() {
	if len(p.nodes) > 1 {
		_, domain, _ := strings.Cut(p.nodes[0].Node.Name, ".")
		if p.domain = "." + domain; slices.ContainsFunc(p.nodes, func(n placedNode) bool { return !strings.HasSuffix(n.Node.Name, p.domain) }) {
			p.domain = ""
		}
	}

	for i, n := range p.nodes {
		p.pods.Add(n.Counts)
		p.mostPods = max(p.mostPods, len(n.Pods))
		p.names = max(p.names, min(len(p.shortName(&p.nodes[i])), placedName))

		if p.words = max(p.words, min(len(nodeWords(n.NodePods)), placedWords)); n.Missing {
			p.words = placedWords
		}
	}

	for _, pod := range p.pending {
		p.pods.Count(pod, 1)
	}
}

func (p *placed) shortName(n *placedNode) string { return strings.TrimSuffix(n.Node.Name, p.domain) }

// id is the name of a node whose object is missing, which has no UID.
func (n placedNode) id() string { return cmp.Or(n.Node.UID, n.Node.Name) }

// samePlaces reports whether two pictures have the same items at the same positions. That is so unless nodes or pending pods were added
// or removed.
func samePlaces(a, b *placed) bool {
	return slices.EqualFunc(a.nodes, b.nodes, func(m, n placedNode) bool { return m.id() == n.id() }) &&
		slices.EqualFunc(a.pending, b.pending, func(m, n *kinds.PodRow) bool { return m == n || m.ID() == n.ID() })
}

// pendingReason returns the scheduler's reason for a pending pod.
func pendingReason(p *kinds.PodRow) string {
	return cmp.Or(p.Unscheduled, p.Message, "no reason reported by the scheduler")
}

// len returns the number of items that can be selected.
func (p *placed) len() int { return len(p.nodes) + len(p.pending) }

// at returns the node or the pending pod at a position.
func (p *placed) at(i int) (*placedNode, *kinds.PodRow) {
	switch {
	case i < 0 || i >= p.len():
		return nil, nil
	case i < len(p.nodes):
		return &p.nodes[i], nil
	}
	return nil, p.pending[i-len(p.nodes)]
}

func (p *placed) id(i int) string {
	switch n, pod := p.at(i); {
	case n != nil:
		return "node/" + n.id()
	case pod != nil:
		return "pod/" + pod.ID()
	}
	return ""
}

// placedRow is a row of the grid: the heading of a zone, or as many nodes as fit next to each other.
type placedRow struct {
	zone     int
	heading  bool
	from, to int
}

// placedGrid computes the row of every node for a number of cards next to each other. It only stores sums over the zones, and computes
// the content of a row when needed.
type placedGrid struct {
	p      *placed
	across int
	starts []int // row of every zone's heading, and the total number of rows
}

func newPlacedGrid(p *placed, across int) placedGrid {
	g := placedGrid{p: p, across: max(1, across), starts: make([]int, 0, len(p.zones)+1)}
	at := 0
	for _, z := range p.zones {
		g.starts = append(g.starts, at)
		at += 1 + (z.to-z.from+g.across-1)/g.across
	}
	g.starts = append(g.starts, at)
	return g
}

func (g *placedGrid) rows() int { return g.starts[len(g.starts)-1] }

func (g *placedGrid) row(r int) placedRow {
	i := sort.Search(len(g.p.zones)-1, func(i int) bool { return g.starts[i+1] > r })
	z := g.p.zones[i]
	k := r - g.starts[i]
	if k == 0 {
		return placedRow{zone: i, heading: true}
	}
	from := z.from + (k-1)*g.across
	return placedRow{zone: i, from: from, to: min(z.to, from+g.across)}
}

// place returns the row of a node, and its position in the row.
func (g *placedGrid) place(node int) (row, col int) {
	i := sort.Search(len(g.p.zones)-1, func(i int) bool { return g.p.zones[i+1].from > node })
	k := node - g.p.zones[i].from
	return g.starts[i] + 1 + k/g.across, k % g.across
}

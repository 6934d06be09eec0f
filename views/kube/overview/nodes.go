package overview

import (
	"slices"
	"strings"
	"time"

	"fathom/analysis/capacity"
	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/theme"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
)

// nodeMap has the nodes by zone at every scale, so that drawing them costs no more than the cells on screen.
type nodeMap struct {
	zones    []zone
	all      zone // every node, for where there is no room for each zone
	ready    kube.NodeLoad
	free     kinds.Amount
	freeOn   int             // how many nodes take more pods
	measured kube.NodeLoad   // the nodes whose usage is known
	usage    *metrics.Usages // of the nodes; may be nil
	shows    string          // what the bars and cells stand for: "used", "requested", or "" if neither is known
	longest  int             // the width of the longest name on a tile

	down, degraded, cordoned int
}

type zone struct {
	name         string
	nodes, ready int
	level        theme.Style
	tiles        []tile              // none if the cluster has more than mostTiles nodes
	cells        [len(scales)][]cell // each stands for as many nodes as its scale says
}

// scales are how many nodes a cell can stand for.
var scales = [...]int{1, 2, 3, 5, 10, 20, 50, 100, 200, 500, 1000, 5000}

// mostTiles is more nodes than any screen can name.
const mostTiles = 300

// tile is a node that has room for its name.
type tile struct {
	cell
	node  *kinds.NodeRow
	name  string
	cause string       // what is the matter with it, if anything
	has   kinds.Amount // what is used or requested; see nodeMap.shows
}

// cell is the worst of some nodes.
type cell struct {
	level theme.Style
	use   int16 // the percentage of the CPU or of the memory, whichever is higher; negative if it is not known
}

func (c cell) with(o cell) cell {
	if a, b := list.Severity(c.level), list.Severity(o.level); b > a || b == a && o.level == theme.Default {
		c.level = o.level
	}
	return cell{c.level, max(c.use, o.use)}
}

// mapOf arranges nodes that are sorted by zone. allPods is whether requested has the pods of all namespaces.
func mapOf(nodes []*kinds.NodeRow, requested map[string]kinds.Amount, allPods bool, usage *metrics.Usages, now time.Time) nodeMap {
	m := nodeMap{usage: usage}
	m.ready, m.measured = kube.SumNodes(nodes, requested, usage)
	measures := usage != nil && usage.Current() && usage.Len() > 0
	if measures {
		m.shows = "used"
	} else if allPods {
		m.shows = "requested"
	}
	domain := sharedDomain(nodes)
	cells := make([]cell, len(nodes))
	ready, hasMachines := 0, slices.ContainsFunc(nodes, func(n *kinds.NodeRow) bool { return !n.Virtual })
	for i, n := range nodes {
		v := diagnosis.OfNode(n, now)
		t := tile{cell: cell{views.VerdictStyle(v), -1}, node: n, name: strings.TrimSuffix(n.Name, domain), cause: v.Cause, has: requested[n.Name]}
		known, isSummed, allocatable := allPods, true, n.Allocatable
		if n.Virtual { // it has no capacity, and its pods take none of the machines'
			isSummed, allocatable = !hasMachines, kinds.Amount{}
		}
		if measures && isSummed {
			var u metrics.Usage
			if u, known = usage.Of("", n.Name); known {
				t.has.MilliCPU, t.has.Memory = int64(u.MilliCPU), u.Memory
			}
		}
		if a := allocatable; known && !n.Lost && a.MilliCPU > 0 && a.Memory > 0 {
			t.use = int16(min(999, max(t.has.MilliCPU*100/a.MilliCPU, t.has.Memory*100/a.Memory)))
		}
		if i == 0 || n.Zone != nodes[i-1].Zone {
			m.zones = append(m.zones, zone{name: n.Zone, level: theme.Good})
		}
		z := &m.zones[len(m.zones)-1]
		z.nodes, z.level, cells[i] = z.nodes+1, worst(z.level, t.level), t.cell
		if len(nodes) <= mostTiles {
			z.tiles, m.longest = append(z.tiles, t), max(m.longest, len(t.name))
		}
		if n.Ready {
			z.ready++
			ready++
		}
		if n.Ready && isSummed {
			free := capacity.FreeOn(n, requested[n.Name])
			m.free, m.freeOn = m.free.Add(free), m.freeOn+int(min(free.Pods, 1))
		}
		m.count(n, v.Health)
	}
	m.all = zone{nodes: len(nodes), ready: ready, level: theme.Good, cells: scaled(cells)}
	for i := range m.zones {
		z := &m.zones[i]
		z.cells, cells = scaled(cells[:z.nodes]), cells[z.nodes:]
		m.all.level = worst(m.all.level, z.level)
	}
	return m
}

func (m *nodeMap) count(n *kinds.NodeRow, h finding.Health) {
	switch h {
	case finding.Down:
		m.down++
	case finding.Degraded:
		m.degraded++
	}
	if n.Cordoned {
		m.cordoned++
	}
}

// scaled returns cells at every scale.
func scaled(cells []cell) (out [len(scales)][]cell) {
	out[0] = cells
	for i := 1; i < len(scales); i++ {
		out[i] = make([]cell, 0, len(cells)/scales[i]+1)
		for some := range slices.Chunk(cells, scales[i]) {
			c := some[0]
			for _, o := range some[1:] {
				c = c.with(o)
			}
			out[i] = append(out[i], c)
		}
	}
	return out
}

// sharedDomain returns what follows the first dot in the names of all nodes, such as ".eu-central-1.compute.internal".
func sharedDomain(nodes []*kinds.NodeRow) string {
	if len(nodes) < 2 {
		return ""
	}
	_, domain, _ := strings.Cut(nodes[0].Name, ".")
	if domain = "." + domain; slices.ContainsFunc(nodes, func(n *kinds.NodeRow) bool { return !strings.HasSuffix(n.Name, domain) }) {
		return ""
	}
	return domain
}

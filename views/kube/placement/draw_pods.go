package placement

import (
	"cmp"
	"slices"
	"strconv"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views/kube"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// interest decides which pods keep their names when not all fit.
type interest uint8

const (
	routine interest = iota // on every node, or finished
	ordinary
	unhealthy
	failing
	highlighted
)

// podGroup is some replicas on one node that look the same.
type podGroup struct {
	pods     []*kinds.PodRow
	interest interest
}

func interestOf(pod *kinds.PodRow, matches bool) interest {
	switch {
	case matches:
		return highlighted
	case pod.Class == kinds.PodFailing:
		return failing
	case pod.Class != kinds.PodRunning && pod.Class != kinds.PodCompleted:
		return unhealthy
	case pod.Class == kinds.PodCompleted, pod.Owner.Kind == "DaemonSet", pod.Owner.Kind == "Node":
		return routine
	default:
		return ordinary
	}
}

// groupCache keeps the groups of the nodes that were drawn, since most stay the same from one picture to the next.
type groupCache struct {
	current, previous map[*summary.NodePods][]podGroup
}

// advance begins a new picture. The groups depend on what matches, so none survive a new matcher.
func (c *groupCache) advance(sameMatcher bool) {
	c.current, c.previous = nil, c.current
	if !sameMatcher {
		c.previous = nil
	}
}

func (c *groupCache) of(n *placedNode) []podGroup {
	if groups, ok := c.current[n.NodePods]; ok {
		return groups
	}

	groups, ok := c.previous[n.NodePods]
	if !ok {
		groups = groupPods(n)
	}

	if c.current == nil {
		c.current = map[*summary.NodePods][]podGroup{}
	}
	c.current[n.NodePods] = groups

	return groups
}

// groupPods returns the most interesting group first. It relies on the pods of a workload being next to each other.
func groupPods(n *placedNode) []podGroup {
	groups, workloadStart := make([]podGroup, 0, len(n.Pods)), 0

	for i, pod := range n.Pods {
		if i > 0 && (n.Pods[i-1].Namespace != pod.Namespace || n.Pods[i-1].BelongsTo() != pod.BelongsTo()) {
			workloadStart = len(groups)
		}

		interest, siblings := interestOf(pod, n.match.hasPod(i)), groups[workloadStart:]
		if at := slices.IndexFunc(siblings, func(g podGroup) bool { return g.interest == interest && g.pods[0].Class == pod.Class }); at >= 0 {
			siblings[at].pods = append(siblings[at].pods, pod)
		} else {
			groups = append(groups, podGroup{pods: slices.Clip(n.Pods[i : i+1]), interest: interest})
		}
	}

	slices.SortStableFunc(groups, func(a, b podGroup) int { return cmp.Or(int(b.interest)-int(a.interest), len(b.pods)-len(a.pods)) })
	return groups
}

// shortName leaves out what a controller has generated.
func (g podGroup) shortName() string {
	switch pod := g.pods[0]; {
	case len(g.pods) > 1:
		return pod.BelongsTo().Name + " (" + strconv.Itoa(len(g.pods)) + ")"
	case pod.Owner.Kind == "StatefulSet":
		return pod.Name
	default:
		return pod.BelongsTo().Name
	}
}

// naming says how the pods of a node are drawn: with names from some interest on, and otherwise as cells.
type naming struct {
	from interest
	full bool // each pod's own name, rather than its workload's
	most int  // if positive, only so many groups have a name
}

// namings are tried in this order.
var namings = []naming{
	{from: routine, full: true}, {from: ordinary, full: true}, {from: routine}, {from: ordinary}, {from: unhealthy},
	{from: unhealthy, most: 3}, {from: unhealthy, most: 2}, {from: unhealthy, most: 1},
}

// flow calls put with the position of each name and then of each cell, and reports whether all fit.
func (how naming) flow(groups []podGroup, w, h int, put func(x, y int, g podGroup, name string)) bool {
	x, y := 0, 0
	add := func(g podGroup, name string) bool {
		width := 1
		if name != "" {
			width = 2 + len(name) // valid names are ASCII
		}
		if x+width > w {
			x, y = 0, y+1
		}

		put(x, y, g, name)
		x += width + 2*min(1, len(name))
		return width <= w && y < h
	}

	for _, named := range []bool{true, false} {
		for rank, g := range groups {
			hasName := g.interest >= how.from && (how.most == 0 || rank < how.most)

			for i, pod := range g.pods {
				fits := true

				switch {
				case named != hasName:
				case !named:
					fits = add(g, "")
				case how.full:
					fits = add(g, pod.Name)
				case i == 0:
					fits = add(g, g.shortName())
				}

				if !fits {
					return false
				}
			}
		}
	}

	return true
}

// look returns the glyph of a group's pods, and the styles of that glyph and of their name.
func (p *placement) look(g podGroup) (glyph rune, style, nameStyle theme.Style) {
	class := g.pods[0].Class
	glyph, style = kube.ClassGlyph(p.env.Theme, class), kube.ClassStyle(class)

	switch {
	case g.interest == highlighted && class == kinds.PodRunning:
		return p.env.Theme.Glyphs().Mark, theme.Match, theme.Match
	case g.interest == highlighted:
		return glyph, style | theme.Reverse, theme.Match
	case g.interest >= unhealthy:
		return glyph, style, style
	case p.pic.tally.pods > 0: // so that the matches stand out
		return glyph, theme.Dim, theme.Dim
	case g.interest == routine:
		return glyph, style, theme.Dim
	default:
		return glyph, style, theme.Default
	}
}

// drawPods names as many of a node's pods as there is room for.
func (p *placement) drawPods(a draw.Area, n *placedNode) {
	switch {
	case a.W() == 0:
		return
	case len(n.Pods) == 0 && p.lacksPods():
		a.Text(0, 0, theme.Dim, safe.Lit("no collected pods"))
	case len(n.Pods) == 0 && p.Opened.Namespace == pane.AllNamespaces:
		a.Text(0, 0, theme.Dim, safe.Lit("no pods"))
	}

	groups := p.groups.of(n)
	for _, how := range namings {
		if p.lay.form != asLines || how.full && !p.lay.fullNames || !how.flow(groups, a.W(), a.H(), func(int, int, podGroup, string) {}) {
			continue
		}

		how.flow(groups, a.W(), a.H(), func(x, y int, g podGroup, name string) {
			glyph, style, nameStyle := p.look(g)
			a.Glyph(x, y, style, glyph)
			a.Text(x+2, y, nameStyle, safe.Bounded(name, len(name)))
		})
		return
	}

	p.drawPodCells(a, groups, len(n.Pods))
}

func (p *placement) drawPodCells(a draw.Area, groups []podGroup, pods int) {
	start := 0
	chart.Cells(a, 0, 0, a.W(), a.H(), pods, func(i int) (rune, theme.Style) {
		if i == start+len(groups[0].pods) {
			start, groups = i, groups[1:]
		}

		glyph, style, _ := p.look(groups[0])
		return glyph, style
	})
}

package placement

import (
	"fmt"
	"slices"
	"strings"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

func (p *placement) Draw(a draw.Area, focused bool) {
	if st := p.podsState(); views.IsUncollected(st) { // the nodes would look empty
		a.Text(1, 0, theme.Dim, safe.String(views.WhyUnavailable(st)))
		return
	}

	if a.W() <= 0 || a.H() <= 0 {
		return
	}
	p.fit(a.W(), a.H())
	l, nodes := &p.lay, len(p.pic.nodes)
	if p.pos < nodes {
		row, _ := l.grid.place(p.pos)
		l.reveal(row)
	} else {
		l.reveal(-1)
		k := p.pos - nodes
		l.ptop = max(min(l.ptop, k), k-l.pendH+1)
	}
	l.ptop = max(0, min(l.ptop, len(p.pic.pending)-l.pendH))
	p.drawHead(a)
	p.drawGrid(a.Sub(draw.Rect{Y: 1, W: a.W(), H: l.gridH}), focused)
	p.drawPending(a, focused)
	if l.detailH > 0 {
		list.Sentence(document.Padded(a), a.H()-l.detailH, l.detailH, theme.Default, p.describeSelected())
	}
}

// drawGrid draws the visible rows of zones and nodes. It does not access any others.
func (p *placement) drawGrid(a draw.Area, focused bool) {
	l := &p.lay
	l.shown = 0
	if len(p.pic.nodes) == 0 {
		a.Text(nodeGutter, 0, theme.Dim, p.emptyText())
		return
	}
	y := 0
	for r := l.top; r < l.grid.rows() && y < a.H(); r++ {
		row := l.grid.row(r)
		l.shown++
		if row.heading {
			p.drawGroup(a, y, &p.pic.zones[row.zone])
			y++
			continue
		}
		for i := row.from; i < row.to; i++ {
			c := a.Sub(draw.Rect{X: l.left + (i-row.from)*l.nodeW, Y: y, W: max(1, l.nodeW-1), H: l.nodeH})
			if l.form == asCells {
				glyph, style := p.nodeCell(&p.pic.nodes[i])
				c.Glyph(0, 0, style, glyph)
			} else {
				p.drawNode(c, &p.pic.nodes[i])
			}
			if i == p.pos {
				c.Cursor(0, focused, p.env.Theme)
			}
		}
		y += l.nodeH
	}
	g := p.env.Theme.Glyphs()
	if l.top > 0 {
		a.Glyph(a.W()-1, 0, theme.Border, g.ScrollUp)
	}
	if l.top+l.shown < l.grid.rows() || y > a.H() {
		a.Glyph(a.W()-1, a.H()-1, theme.Border, g.ScrollDown)
	}
}

func (p *placement) emptyText() safe.Text {
	st := p.part(watchers.Key{GVR: kinds.Nodes()})
	switch {
	case !p.isFiltered() || st.Phase == feed.Connecting:
		return safe.Lit("loading nodes…")
	case st.Phase == feed.Denied:
		return safe.Sprintf("forbidden: cannot %s nodes; no scheduled pods to show", st.Verb)
	case !p.Expr.IsEmpty() && len(p.pic.pending) == 0:
		return safe.Sprintf("no node or pod matches /%s; use one name, NAMESPACE/, a status or labels", p.Expr.String())
	case !p.Expr.IsEmpty():
		return safe.Sprintf("no node matches /%s; Esc shows all %d nodes", p.Expr.String(), p.pic.allNodes)
	}
	if p.lacksNodes() {
		return safe.Lit("nodes were not collected")
	}
	return safe.Lit("the cluster has no nodes")
}

// drawPending draws the pods without a node, and the scheduler's reasons.
func (p *placement) drawPending(a draw.Area, focused bool) {
	th, l := p.env.Theme, &p.lay
	if y := l.pendY - 1; y > l.gridH {
		x := a.Text(1, y, theme.Title, safe.Lit("Pending"))
		x = a.Text(x+1, y, theme.Dim, safe.Sprintf("%s without a node", figure.Plural(len(p.pic.pending), "pod")))
		a.Line(x+1, a.W(), y, th)
	}

	shown, names := p.pic.pending[l.ptop:l.ptop+l.pendH], 0
	for _, pod := range shown {
		names = min(a.W()*2/5, max(names, len(pod.Namespace)+1+len(pod.Name)))
	}

	for i, pod := range shown {
		line, style := a.Sub(draw.Rect{Y: l.pendY + i, W: a.W(), H: 1}), theme.Strong
		if l.ptop+i < p.pic.tally.pending {
			style = theme.Match
		}

		note := safe.Sprintf(" %s ", figure.Age(p.env.AsOf().Sub(pod.Created)))
		if rest := len(p.pic.pending) - l.ptop - len(shown); rest > 0 && i == len(shown)-1 {
			note = safe.Sprintf(" +%s pending ", figure.Count(rest))
		}

		line.Glyph(1, 0, kube.ClassStyle(pod.Class), kube.ClassGlyph(th, pod.Class))
		line.Text(nodeGutter, 0, style, draw.Apart(safe.String(pod.Namespace+"/"+pod.Name), nil, names))
		x, end := nodeGutter+names+1, a.W()-note.Width()
		line.TextAligned(x, 0, end-x, draw.Left, theme.Default, safe.Bounded(p.pic.reasons.of(pod), a.W()))
		line.Text(end, 0, theme.Dim, note)

		if len(p.pic.nodes)+l.ptop+i == p.pos {
			line.Cursor(0, focused, th)
		}
	}
}

// Summary implements pane.Summarizer: the matches or, without any, the number of pods in each class.
func (p *placement) Summary() []draw.Span {
	if matcher := p.pic.query.matcher; matcher != nil {
		return []draw.Span{
			{Text: draw.Apart(safe.String(matcher.label), nil, 24), Style: theme.Match}, {Text: safe.Sprintf(" %s", p.pic.tally.String())},
		}
	}

	return p.classCounts(kube.ClassOrder[:])
}

// classCounts returns a glyph and a text for each class that has pods.
func (p *placement) classCounts(classes []kinds.PodClass) (spans []draw.Span) {
	add := func(n int, class kinds.PodClass, word string) {
		if n > 0 {
			spans = append(spans,
				draw.Span{Text: safe.String(string(kube.ClassGlyph(p.env.Theme, class))), Style: kube.ClassStyle(class)},
				draw.Span{Text: safe.Sprintf(" %s %s  ", figure.Count(n), word), Style: theme.Dim})
		}
	}

	for _, class := range classes {
		if add(p.pic.pods.ByClass[class], class, class.String()); class == kinds.PodFailing {
			add(p.pic.pods.Failed, class, "failed")
		}
	}

	return spans
}

func (p *placement) drawHead(a draw.Area) {
	load, spans := safe.String(p.describeLoad(false)), p.Summary()
	isCrowded := draw.SpansWidth(spans)+load.Width()+3 > a.W()

	switch {
	case p.pic.query.matcher == nil:
		problems := p.classCounts(kube.ClassOrder[:slices.Index(kube.ClassOrder[:], kinds.PodRunning)])
		if draw.SpansWidth(problems)+moreCounts.Text.Width()+load.Width()+2 > a.W() { // they matter more than the whole legend
			load = safe.String(p.describeLoad(true))
		}
		spans = wholeCounts(spans, a.W()-load.Width()-2)
	case isCrowded && p.filtered == nil:
		load = safe.String(p.describeLoad(true))
		spans = []draw.Span{{Text: safe.String(p.pic.tally.String())}} // the other panes name the selection
	}
	end := a.W() - load.Width() - 1

	a.Spans(1, 0, end-1, spans)
	a.Text(end, 0, theme.Header, load)
}

// moreCounts stands for the counts that do not fit.
var moreCounts = draw.Span{Text: safe.Lit("…  "), Style: theme.Dim}

// wholeCounts drops the last counts that do not fit, because a number without its word means nothing. Each count is a glyph and a text.
func wholeCounts(spans []draw.Span, width int) []draw.Span {
	const spansPerCount = 2

	if draw.SpansWidth(spans) <= width {
		return spans
	}

	for len(spans) > 0 && draw.SpansWidth(spans)+moreCounts.Text.Width() > width {
		spans = spans[:len(spans)-spansPerCount]
	}

	return append(spans, moreCounts)
}

// describeSelected is for the lines at the bottom.
func (p *placement) describeSelected() string {
	switch n, pod := p.pic.at(p.pos); {
	case p.gone:
		return whyGone
	case n != nil:
		return p.describeNode(n)
	case pod != nil:
		return fmt.Sprintf("%s/%s · %s · %s", pod.Namespace, pod.Name, kube.Owner(pod.Workload), pendingReason(pod))
	default:
		return ""
	}
}

func (p *placement) describeNode(n *placedNode) string {
	parts := []string{n.Node.Name}
	if !n.Missing {
		parts = append(parts, n.Node.Status)
	}
	if gauges := p.gauges(n.load, n.Node.Allocatable); n.hasLoad && p.lay.form != asLines {
		parts = append(parts, fmt.Sprintf("cpu %s, mem %s", gauges[0].gauge.Label, gauges[1].gauge.Label))
	}
	if len(n.Node.Conditions) > 0 {
		parts = append(parts, strings.Join(n.Node.Conditions, ", "))
	}
	if len(n.Node.Taints) > 0 {
		parts = append(parts, "taints "+strings.Join(kube.TaintList(n.Node.Taints), ", "))
	}
	if len(n.Pods) > 0 && p.lay.nodeH == 1 {
		parts = append(parts, describeWorkloads(p.groups.of(n)))
	}

	return strings.Join(parts, " · ")
}

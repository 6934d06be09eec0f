package preview

import (
	"slices"
	"time"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
)

// fact is a line of a preview, with a name and a text. All texts are untrusted.
type fact struct {
	name  string // dim, on the left; empty if the fact continues the previous one
	text  string
	style theme.Style
	gauge *chart.Gauge // instead of the text
	lines []string     // further lines below it, as far as there is space
}

// previewLine is a line of a preview. over is drawn over its beginning, in its own style.
type previewLine struct {
	left      safe.Text // dim: an age, or the name of a fact
	x         int
	text      safe.Text
	style     theme.Style
	over      safe.Text
	overStyle theme.Style
	gauge     *chart.Gauge
	graphs    *graphs // they begin in this line
}

// graphs take several lines of a sheet.
type graphs struct {
	all              []chart.Graph
	x, w, h, columns int
}

func (l *previewLine) draw(a draw.Area, th *theme.Theme, y int) {
	a.Text(0, y, theme.Dim, l.left)
	a.Text(l.x, y, l.style, l.text)
	a.Text(l.x, y, l.overStyle, l.over)
	if l.gauge != nil {
		chart.Bar(a, th, l.x, y, min(a.W()-l.x, mostGauge), *l.gauge)
	}
	if g := l.graphs; g != nil {
		chart.Grid(a.Sub(draw.Rect{X: g.x, Y: y, W: g.w, H: g.h}), th, g.all, g.columns)
	}
}

// mostGauge limits the width of a bar with its numbers, because longer bars are harder to read.
const mostGauge = 52

// sheet arranges text in lines of a given width.
type sheet struct {
	w       int
	airy    bool // there is space for blank lines
	crowded bool // the log can use the room of flat graphs
	now     time.Time
	lines   []previewLine
}

// gap adds a blank line between two parts, if there is space.
func (t *sheet) gap() {
	if n := len(t.lines); t.airy && n > 0 && t.lines[n-1] != (previewLine{}) {
		t.lines = append(t.lines, previewLine{})
	}
}

func (t *sheet) heading(s string) {
	t.lines = append(t.lines, previewLine{text: safe.String(s), style: theme.Header})
}

// say wraps a sentence into lines that begin at x. The sentence begins with lead, which has its own style. An empty sentence uses no
// line.
func (t *sheet) say(x int, leadStyle theme.Style, lead string, style theme.Style, s string) {
	if s = lead + s; s == "" {
		return
	}
	for i, row := range draw.Wrap(s, max(1, t.w-x)) {
		l := previewLine{x: x, text: row, style: style}
		if i == 0 && lead != "" {
			l.over, l.overStyle = safe.String(lead).Truncate(row.Width()), leadStyle
		}
		t.lines = append(t.lines, l)
	}
}

// The size of the smallest graph that can be read.
const leastGraphW, leastGraphH = 26, 5

// draw adds graphs in at most room lines, each at most most lines high: side by side in a sheet that is wide or low,
// otherwise below each other. Without room for them, it adds nothing.
func (t *sheet) draw(all []chart.Graph, room, most int) {
	const goodW = 45
	if t.airy {
		room -= 2 // for the gaps
	}
	n := len(all)
	g := &graphs{all: all, w: t.w, h: min(room, n*most), columns: 1}
	if t.w >= n*goodW || room < n*leastGraphH {
		g.h, g.columns = min(room, most), n
	}
	if n == 0 || room < leastGraphH || t.w < g.columns*leastGraphW {
		return
	}
	if _, plotted := chart.SplitFlat(all); len(plotted) == 0 && t.crowded {
		g.h, g.columns = n, 1
	}
	t.gap()
	t.lines = append(t.lines, previewLine{graphs: g})
	t.lines = append(t.lines, slices.Repeat([]previewLine{{x: 1}}, g.h-1)...) // not empty, which would count as a gap
	t.gap()
}

// beside puts graphs into the right half of the lines from top on, in a sheet of which h lines are visible.
func (t *sheet) beside(all []chart.Graph, top, h int) {
	for len(t.lines) < top+leastGraphH {
		t.lines = append(t.lines, previewLine{x: 1})
	}
	t.lines[top].graphs = &graphs{all: all, x: t.w / 2, w: t.w - t.w/2, h: min(len(t.lines), h) - top, columns: len(all)}
}

// list lists facts with their names on the left. The space for further lines is shared equally between them.
func (t *sheet) list(facts []fact, room int) {
	const most = 16 // maximum width of a name
	x, blocks, label := 0, 0, 0
	for _, f := range facts {
		if f.gauge != nil {
			label = max(label, f.gauge.Label.Width())
		}
		x = max(x, min(safe.String(f.name).Width(), most)+2)
		if len(f.lines) > 0 {
			blocks++
		}
	}
	each := max(0, room-len(facts)) / max(1, blocks)
	for _, f := range facts {
		at := len(t.lines)
		if f.gauge != nil {
			g := *f.gauge
			g.LabelW = label // all bars have the same length
			t.lines = append(t.lines, previewLine{x: x, gauge: &g})
		} else {
			t.say(x, f.style, "", f.style, f.text)
		}
		if at < len(t.lines) {
			t.lines[at].left = safe.Bounded(f.name, x-1)
		}
		for i, l := range f.lines {
			if i == each {
				break
			}
			t.lines = append(t.lines, previewLine{x: 2, text: safe.Bounded(l, max(1, t.w-2)), style: theme.Default})
		}
	}
}

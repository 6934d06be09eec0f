package overview

import (
	"cmp"
	"fmt"
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Sizes of the overview, in cells.
const (
	overviewTwoColumns = 116 // inside the frame of a screen with 120 columns
	overviewGap        = 2   // between the columns
	overviewGutter     = 4   // the cursor, the glyph and the spaces after them
	overviewName       = 18  // the name of a fixed line
)

// overviewRow is one line of the screen.
type overviewRow struct {
	sec     *overviewSection
	line    *overviewLine // nil for a heading or a blank line
	heading bool
	list    bool
	more    int           // number of list lines that do not fit; Enter shows them
	hidden  theme.Style   // the worst level of these
	rest    int           // the same, but at the end of the last line because there is no line left for it
	picture *overviewLine // the bar of a line, on a line of its own
	text    safe.Text     // part of the detail of the line above, if it does not fit next to it
	cells   [3]int        // for a list line: the widths of what precedes the name, and of the two columns after it
	below   bool          // the detail is on the following lines
	shown   int           // for a fixed line: how much of its list is shown
}

// id identifies the line for the cursor.
func (r overviewRow) id() string {
	switch {
	case r.more > 0:
		return "more/" + r.sec.key
	case r.line == nil:
		return ""
	}
	return r.line.id
}

// severity says how bad the state of the line is, as [list.Severity].
func (r overviewRow) severity() int {
	switch {
	case r.more > 0:
		return list.Severity(r.hidden)
	case r.line == nil:
		return 0
	}
	return list.Severity(r.line.level)
}

// overviewColumn is a column of the screen, which scrolls independently.
type overviewColumn struct {
	x, w int // with a margin of one cell at the right
	rows []overviewRow
	top  int
}

// overviewLayout contains the positions of everything at one size.
type overviewLayout struct {
	verdict []draw.Span
	cols    []overviewColumn
	h       int // of the columns
}

// arrange computes the layout. open contains the sections that show their whole list.
func arrange(secs []overviewSection, verdict []draw.Span, w, h int, open map[string]bool) overviewLayout {
	lay := overviewLayout{verdict: verdict, h: max(0, h-1)}
	if w < overviewTwoColumns {
		all := make([]*overviewSection, len(secs))
		for i := range secs {
			all[i] = &secs[i]
		}
		lay.cols = []overviewColumn{{w: w, rows: stackUp(all, w-1, lay.h, true, open)}}
		return lay
	}
	var left, right []*overviewSection
	for i := range secs {
		switch secs[i].key {
		case "workloads", "capacity", "warnings":
			right = append(right, &secs[i])
		default:
			left = append(left, &secs[i])
		}
	}
	lw := (w - overviewGap) / 2
	if len(right) == 0 {
		lw = w
	}
	lay.h = max(0, h-2) // with a blank line below the verdict
	lay.cols = []overviewColumn{{w: lw, rows: stackUp(left, lw-1, lay.h, false, open)}}
	if len(right) > 0 {
		rw := w - lw - overviewGap
		lay.cols = append(lay.cols, overviewColumn{x: lw + overviewGap, w: rw, rows: stackUp(right, rw-1, lay.h, false, open)})
	}
	return lay
}

// lowPane is the height below which lists only show their important lines.
const lowPane = 30

// leastMore is the number of hidden lines from which on a line is used to say how many there are.
const leastMore = 3

// mostText is the maximum number of lines for the detail of a list line.
const mostText = 3

// leastDetail is the room, in cells, from which on the beginning of a detail is worth showing.
const leastDetail = 16

// firstTwo returns the name and the status of a list line, in the order on screen.
func (s *overviewSection) firstTwo(l *overviewLine) (first, second string) {
	if s.swap {
		return l.status, l.name
	}
	return l.name, l.status
}

// cells returns the widths of the columns before the details, in w cells. If there are few details, these columns are wider.
func (s *overviewSection) cells(n, w int, alone bool) [3]int {
	most := [2]int{w * 2 / 5, w}
	if alone {
		most[0] = w * 3 / 5
	}
	var out [3]int
	detail := 0 // the longest one
	for i := range s.list[:n] {
		l := &s.list[i]
		first, _ := s.firstTwo(l)
		out[0] = max(out[0], safe.Bounded(l.lead, 8).Width())
		out[1] = max(out[1], min(safe.Bounded(first, 80).Width(), most[0]))
		detail = max(detail, safe.Bounded(l.detail, 300).Width())
	}
	all := 0
	for i := range s.list[:n] {
		l := &s.list[i]
		_, second := s.firstTwo(l)
		w2 := min(safe.Bounded(second, 80).Width(), most[1])
		all = max(all, w2)
		if d := safe.Bounded(l.detail, 300).Width(); d > 0 && room([3]int{out[0], out[1], w2}, w) <= d { // others need no column
			out[2] = max(out[2], w2)
		}
	}
	if out[2] == 0 {
		out[2] = all
	}
	left := max(0, room([3]int{out[0], out[1]}, w))
	if !alone { // the second column shrinks for the details, but keeps a minimum
		left = min(left, max(w*3/10, left-detail-2))
	}
	if lack := out[2] - left; alone && lack > 0 { // names are shortened first, because they stay distinguishable
		lack = min(lack, max(0, out[1]-w*2/5))
		out[1], left = out[1]-lack, left+lack
	}
	out[2] = min(out[2], left)
	return out
}

// room returns how much of w cells is left for the detail.
func room(cells [3]int, w int) int {
	x := overviewGutter + 2
	for i, n := range cells {
		if n > 0 {
			x += n + min(i+1, 2) // one space after the first column, two after the others
		}
	}
	return w - x
}

// below returns the details of the first n list lines that do not fit next to them, each wrapped into at most most lines of w cells.
func (s *overviewSection) below(n, w, most int) (lines [][]safe.Text, all int) {
	lines = make([][]safe.Text, n)
	beside := room(s.cells(n, w, true), w)
	for i := range lines {
		if d := s.list[i].detail; d != "" && safe.Bounded(d, 300).Width() > beside {
			lines[i] = list.Broken(d, w-overviewGutter-2, most)
			all += len(lines[i])
		}
	}
	return lines, all
}

// cut reports whether the detail of a line does not fit next to it.
func (s *overviewSection) cut(i, w int) bool {
	return !s.beside(w) && s.list[i].detail != "" && safe.Bounded(s.list[i].detail, 300).Width() > room(s.cells(len(s.list), w, true), w)
}

// beside reports whether all details fit next to their list lines.
func (s *overviewSection) beside(w int) bool {
	beside := room(s.cells(len(s.list), w, false), w)
	return !slices.ContainsFunc(s.list, func(l overviewLine) bool { return l.detail != "" && safe.Bounded(l.detail, 300).Width() > beside })
}

// stackUp arranges sections below each other. It distributes the remaining lines among their lists in turn, and then uses the rest for
// details. The details of a section are either all below their lines or all next to them.
func stackUp(secs []*overviewSection, w, h int, compact bool, open map[string]bool) []overviewRow {
	room := h
	want, give := make([]int, len(secs)), make([]int, len(secs))
	had := make([]int, len(secs)) // lines reserved for details
	heads := make([][]overviewLine, len(secs))
	all := 0
	for _, s := range secs {
		all += len(s.head) + min(s.compact, len(s.list))
	}
	for i, s := range secs {
		heads[i] = s.head
		if compact && all > h && s.brief != nil {
			heads[i] = s.brief
		}
		room -= len(heads[i])
		if !compact {
			room -= min(i, 1) + 1 // for a blank line and a heading
			for j := range heads[i] {
				if heads[i][j].stack != nil {
					room--
				}
			}
		}
		want[i] = len(s.list)
		if compact && h < lowPane {
			want[i] = min(s.compact, len(s.list))
		} else {
			give[i] = min(s.always, want[i])
		}
		room -= give[i]
	}
	for again := true; again && room > 0; {
		again = false
		for i := range secs {
			cost := 1
			if give[i] < want[i] && secs[i].texts && !compact && secs[i].cut(give[i], w) {
				cost = 2
			}
			if give[i] < want[i] && room >= cost {
				give[i]++
				had[i] += cost - 1
				room -= cost
				again = true
			}
		}
	}
	for i, s := range secs {
		if open[s.key] { // the column scrolls, and the other sections stay as they are
			want[i] = len(s.list)
			give[i] = want[i]
		}
	}
	texts := make([][][]safe.Text, len(secs))
	for i, s := range slices.Backward(secs) { // problems of pods are more important than details of etcd members
		if open[s.key] && !s.beside(w) {
			texts[i], _ = s.below(give[i], w, 1)
			continue
		}
		for most := mostText; most > 0 && !s.beside(w); most-- {
			if lines, n := s.below(give[i], w, most); n <= room+had[i] {
				texts[i] = lines
				room -= n - had[i]
				break
			}
		}
	}
	var rows []overviewRow
	for i, s := range secs {
		if !compact {
			if i > 0 {
				rows = append(rows, overviewRow{})
			}
			rows = append(rows, overviewRow{sec: s, heading: true})
		}
		for j := range heads[i] {
			l := &heads[i][j]
			rows = append(rows, overviewRow{sec: s, line: l, shown: give[i]})
			if !compact && l.stack != nil {
				rows = append(rows, overviewRow{sec: s, picture: l})
			}
		}
		n, hidden := give[i], want[i]-give[i]
		more := hidden > 0 && n >= leastMore
		if more { // the last line says how many more there are
			n--
		}
		cells := s.cells(give[i], w, texts[i] != nil)
		for j := range n {
			r := overviewRow{sec: s, line: &s.list[j], list: true, cells: cells}
			if texts[i] == nil {
				rows = append(rows, r)
				continue
			}
			r.below = len(texts[i][j]) > 0
			rows = append(rows, r)
			for _, t := range texts[i][j] {
				rows = append(rows, overviewRow{sec: s, text: t})
			}
		}
		switch {
		case more:
			r := overviewRow{sec: s, list: true, more: hidden + 1}
			for _, l := range s.list[n:want[i]] {
				r.hidden = worst(r.hidden, l.level)
			}
			rows = append(rows, r)
		case hidden > 0 && n > 0:
			rows[len(rows)-1].rest = hidden
		}
	}
	return rows
}

// find returns the position of a line.
func (lay *overviewLayout) find(id string) (col, row int, ok bool) {
	if id == "" {
		return 0, 0, false
	}
	for c := range lay.cols {
		for r := range lay.cols[c].rows {
			if lay.cols[c].rows[r].id() == id {
				return c, r, true
			}
		}
	}
	return 0, 0, false
}

// overviewProblem is the position of a line about something that is wrong.
type overviewProblem struct{ severity, col, row int }

// problems returns the lines about problems, worst first. A fixed line that only summarises them is not among them.
func (lay *overviewLayout) problems() []overviewProblem {
	var out []overviewProblem
	for c := range lay.cols {
		listed := map[*overviewSection]int{} // the worst problem in the list of a section
		for r, row := range slices.Backward(lay.cols[c].rows) {
			bad := row.severity()
			if row.list {
				listed[row.sec] = max(listed[row.sec], bad)
			}
			if bad >= list.Severity(theme.Warn) && (row.list || listed[row.sec] < bad) {
				out = append(out, overviewProblem{bad, c, r})
			}
		}
	}
	slices.SortFunc(out, func(a, b overviewProblem) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.col, b.col), cmp.Compare(a.row, b.row))
	})
	return out
}

// near returns the selectable line that is nearest to a position in a column.
func (lay *overviewLayout) near(col, row int) (int, bool) {
	rows := lay.cols[col].rows
	for d := range len(rows) + 1 {
		for _, r := range [2]int{row + d, row - d} {
			if r >= 0 && r < len(rows) && rows[r].id() != "" {
				return r, true
			}
		}
	}
	return 0, false
}

// show scrolls a column until a row is visible. For the first row, that includes the headings above it.
func (c *overviewColumn) show(row, h int) {
	c.top = max(min(c.top, row), row-h+1)
	c.top = max(0, min(c.top, len(c.rows)-h))
	if row < h && row == slices.IndexFunc(c.rows, func(r overviewRow) bool { return r.id() != "" }) {
		c.top = 0
	}
}

// verdict says in one line whether the cluster is healthy and, if not, where to look.
func (d *overviewData) verdict(th *theme.Theme, secs []overviewSection) []draw.Span {
	level := theme.Good
	var issues, unseen, waiting string
	for pass := 4; pass >= 2; pass-- { // worst first
		for i := range secs {
			s := &secs[i]
			if list.Severity(s.level()) != pass {
				continue
			}
			level = worst(level, s.level())
			if s.level() == theme.Pending {
				waiting = kube.JoinWith(waiting, ", ", s.key)
			} else if s.issue != "" {
				issues = kube.JoinWith(issues, ", ", s.issue)
			}
		}
	}
	for i := range secs {
		if s := &secs[i]; s.unseen != "" && s.level() != theme.Pending {
			unseen = kube.JoinWith(unseen, ", ", fmt.Sprintf("%s (%s)", s.key, s.unseen))
		}
	}
	style, text := level, ""
	switch {
	case issues != "":
		text = issues
	case waiting != "":
		style, text = theme.Pending, "asking the cluster"
	case blind(secs):
		style, text = theme.Warn, "nothing can be seen here"
		if d.part(watchers.Key{GVR: kinds.Pods(), Namespace: d.namespace}).Phase == feed.Denied {
			text, unseen = "You may not list pods in "+cmp.Or(d.namespace, "all namespaces")+". Try :overview -n NAME", ""
		}
	case unseen != "" || !d.api || d.etcd == nil:
		style, text = theme.Good, "no problems in what you may see"
	default:
		style, text = theme.Good, "all is well"
	}
	out := []draw.Span{{Text: safe.Sprintf(" %c ", th.StateGlyph(style)), Style: style}, {Text: safe.Bounded(text, 300), Style: style | theme.Bold}}
	if unseen != "" {
		out = append(out, draw.Span{Text: safe.Sprintf("   not seen: %s", unseen), Style: theme.Dim})
	}
	return out
}

// permitted returns the sections without those of which the user may see nothing.
func permitted(secs []overviewSection) []overviewSection {
	return slices.DeleteFunc(secs, func(s overviewSection) bool {
		return !slices.ContainsFunc(s.head, func(l overviewLine) bool { return l.status != "denied" })
	})
}

// blind reports whether no section shows what is running in the cluster. A healthy API server does not say anything about that.
func blind(secs []overviewSection) bool {
	for i := range secs {
		switch s := &secs[i]; s.key {
		case "etcd":
			if len(s.head) > 0 && s.head[0].ref != nil && s.unseen == "" {
				return false
			}
		case "nodes", "pods", "workloads", "warnings":
			if s.unseen == "" {
				return false
			}
		}
	}
	return true
}

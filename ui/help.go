package ui

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
)

// helpOverlay lists the keys that work here. It is generated from the key map.
type helpOverlay struct {
	rows [][]draw.Span
	scroller
}

func newHelp(m *Model) *helpOverlay {
	h := &helpOverlay{}
	ro := m.o.Opener.Identity().ReadOnly
	row := func(key, help string) []draw.Span {
		return []draw.Span{{Text: safe.Sprintf("%-16s ", key), Style: theme.Key}, {Text: safe.String(help)}}
	}
	for _, g := range m.o.Keys.Help(m.scopes()) {
		if len(h.rows) > 0 {
			h.rows = append(h.rows, nil)
		}
		h.rows = append(h.rows, []draw.Span{{Text: safe.String(g.Title), Style: theme.Title}})
		for _, b := range without(m.extras(), g.Bindings) {
			keys, help := strings.Join(b.Keys, " "), b.Help
			if ns := m.favourite(b.Intent); ns != "" {
				help = "namespace " + ns
			} else if strings.HasPrefix(string(b.Intent), favourite) { // those after it have none either
				h.rows = append(h.rows, row(keys+" to 9", "the namespaces that you use next"))
				break
			}
			r := row(keys, help)
			if b.Refused() && ro {
				r = append(r, draw.Span{Text: safe.Lit("  (refused: read-only)"), Style: theme.Dim})
			}
			h.rows = append(h.rows, r)
		}
	}
	group := ""
	for _, e := range m.extras() {
		if e.Group != group {
			group = e.Group
			h.rows = append(h.rows, nil, []draw.Span{{Text: safe.String(group), Style: theme.Title}})
		}
		key := e.Key
		if key == "" {
			key = "; " + e.Name
		}
		h.rows = append(h.rows, row(key, e.Help))
	}
	if views := m.o.Opener.Views(); len(views) > 0 {
		h.rows = append(h.rows, nil, []draw.Span{{Text: safe.Lit("Views"), Style: theme.Title}})
		for _, v := range views {
			h.rows = append(h.rows, row(":"+v.Name, v.Help))
		}
	}
	return h
}

func (h *helpOverlay) key(m *Model, k tea.KeyPressMsg) tea.Cmd {
	switch k.String() {
	case "esc", "q", "?", "enter":
		m.overlay = nil
	default:
		b, _ := m.o.Keys.Lookup([]keymap.Scope{keymap.Scroll, keymap.Global}, k.String())
		if b.Intent == "global.command" { // whoever reads of a view wants to open it
			m.overlay = nil
			return m.do(b)
		}
		h.scroll(b.Intent)
	}
	return nil
}

func (h *helpOverlay) draw(m *Model, a draw.Area) {
	a.Clear()
	// Use as many columns as fit. The list is read down, then across.
	const least = 58
	cols := max(1, (a.W()-2)/least)
	h.page, h.lines = max(0, a.H()-2)*cols, len(h.rows)
	h.clamp() // the screen may have become larger
	right := []draw.Span{{Text: safe.Lit(" Esc closes "), Style: theme.Dim}}
	if len(h.rows) > h.page {
		right = []draw.Span{{Text: safe.Sprintf(" %d-%d of %d lines, arrows scroll, Esc closes ", h.top+1, min(h.top+h.page, len(h.rows)), len(h.rows)), Style: theme.Dim}}
	}
	in := a.Box([]draw.Span{{Text: safe.Lit(" help "), Style: theme.Title}}, right, true, m.o.Theme)
	x, shown := 1, h.columns(cols, in.H())
	for i, w := range widths(shown, in.W()-2) {
		for y, r := range shown[i] {
			in.Spans(x, y, w, r)
		}
		x += w + helpGap
	}
}

// columns distributes the visible rows among columns of a height. If all rows are visible, no group is divided if possible, and the
// columns are about equally long.
func (h *helpOverlay) columns(cols, height int) [][][]draw.Span {
	var out [][][]draw.Span
	for least := (len(h.rows) + cols - 1) / cols; least <= height; least++ {
		out = out[:0]
		for rows := h.rows; len(rows) > 0; {
			end := len(rows)
			if end > least {
				for end = least; end > 0 && rows[end] != nil; end-- { // a blank row is between two groups
				}
			}
			out = append(out, rows[:end])
			if rows = rows[min(len(rows), end+1):]; end == 0 {
				break
			}
		}
		if len(out) <= cols && len(out[len(out)-1]) > 0 {
			return out
		}
	}
	return slices.Collect(slices.Chunk(h.rows[h.top:min(len(h.rows), h.top+h.page)], max(1, height)))
}

// helpGap is the number of blanks between two columns.
const helpGap = 3

// widths divides a width among columns. Those that need less than their share leave the rest to the others.
func widths(cols [][][]draw.Span, left int) []int {
	out, order := make([]int, len(cols)), make([]int, len(cols))
	for i, rows := range cols {
		for _, r := range rows {
			out[i] = max(out[i], draw.SpansWidth(r))
		}
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return out[a] - out[b] })
	left -= (len(cols) - 1) * helpGap
	for k, i := range order {
		out[i] = min(out[i], left/(len(cols)-k))
		left -= out[i]
	}
	return out
}

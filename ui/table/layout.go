package table

import (
	"cmp"
	"slices"
)

const (
	gutter = 2 // for the cursor's sign and the mark
	gap    = 2 // between columns
	margin = 2 // at the right, for the scrollbar

	maxSqueeze = 8 // cells that other columns give up for one with a brief form

	unbounded = 1 << 20

	minor = 5 // columns with this priority or above are dropped before names and long texts are shortened
)

// place is the position of a column on the screen.
type place struct {
	col   int
	x, w  int
	brief bool // see [Column.Brief]
}

// major reports whether a column holds names or long texts, which are shortened only when no minor column is left.
func (t *Table) major(col int) bool {
	c := &t.cols[col]
	return (c.Names || c.Flex) && c.Priority < minor
}

// declared returns the preferred width of a column, whatever it contains.
func (t *Table) declared(col int) int {
	c := &t.cols[col]
	return max(c.Width, c.Min, c.titleW, 1)
}

// natural returns the preferred width of a column.
func (t *Table) natural(col int) int { return t.filled(col, t.declared(col)) }

// filled limits a width to what a column contains, so that short names leave their room to other columns.
func (t *Table) filled(col, width int) int {
	c := &t.cols[col]
	if !t.measured {
		return width
	}
	return min(width, max(c.widest, c.titleW, 1))
}

// least returns the minimum width of a column. With less room, the column is dropped.
func (t *Table) least(col int) int {
	c, n := &t.cols[col], t.natural(col)
	if c.Min > 0 {
		return min(n, c.Min)
	}
	return n
}

// usual returns the width at which nearly all texts of a column are complete: beyond it, names and long texts only take
// free room that no other column needs.
func (t *Table) usual(col int) int {
	switch c := &t.cols[col]; {
	case c.Names:
		return max(t.natural(col), min(44, t.most(col)))
	case c.Flex:
		return t.filled(col, max(t.declared(col), 40))
	}
	return t.most(col)
}

// whole returns the width at which no text of a column is cut, so that one with short texts does not take the room of others.
func (t *Table) whole(col int) int { return t.filled(col, t.most(col)) }

// most returns the width up to which a column uses free room.
func (t *Table) most(col int) int {
	c := &t.cols[col]
	if c.Flex {
		return unbounded
	}
	return t.filled(col, max(c.Max, t.declared(col)))
}

// Width returns the width of an area in which all columns have their preferred width.
func (t *Table) Width() int {
	w := gutter + margin - gap
	for i := range t.cols {
		w += t.declared(i) + gap
	}
	return w
}

// sampled is how many rows are measured. The others are measured when they are on screen and do not fit.
const sampled = 200

// measure finds out how much room the columns need, from rows that are spread evenly.
func (t *Table) measure() {
	n := t.src.Len()
	if t.measured || n == 0 {
		return
	}
	t.measured = true
	for i := range min(n, sampled) {
		row := i
		if n > sampled {
			row = i * n / sampled
		}
		for col := range t.cols {
			t.widen(col, t.src.Cell(row, col).Text.Width())
		}
	}
}

// Refit finds out anew how much room the columns need, if there is none for some of them. Call it now and then: what made a column wide may be gone.
func (t *Table) Refit() {
	if t.more {
		t.forget()
	}
}

func (t *Table) forget() {
	t.measured = false
	for i := range t.cols {
		t.cols[i].widest = 0
	}
}

// widen notes that a column contains a text of some width. It reports whether that changes anything.
func (t *Table) widen(col, width int) bool {
	c := &t.cols[col]
	if width <= c.widest {
		return false
	}
	c.widest = width
	return true
}

// layout places the columns in avail cells after the gutter. It sets t.places and t.more.
func (t *Table) layout(avail int) {
	t.fit(avail)
	if !t.more {
		t.hscroll = 0 // everything is visible, so there is nothing to scroll to
	}
	between := gap
	if t.hscroll > 0 {
		t.slide(avail)
	} else {
		between = t.reclaimPadding()
	}
	x := gutter
	for i := range t.places {
		t.places[i].x = x
		x += t.places[i].w + between
	}
}

// fit drops columns by priority until the rest fits, and distributes the remaining room among them.
func (t *Table) fit(avail int) {
	t.places, t.dropped = t.places[:0], t.dropped[:0]
	t.more = false
	need, spare, owed := -gap, 0, 0 // how much names and long texts can be shortened, and how much they were
	for i := range t.cols {
		w := t.least(i)
		if t.major(i) {
			w = t.natural(i)
			spare += w - t.least(i)
		}
		t.places = append(t.places, place{col: i, w: w})
		need += w + gap
	}
	for need > avail {
		drop := -1
		for i, p := range t.places {
			if pr := t.cols[p.col].Priority; pr > 0 && (drop < 0 || pr >= t.cols[t.places[drop].col].Priority) {
				drop = i
			}
		}
		if spare > 0 && (drop < 0 || t.cols[t.places[drop].col].Priority < minor) {
			need, spare, owed = need-spare, 0, spare
			for i := range t.places {
				t.places[i].w = t.least(t.places[i].col)
			}
			continue
		}
		if drop < 0 || t.cols[t.places[drop].col].Brief != "" && need-avail <= maxSqueeze {
			t.squeeze(t.places, avail)
			return
		}
		need -= t.places[drop].w + gap
		t.dropped = append(t.dropped, t.places[drop])
		t.places = append(t.places[:drop], t.places[drop+1:]...)
		t.more = true
	}
	// Dropping a wide column may have made room for a narrow one that was dropped before it.
	for i := len(t.dropped) - 1; i >= 0; i-- {
		p := t.dropped[i]
		if full := need + p.w + gap; full > avail || full+owed > avail && t.cols[p.col].Priority >= minor {
			continue
		}
		at, _ := slices.BinarySearchFunc(t.places, p.col, func(q place, col int) int { return cmp.Compare(q.col, col) })
		t.places = slices.Insert(t.places, at, p)
		need += p.w + gap
	}
	t.more = len(t.places) < len(t.cols)
	t.spread(avail - need)
}

// spread gives free room to the columns whose texts are cut.
func (t *Table) spread(rest int) {
	for _, limit := range []func(int) int{t.natural, t.usual, t.whole, t.most} {
		rest = t.grow(rest, t.ofNames(limit))
		rest = t.grow(rest, limit)
	}
}

// ofNames returns a limit that only lets columns of names grow, because they get free room before the others.
func (t *Table) ofNames(limit func(col int) int) func(col int) int {
	return func(col int) int {
		if t.cols[col].Names {
			return limit(col)
		}
		return 0
	}
}

// grow distributes cells evenly among the columns, up to their limits, and returns how many are left.
func (t *Table) grow(rest int, limit func(col int) int) int {
	for rest > 0 {
		hungry := 0
		for _, p := range t.places {
			if p.w < limit(p.col) {
				hungry++
			}
		}
		if hungry == 0 {
			break
		}
		share := max(1, rest/hungry)
		for i := range t.places {
			p := &t.places[i]
			n := max(0, min(share, rest, limit(p.col)-p.w))
			p.w += n
			rest -= n
		}
	}
	return rest
}

// squeeze reduces the widest columns until all fit, or are one cell wide each.
func (t *Table) squeeze(places []place, avail int) {
	need := -gap
	for _, p := range places {
		need += p.w + gap
	}
	for need > avail {
		widest, second := -1, 1
		for i, p := range places {
			switch {
			case widest < 0 || p.w > places[widest].w:
				if widest >= 0 {
					second = places[widest].w
				}
				widest = i
			case p.w > second:
				second = p.w
			}
		}
		if widest < 0 || places[widest].w <= 1 {
			return
		}
		n := min(need-avail, max(1, places[widest].w-second), places[widest].w-1)
		places[widest].w -= n
		need -= n
	}
}

// slide places the columns with priority 0, followed by the others in order, starting with number hscroll. It drops no
// column: those that do not fit are further to the right.
func (t *Table) slide(avail int) {
	t.places, t.dropped = t.places[:0], t.dropped[:0]
	t.more = false
	others := 0
	for i := range t.cols {
		if t.cols[i].Priority == 0 {
			t.places = append(t.places, place{col: i, w: t.natural(i)})
		} else {
			others++
		}
	}
	t.hscroll = min(t.hscroll, max(others, 1))
	skip := t.hscroll - 1
	t.squeeze(t.places, max(avail/2, min(avail*3/4, avail-gap-t.nth(skip)))) // names are more useful than many columns beside them
	for _, p := range t.places {
		avail -= p.w + gap
	}
	const useful = 4 // minimum number of cells for a column that is cut
	first := true
	for i := range t.cols {
		if t.cols[i].Priority == 0 {
			continue
		}
		if skip > 0 {
			skip--
			continue
		}
		w := t.natural(i)
		if w > avail {
			t.more = true
			if !first && avail < useful || avail <= 0 {
				break
			}
			w = avail
		}
		t.places = append(t.places, place{col: i, w: w})
		avail -= w + gap
		first = false
	}
	if t.hscroll >= others {
		t.more = false // this is the last column, cut or not
	}
	t.spread(avail + gap)
}

// nth returns the width of column n, counted from 0, of those that are scrolled.
func (t *Table) nth(n int) int {
	for i := range t.cols {
		if t.cols[i].Priority == 0 {
			continue
		}
		if n == 0 {
			return t.natural(i)
		}
		n--
	}
	return 0
}

// Left scrolls back by one column.
func (t *Table) Left() { t.hscroll = max(0, t.hscroll-1) }

// Right shows columns that did not fit at the last Draw. The first call shows all columns in order, and every further
// call scrolls by one. Columns with priority 0 stay.
func (t *Table) Right() {
	if t.more {
		t.hscroll++
		t.more = false // until the next Draw has determined it again
	}
}

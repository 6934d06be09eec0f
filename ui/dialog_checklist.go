package ui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
)

// checklist shows the items of a confirmation. After a change of the selection, the action is previewed again before it
// can be confirmed, because other items may depend on it.
type checklist struct {
	items   []actions.Item
	toggled map[int]bool // by index in items

	width   int    // for which the fields below were laid out
	rows    []line // without their check boxes
	boxRows []int  // the first row of each selectable item
	boxItem []int  // and its index in items
	cursor  int    // index in boxRows
	offset  int    // of rows in the dialog's text
}

func newChecklist(items []actions.Item) checklist {
	return checklist{items: items, toggled: map[int]bool{}}
}

func (c *checklist) changed() bool { return len(c.toggled) > 0 }

// appendTo adds the rows to a dialog's text.
func (c *checklist) appendTo(body []line, width int) []line {
	if len(c.items) == 0 {
		return body
	}
	if width != c.width {
		c.layOut(width)
	}

	c.offset = len(body) + 1
	return slices.Concat(body, []line{{}}, c.rows)
}

func (c *checklist) layOut(width int) {
	const boxWidth = len("> [x] ")

	verbWidth := 0
	for _, item := range c.items {
		verbWidth = max(verbWidth, len(item.Verb)+1)
	}
	room := width - boxWidth - verbWidth

	*c = checklist{items: c.items, toggled: c.toggled, cursor: c.cursor, width: width}
	noBox := draw.Span{Text: safe.String(strings.Repeat(" ", boxWidth))}

	for i, item := range c.items {
		if item.ID != "" {
			c.boxRows = append(c.boxRows, len(c.rows))
			c.boxItem = append(c.boxItem, i)
		}

		verb := item.Verb
		for _, spans := range wrapItem(item, room) {
			lead := []draw.Span{noBox, {Text: safe.String(fmt.Sprintf("%-*s", verbWidth, verb))}}
			c.rows = append(c.rows, line{spans: append(lead, spans...)})
			verb = ""
		}
	}
}

// wrapItem puts the note beside the name if it fits there, and otherwise below.
func wrapItem(item actions.Item, width int) [][]draw.Span {
	noteStyle := theme.Dim
	if item.ID != "" && !item.Selected {
		noteStyle = theme.Warn
	}

	var rows [][]draw.Span
	for _, part := range whole(item.Name, width, theme.Strong) {
		rows = append(rows, []draw.Span{{Text: part.text, Style: part.style}})
	}

	for i, part := range draw.Wrap(item.Note, width-2) {
		note := draw.Span{Text: safe.Sprintf("  %s", part), Style: noteStyle}
		if i == 0 && rows[0][0].Text.Width()+note.Text.Width() <= width {
			rows[0] = append(rows[0], note)
		} else if !part.IsEmpty() {
			rows = append(rows, []draw.Span{note})
		}
	}

	return rows
}

// visibleBoxes returns a range of boxRows, and moves the cursor into it.
func (c *checklist) visibleBoxes(view scroller) (from, to int) {
	from, _ = slices.BinarySearch(c.boxRows, view.top-c.offset)
	to, _ = slices.BinarySearch(c.boxRows, view.top+view.page-c.offset)

	if from < to {
		c.cursor = min(max(c.cursor, from), to-1)
	}

	return from, to
}

func (c *checklist) drawBoxes(in draw.Area, view scroller, cursor rune) {
	from, to := c.visibleBoxes(view)

	for i := from; i < to; i++ {
		y := c.offset + c.boxRows[i] - view.top
		if i == c.cursor {
			in.Glyph(1, y, theme.Strong, cursor)
		}

		box := safe.Lit("[ ]")
		if index := c.boxItem[i]; c.items[index].Selected != c.toggled[index] {
			box = safe.Lit("[x]")
		}
		in.Text(3, y, theme.Strong, box)
	}
}

// move scrolls by a row if the next item is not visible, so that no text is skipped.
func (c *checklist) move(view *scroller, step int) {
	from, to := c.visibleBoxes(*view)
	next := c.cursor + step

	if next < from || next >= to {
		view.top += step
		view.clamp()
		from, to = c.visibleBoxes(*view)
	}
	if next >= from && next < to {
		c.cursor = next
	}
}

func (c *checklist) toggle(view scroller) {
	if from, to := c.visibleBoxes(view); from == to {
		return
	}

	if index := c.boxItem[c.cursor]; c.toggled[index] {
		delete(c.toggled, index)
	} else {
		c.toggled[index] = true
	}
}

func (d *dialog) canSelect() bool {
	return d.stage == ready && !d.isExpanded && len(d.list.boxRows) > 0
}

// keyChecklist reports whether it has handled the key.
func (d *dialog) keyChecklist(in keymap.Intent) (tea.Cmd, bool) {
	switch {
	case !d.canSelect():
		return nil, false
	case in == keymap.DialogSelect:
		d.list.toggle(d.scroller)
	case in == keymap.Down:
		d.list.move(&d.scroller, 1)
	case in == keymap.Up:
		d.list.move(&d.scroller, -1)
	case in == keymap.DialogAnswer && d.list.changed():
		for index := range d.list.toggled {
			d.c.Checklist.Select(d.list.items[index].ID, !d.list.items[index].Selected)
		}
		return d.prepare(d.c.Value), true
	default:
		return nil, false
	}

	return nil, true
}

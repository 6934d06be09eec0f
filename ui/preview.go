package ui

import (
	"fmt"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// A preview is a second pane next to a list. It shows the selected object. It is opened only after the cursor has rested for a
// moment, so that moving through a list sends no requests. Until it has loaded, the previous preview stays, dimmed.

const (
	// rest is how long the cursor must stay on a row before its preview is read.
	rest = 200 * time.Millisecond
	// refreshEvery is the minimum time between two reads of an object that keeps changing.
	refreshEvery = 2 * time.Second
	// retryAfter is when a preview that could not be read is read again.
	retryAfter = 10 * time.Second
	// standIn is how long the previous preview stays on screen while the next one loads.
	standIn = time.Second
)

// The minimum sizes of a slot that has room for a preview, and of the preview itself.
const (
	previewWide   = 160 // columns from which it opens by itself
	previewTall   = 40  // lines from which it opens by itself below the rows
	previewBelow  = 18  // lines from which it can be below the rows
	previewColumn = 60  // columns that it needs beside the rows
)

// previewIntent opens and closes previews.
const previewIntent keymap.Intent = "global.preview"

// wish is whether the user wants previews.
type wish uint8

const (
	whereWide wish = iota // the default: only on wide terminals
	wanted
	unwanted
)

// previewSlot holds the preview of the object that is selected in a slot.
type previewSlot struct {
	room    bool      // the preview is open, and had room in the last frame
	none    bool      // the list is empty, so it gets the whole slot
	of      pane.Ref  // the selected object
	since   time.Time // when it was selected
	pane    pane.Pane // what is drawn; nil: nothing yet
	left    bool      // the cursor has moved on: pane is closed, and drawn dimmed
	next    pane.Pane // the next pane, which is still loading
	read    time.Time // when the last read began
	version string    // of what was read
}

// follow updates the previews and the linked panes to the selected objects.
func (m *Model) follow() tea.Cmd {
	cmd := m.followSelection()
	for _, s := range m.slots {
		p, ok := s.top().(pane.Previewer)
		if !ok || !s.preview.room || m.small() || m.ended {
			s.preview.close()
			continue
		}
		if more := s.binding().carry(m.followIn(s.binding(), &s.preview, p)); more != nil {
			cmd = tea.Batch(cmd, more)
		}
	}
	return cmd
}

func (m *Model) followIn(from binding, v *previewSlot, p pane.Previewer) tea.Cmd {
	now := m.o.Now()
	of, version := p.Preview()
	if of != v.of {
		v.leave()
		v.of, v.since, m.dirty = of, now, true
	}
	if b, ok := p.(pane.Besides); (ok && b.Empty()) != v.none {
		v.none, m.dirty = !v.none, true
	}
	if v.sync(now) {
		m.dirty = true
	}
	switch {
	case now.Sub(v.since) < rest:
	case of == pane.Ref{}:
		v.pane = nil
	case v.next == nil && (v.pane == nil || v.left):
		next, err := from.shown.Pane(of)
		if err != nil {
			return nil
		}
		v.next, v.read, v.version = next, now, version
		return m.show(from, next)
	case v.next == nil && (version != v.version && now.Sub(v.read) >= refreshEvery || v.pane.State().Phase != feed.Live && now.Sub(v.read) >= retryAfter):
		v.read, v.version = now, version
		if r, ok := v.pane.(pane.Refresher); ok {
			return r.Refresh()
		}
	}
	return nil
}

// sync takes in new data, and reports whether there is any.
func (v *previewSlot) sync(now time.Time) bool {
	if v.next != nil {
		v.next.Sync()
		if v.next.State().Phase != feed.Connecting || now.Sub(v.read) > standIn {
			v.pane, v.left, v.next = v.next, false, nil
			return true
		}
	}
	return v.pane != nil && !v.left && v.pane.Sync()
}

// failed reports whether the preview could not be read.
func (v *previewSlot) failed() bool { return v.pane != nil && v.pane.State().Phase > feed.Live }

// leave cancels what is being read. The preview on screen stays.
func (v *previewSlot) leave() {
	if v.next != nil {
		v.next.Close()
		v.next = nil
	}
	if v.pane != nil && !v.left {
		v.pane.Close()
		v.left = true
	}
}

// close releases everything.
func (v *previewSlot) close() {
	if v.of != (pane.Ref{}) || v.pane != nil {
		v.leave()
		*v = previewSlot{room: v.room}
	}
}

// sizedList is a pane that may need only a part of its slot.
type sizedList interface {
	// Height returns how many lines it needs, or 0 if that is not known. It must not change with every row.
	Height() int
}

// place divides a slot between a pane and its preview, which gets nothing if it is not wanted or if there is no room. It is beside
// the rows if these keep all of their columns, otherwise below them. There it also gets the lines that a short list leaves free.
func place(r draw.Rect, p pane.Pane, w wish) (rows, beside draw.Rect) {
	if w == unwanted || w == whereWide && r.W < previewWide {
		return r, draw.Rect{}
	}
	least := 0
	if b, ok := p.(pane.Besides); ok {
		least = b.Width() + 2 // for the frame
	}
	rows, beside = r, r
	switch _, ok := p.(pane.Previewer); {
	case !ok:
	case r.W >= previewWide && r.W-least >= previewColumn:
		rows.W = max(r.W*3/5, least)
		beside.X, beside.W = r.X+rows.W, r.W-rows.W
		return rows, beside
	case r.H >= previewTall || w == wanted && r.H >= previewBelow:
		beside.H = max(previewBelow/2, r.H/3)
		if list, ok := p.(sizedList); ok && list.Height() > 0 {
			beside.H = max(beside.H, r.H-list.Height()-2) // for the frame
		}
		rows.H = r.H - beside.H
		beside.Y = r.Y + rows.H
		return rows, beside
	}
	return r, draw.Rect{}
}

func (m *Model) drawPreview(a draw.Area, r draw.Rect, from *pane.Source, v *previewSlot) {
	if v.pane == nil {
		in := a.Box([]draw.Span{{Text: safe.Lit(" preview "), Style: theme.Dim}}, nil, false, m.o.Theme)
		if v.of == (pane.Ref{}) {
			in.Text(1, 0, theme.Dim, safe.Lit("Nothing to preview."))
		}
		return
	}
	frame := paneFrame{source: from}
	if context := v.of.Source.Context; from.Members != nil && !v.left {
		frame.label = safe.String("@" + context)
	}
	m.drawPane(a, r, v.pane, frame)
	if v.left {
		a.Fade()
	}
}

// previews reports whether P works in the focused pane, and why not.
func (m *Model) previews() (ok bool, why string) {
	p, is := m.pane().(pane.Previewer)
	if !is {
		return false, "no preview in this view; P works in resource lists"
	}
	v := &m.slots[m.focus].preview
	if v.room && v.none {
		return false, "nothing to preview: the list is empty"
	}
	r := m.arrange(m.body())[m.focus]
	if _, beside := place(r, p.(pane.Pane), wanted); !v.room && beside.W == 0 {
		if m.body().H >= previewBelow {
			return false, "pane too small for a preview: press z to maximise it first"
		}
		return false, fmt.Sprintf("pane too small for a preview: needs %d more lines", previewBelow-r.H)
	}
	return true, ""
}

// turnPreview opens or closes previews.
func (m *Model) turnPreview() {
	switch ok, why := m.previews(); {
	case !ok:
		m.Say(pane.ToastMsg{Text: safe.String(why)})
	case m.slots[m.focus].preview.room:
		m.preview = whereWide
		if _, again := place(m.arrange(m.body())[m.focus], m.pane(), whereWide); again.W > 0 { // it would open again by itself
			m.preview = unwanted
		}
	default:
		m.preview = wanted
	}
}

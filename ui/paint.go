package ui

import (
	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"fathom/ui/term"
)

// View implements tea.Model. fathom itself draws with Paint; View is for running the model without it.
func (m *Model) View() (v tea.View) {
	defer func() {
		if e := recover(); e != nil {
			m.crashed("draw", e)
			v = tea.NewView("")
		}
	}()
	m.redraw()
	m.partly = false
	m.jumps = nil // no terminal will report on them
	v = tea.NewView(m.canvas.Render(m.o.Theme))
	v.AltScreen = true
	v.Cursor = m.cursor()
	v.WindowTitle = m.title()
	return v
}

// Dirty implements term.Model.
func (m *Model) Dirty() bool { return (m.dirty || m.partly) && !m.ended }

// Paint implements term.Model.
func (m *Model) Paint(cells *uv.RenderBuffer, budget int) (f term.Frame, moved bool) {
	defer func() {
		if e := recover(); e != nil {
			m.crashed("draw", e)
		}
	}()
	m.redraw()
	done, moved := m.canvas.Paint(cells, m.o.Theme, budget)
	m.partly = !done
	f = term.Frame{Title: m.title(), Mouse: m.o.Mouse}
	if done {
		f.Question = m.question()
	}
	if c := m.cursor(); c != nil {
		f.Cursor, f.CursorX, f.CursorY = true, c.X, c.Y
	}
	return f, moved
}

// redraw draws the frame to the canvas if anything has changed.
func (m *Model) redraw() {
	if !m.dirty || m.ended {
		return
	}
	m.drawFrame()
	m.dirty = false
	m.frames++
}

// Frame returns the current frame without styles, for golden tests. Its cursor counts as seen.
func (m *Model) Frame() string {
	m.jumps = nil
	m.drawFrame()
	return m.canvas.Plain()
}

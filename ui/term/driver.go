package term

import (
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
)

// Model is the content of a screen. The screen decides when to draw a frame, and calls Paint instead of View.
type Model interface {
	tea.Model
	// Dirty reports whether a new frame would differ from the last one.
	Dirty() bool
	// Paint draws the current state to the cells, and marks those that it changes as touched. If the changes would take
	// more than budget bytes on the line, it may paint only a part, and stays dirty. A budget of 0 means no limit, and
	// a negative one only the last row. moved means that lines may have moved as a whole; all of them are then marked
	// as touched.
	Paint(cells *uv.RenderBuffer, budget int) (f Frame, moved bool)
}

// RedrawMsg redraws the whole screen, like Ctrl-L.
type RedrawMsg struct{}

// Redraw is the command that sends RedrawMsg.
func Redraw() tea.Msg { return RedrawMsg{} }

// drawMsg arrives when a delayed frame can be drawn.
type drawMsg struct{}

// minGap is the minimum time between the start of two frames. A key after a pause is drawn at once, and a hundred keys,
// such as a paste without brackets, take only a few frames.
const minGap = 8 * time.Millisecond

// driver connects Bubble Tea to the model, without using Bubble Tea's renderer. That renderer writes at fixed
// intervals, so that a key had to wait up to 17 ms for its frame, and a terminal that accepted no bytes blocked all
// keys.
type driver struct {
	s *Screen
	m Model
}

// Init implements tea.Model.
func (d driver) Init() tea.Cmd {
	w, h := d.s.size()
	_, first := d.m.Update(tea.WindowSizeMsg{Width: w, Height: h})
	return tea.Batch(first, d.m.Init())
}

// Update implements tea.Model.
func (d driver) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case drawMsg:
		return d, nil
	case RedrawMsg:
		d.s.anew(d.s.paint.erase)
		return d, nil
	case tea.CursorPositionMsg:
		return d.tell(d.s.answered(msg))
	case silentMsg:
		return d.tell(d.s.silent(msg))
	case tea.ModeReportMsg:
		if msg.Mode == ansi.ModeSynchronizedOutput {
			d.s.syncReport(msg.Value)
		}
		return d, nil
	case tea.ResumeMsg:
		d.s.anew(d.s.paint.erase)
	case tea.WindowSizeMsg:
		// Messages can overtake each other, so ask the terminal for its size.
		w, h := d.s.size()
		d.s.anew(func() { d.s.paint.resize(w, h) })
		return d.tell(tea.WindowSizeMsg{Width: w, Height: h})
	}
	return d.tell(msg)
}

// tell passes a message to the model, unless it is nil.
func (d driver) tell(msg tea.Msg) (tea.Model, tea.Cmd) {
	if msg == nil {
		return d, nil
	}
	_, cmd := d.m.Update(msg)
	return d, cmd
}

// View implements tea.Model. Bubble Tea calls it after every message, but the result is not used.
func (d driver) View() tea.View {
	d.s.draw(d.m)
	return tea.View{}
}

// draw draws a frame if there is something new, the terminal has received enough of what was sent, and enough time has
// passed since the last frame. Otherwise, it is called again later, after a drawMsg or the terminal's reply.
func (s *Screen) draw(m Model) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.away || !s.whole && !m.Dirty() {
		return
	}
	now := time.Now()
	out := s.out.Load()
	if out.busy() { // draw again when drained is called
		return
	}
	if !s.pace.on && out.stalled() > stallMax {
		s.pace.start() // a slow line that is not an SSH connection
	}
	s.do(s.face.draw(m, now))
}

// stallMax is how long a terminal may accept nothing before it is treated as one on a slow line.
const stallMax = 100 * time.Millisecond

// anew redraws everything in the next frame. forget resets the painter accordingly.
func (s *Screen) anew(forget func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.away {
		forget()
		s.whole = true
	}
}

// syncReport handles the terminal's reply about synchronized output, and uses it if it is supported.
func (s *Screen) syncReport(v ansi.ModeSetting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.askedAt = time.Time{}
	s.paint.sync = !s.o.NoSync && v == ansi.ModeReset
}

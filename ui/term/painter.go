package term

import (
	"bytes"
	"os"

	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
)

// Frame contains the properties of a frame other than its cells.
type Frame struct {
	Cursor           bool // show the terminal's cursor at CursorX, CursorY
	CursorX, CursorY int
	Title            string // title of the window, without control characters
	Mouse            bool   // enable mouse clicks and the wheel
	Question         uint64 // number of a question in the frame that the terminal may not have displayed yet; 0 for none; see [ShownMsg]
}

// Painter computes the bytes that change the terminal from one frame to the next. It writes them to buf, not to the
// terminal. It sets the same terminal modes as Bubble Tea's renderer.
type Painter struct {
	env  []string
	tabs bool // the terminal's tab stops can be used

	buf   bytes.Buffer
	scr   *uv.TerminalRenderer
	cells *uv.RenderBuffer
	w, h  int
	last  Frame
	sync  bool // the terminal supports synchronized output
}

// NewPainter returns a painter. tabs says whether the terminal's tab stops can be used.
func NewPainter(tabs bool) *Painter {
	return &Painter{env: os.Environ(), tabs: tabs, cells: uv.NewRenderBuffer(0, 0)}
}

// requestSync asks whether the terminal supports synchronized output (DECRQM 2026). Some terminals print the request,
// such as Terminal.app up to macOS 14, so it is sent before the first frame, which overwrites it.
const requestSync = ansi.RequestModeSynchronizedOutput

// Enter returns the bytes that take the terminal: the alternate screen, distinguishable keys and bracketed paste. If
// ask is true, they include the request about synchronized output. They are valid until the next call.
func (p *Painter) Enter(w, h int, ask bool) []byte {
	p.buf.Reset()
	scr := uv.NewTerminalRenderer(&p.buf, p.env)
	scr.SetColorProfile(colorprofile.TrueColor) // the theme already uses only colours that the terminal supports
	if p.tabs {
		scr.SetTabStops(w)
		_, _ = scr.WriteString(ansi.SetTabEvery8Columns)
	} else {
		scr.SetTabStops(-1)
	}
	scr.SetBackspace(true)
	scr.EnterAltScreen()
	_, _ = scr.WriteString(ansi.ResetModeTextCursorEnable + ansi.SetModeBracketedPaste + ansi.SetModifyOtherKeys2 + ansi.PushKittyKeyboard(1))
	if ask {
		_, _ = scr.WriteString(requestSync)
	}
	_ = scr.Flush() // cannot fail, because it writes to buf
	p.scr, p.last = scr, Frame{}
	p.resize(w, h)
	return p.buf.Bytes()
}

// leave returns the bytes that restore the terminal.
func (p *Painter) leave() string {
	if p.scr == nil {
		return ""
	}
	s := ""
	if p.sync {
		s = ansi.ResetModeSynchronizedOutput
	}
	s += ansi.ResetModifyOtherKeys + ansi.PopKittyKeyboard(1) + ansi.ResetModeBracketedPaste
	if p.last.Mouse {
		s += ansi.ResetModeMouseButtonEvent + ansi.ResetModeMouseAnyEvent + ansi.ResetModeMouseExtSgr
	}
	if p.last.Title != "" {
		s += ansi.SetWindowTitle("")
	}
	return s + ansi.ResetStyle + ansi.ResetModeAltScreenSaveCursor + ansi.SetModeTextCursorEnable
}

// resize sets the size and makes the next frame redraw everything.
func (p *Painter) resize(w, h int) {
	p.w, p.h = max(w, 0), max(h, 0)
	p.scr.Resize(p.w, p.h)
	p.scr.Erase()
}

// erase makes the next frame redraw everything.
func (p *Painter) erase() { p.scr.Erase() }

// Frame renders the cells that paint sets and returns the bytes, or none if the terminal already shows them. They are
// valid until the next call. The first frame after Enter, resize or erase redraws everything.
func (p *Painter) Frame(paint func(*uv.RenderBuffer) (f Frame, scrolled bool)) []byte {
	p.buf.Reset()
	f, scrolled := paint(p.cells)
	p.scr.SetScrollOptim(scrolled)
	p.scr.Render(p.cells)
	clear(p.cells.Touched) // only cells that are touched again are examined
	if f.Cursor {
		p.scr.MoveTo(min(max(f.CursorX, 0), max(p.w-1, 0)), min(max(f.CursorY, 0), max(p.h-1, 0)))
	}
	if f.Title != p.last.Title {
		_, _ = p.scr.WriteString(ansi.SetWindowTitle(f.Title))
	}
	if f.Mouse != p.last.Mouse {
		if f.Mouse {
			_, _ = p.scr.WriteString(ansi.SetModeMouseButtonEvent + ansi.SetModeMouseExtSgr)
		} else {
			_, _ = p.scr.WriteString(ansi.ResetModeMouseButtonEvent + ansi.ResetModeMouseAnyEvent + ansi.ResetModeMouseExtSgr)
		}
	}
	_ = p.scr.Flush()
	show, hide := f.Cursor && !p.last.Cursor, !f.Cursor && p.last.Cursor
	body := p.buf.Bytes()
	if scrolled {
		body = withoutMargins(body, p.h)
	}
	if len(body) == 0 && !show && !hide {
		p.last = f
		return nil
	}
	out := make([]byte, 0, len(body)+32)
	switch {
	case p.sync:
		out = append(out, ansi.SetModeSynchronizedOutput...)
	case hide || f.Cursor && !show: // hide the cursor while it moves across the screen
		out = append(out, ansi.ResetModeTextCursorEnable...)
	}
	if p.sync && hide {
		out = append(out, ansi.ResetModeTextCursorEnable...)
	}
	out = append(out, body...)
	if show || f.Cursor && !p.sync {
		out = append(out, ansi.SetModeTextCursorEnable...)
	}
	if p.sync {
		out = append(out, ansi.ResetModeSynchronizedOutput...)
	}
	p.last = f
	return out
}

// ask returns the request for a cursor position report, with the cursor in a column of the last row. (A report from the
// first row would look like F3 with modifiers.)
func (p *Painter) ask(column int) string {
	p.buf.Reset()
	p.scr.MoveTo(column, max(p.h-1, 0))
	_ = p.scr.Flush()
	s := p.buf.String() + ansi.RequestCursorPositionReport
	if p.last.Cursor { // hide the cursor there
		p.buf.Reset()
		p.scr.MoveTo(min(max(p.last.CursorX, 0), max(p.w-1, 0)), min(max(p.last.CursorY, 0), max(p.h-1, 0)))
		_ = p.scr.Flush()
		s = ansi.ResetModeTextCursorEnable + s + p.buf.String() + ansi.SetModeTextCursorEnable
	}
	return s
}

// withoutMargins makes a frame reset the scrolling region, where the renderer sets it to the frame's own h rows. If the
// terminal grows while the frame is on its way, that region would remain, and scroll whenever the cursor moves below it.
func withoutMargins(frame []byte, h int) []byte {
	return bytes.ReplaceAll(frame, []byte(ansi.SetTopBottomMargins(1, h)), []byte("\x1b[r"))
}

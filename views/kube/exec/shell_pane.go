package exec

import (
	"errors"
	"fmt"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"fathom/internal/figure"
	"fathom/internal/safe"
	"fathom/internal/vt"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/views/list"
	"fathom/watchers/feed"
)

// ShellView is the view of a shell in a container or, named "attach", of its main process. "console" is that of a virtual machine.
func ShellView(name string) views.View {
	v := views.View{Name: name, Object: true, Over: []keymap.Scope{"shell", keymap.Scroll}, Needs: views.Objects | views.APIServer, Open: openShell}
	if name == "shell" {
		v.Over, v.Keys = v.Over[1:], []views.Key{
			views.NewKey("shell.container", "c", "next container", (*shellPane).nextContainer).Hinted(),
			views.NewKey("shell.new", "s", "new shell", (*shellPane).another),
			views.NewKey("shell.end", "x", "close", (*shellPane).end).Hinted(),
			views.NewKey("shell.again", "r enter", "reconnect after exit", (*shellPane).again),
		}
	}
	return v
}

// ShellKeys open a terminal in the selected pod or container.
func ShellKeys() []views.Key {
	return []views.Key{
		views.ObjectKey("pods.shell", "s", "shell", toShell).Hinted().Overriding().Connecting(),
		views.NewKey("pods.attach", "a", "attach to the main process", views.Show("attach")).Connecting(),
		views.ObjectKey("pods.debug", "D", "debug container", func(env *views.Env, o pane.Object) tea.Cmd { return debugPod(env, o, o.Container, "") }).Writing(),
	}
}

// toShell returns to the open shell in a pod or container, or opens one.
func toShell(env *views.Env, o pane.Object) tea.Cmd {
	all, _ := env.Sessions.All()
	for _, x := range slices.Backward(all) {
		if s, ok := x.Of.(*shell); ok && s.isIn(o) {
			return x.Show
		}
	}
	return views.Open(pane.Ref{View: "shell", Namespace: o.Namespace, Object: o})
}

// shellPane shows a shell.
type shellPane struct {
	env    *views.Env
	ref    pane.Ref
	shell  *shell    // nil until the pane is opened
	drawn  uint64    // the version that was drawn
	ended  time.Time // when it was drawn that the program has ended
	back   int       // lines scrolled back
	snap   vt.Snapshot
	closed chan struct{}
}

func openShell(env *views.Env, r pane.Ref) (pane.Pane, error) {
	p := &shellPane{env: env, ref: r}
	switch {
	case env.Cluster.ReadOnly() && isMachine(r.Object):
		return nil, errors.New("read-only mode: console access is disabled because it can modify the VM")
	case env.Cluster.ReadOnly():
		return nil, errors.New("read-only mode: exec and attach are disabled")
	case r.Session != 0:
		x, _ := env.Sessions.Find(r.Session)
		if p.shell, _ = x.Of.(*shell); p.shell == nil {
			return nil, errors.New("this shell has exited")
		}
	}
	return p, nil
}

// Open implements Pane.
func (p *shellPane) Open() {
	p.closed = make(chan struct{})
	if p.shell == nil {
		p.connect()
	}
}

func (p *shellPane) connect() {
	p.shell, p.drawn, p.ended, p.back = newShell(p.env, p.ref.Object, p.ref.View != "shell"), 0, time.Time{}, 0
	p.ref.Session = p.shell.begin()
}

// Close implements Pane. The shell goes on.
func (p *shellPane) Close() {
	close(p.closed)
	p.closed = nil
	if p.shell.shownBy == p {
		p.shell.shownBy = nil
	}
	p.shell.dismiss()
}

// shellNews says that the shell has changed since the pane was opened, which closed stands for.
type shellNews struct{ closed chan struct{} }

// shellPause is how long output is collected before it is drawn. The answer to a key after a pause is drawn at once.
const shellPause = 16 * time.Millisecond

// Start implements Starter. It waits for output, so that what is typed appears at once and not with the next tick.
func (p *shellPane) Start() tea.Cmd {
	s, drawn, closed, began := p.shell, p.drawn, p.closed, time.Now()
	return func() tea.Msg {
		s.after(drawn, closed)
		t := time.NewTimer(shellPause - time.Since(began))
		defer t.Stop()
		select {
		case <-closed:
			return nil
		case <-t.C:
		}
		return pane.PaneMsg{To: p, Msg: shellNews{closed}}
	}
}

// Update implements Updater.
func (p *shellPane) Update(msg any) tea.Cmd {
	if msg != (shellNews{p.closed}) {
		return nil
	}
	p.shell.mu.Lock()
	over, left, noShell := p.shell.phase == ended, p.shell.left() && p.shell.asked, p.shell.noShell
	container, why := p.shell.container.Name, p.shell.outcome.Message
	p.drawn = p.shell.version
	p.shell.mu.Unlock()
	back := views.Send(pane.OverMsg{Pane: p})
	switch {
	case left:
		return back
	case noShell:
		return tea.Batch(back, debugPod(p.env, p.ref.Object, container, why))
	case over:
		return nil
	}
	return p.Start()
}

// Sync implements Pane. Update draws what is new.
func (p *shellPane) Sync() bool { return false }

// Ref implements Pane.
func (p *shellPane) Ref() pane.Ref { return p.ref }

// Title implements Pane.
func (p *shellPane) Title() pane.Title {
	p.shell.mu.Lock()
	defer p.shell.mu.Unlock()
	t := pane.Title{Name: safe.String(p.ref.View), Scope: safe.String(document.NameOf(p.ref.Object) + " " + p.shell.container.Name)}
	if p.ref.Object.Kind == "Node" {
		t.Scope = safe.String("root on " + p.ref.Object.Name)
	}
	if all := p.shell.containers(); len(all) > 1 {
		t.Count = fmt.Sprintf("(%d of %d)", slices.Index(all, p.shell.container.Name)+1, len(all))
	}
	if p.back > 0 {
		t.Count = figure.Plural(p.back, "line") + " back"
	}
	return t
}

// State implements Pane.
func (p *shellPane) State() feed.State {
	p.shell.mu.Lock()
	defer p.shell.mu.Unlock()
	switch {
	case p.shell.phase == connecting:
		return feed.State{Phase: feed.Connecting}
	case p.shell.phase == ended:
		return feed.State{Phase: feed.Live, Doing: "ended"}
	case p.shell.attach && !p.shell.container.Stdin:
		return feed.State{Phase: feed.Live, Doing: "no stdin"}
	}
	if p.shell.typedAt.After(p.shell.wroteAt) {
		if h := p.env.Hub.APIHealth(); h.Down && !h.LastOK.IsZero() && !p.env.NeedsLogin() {
			return feed.State{Phase: feed.Live, Partial: true, Doing: "no response for " + figure.Age(p.env.Now().Sub(h.LastOK)) + "; input is queued"}
		}
	}
	return feed.State{Phase: feed.Live, Doing: "ctrl+] Esc: back"}
}

// Draw implements Pane.
func (p *shellPane) Draw(a draw.Area, focused bool) {
	s := p.shell
	if focused || s.shownBy == nil {
		s.shownBy = p
	}
	if s.shownBy == p {
		s.resize(a.W(), a.H())
	}
	s.screen.Snapshot(&p.snap, p.back)
	p.back = min(p.back, p.snap.Above)
	a.Emulated(p.snap.Cells)
	s.mu.Lock()
	defer s.mu.Unlock()
	text, style := "", theme.Bad
	switch {
	case s.phase == connecting:
		text, style = "connecting…", theme.Info
		if s.waits != "" {
			text = s.waits + " (Esc: back)"
		}
	case s.phase == running && !s.wrote && isMachine(s.of):
		text, style = "connected; press Enter for a prompt", theme.Dim
	case s.phase == running && !s.wrote && s.attach:
		text, style = "connected; no output yet", theme.Dim
	case s.phase == ended && s.noShell:
		text = s.outcome.Message
	case s.phase == ended:
		text = s.outcome.Message + " (r: reconnect, Esc: back)"
	default:
		return
	}
	rows := list.Broken(text, a.W()-2, max(1, a.H()/2))
	at := 0
	if s.phase == ended { // below what the program has written
		at = min(p.snap.CursorY+1, a.H()-len(rows))
		if p.ended.IsZero() {
			p.ended = p.env.Now()
		}
	}
	below := a.Sub(draw.Rect{Y: at, W: a.W(), H: len(rows)})
	below.Clear()
	for y, row := range rows {
		below.Text(1, y, style, row)
	}
}

// Do implements Pane.
func (p *shellPane) Do(in keymap.Intent) tea.Cmd {
	lines := map[keymap.Intent]int{keymap.Up: 1, keymap.Down: -1, keymap.PageUp: p.page(), keymap.PageDown: -p.page(), keymap.Top: p.snap.Above, keymap.Bottom: -p.back}
	p.scroll(lines[in])
	return nil
}

func (p *shellPane) page() int { return max(1, len(p.snap.Cells)-1) }

func (p *shellPane) scroll(lines int) { p.back = min(max(p.back+lines, 0), p.snap.Above) }

// Typing implements pane.Terminal.
func (p *shellPane) Typing() bool {
	p.shell.mu.Lock()
	defer p.shell.mu.Unlock()
	return p.shell.phase == running && (!p.shell.attach || p.shell.container.Stdin)
}

// noticing is how long the end of a program is on screen before a key counts as an answer to it.
const noticing = time.Second

// Only implements pane.Terminal.
func (p *shellPane) Only() []keymap.Intent {
	p.shell.mu.Lock()
	defer p.shell.mu.Unlock()
	switch {
	case p.shell.phase == connecting:
		return []keymap.Intent{"global.back"}
	case p.shell.phase == running:
		return nil
	case p.ended.IsZero() || p.env.Now().Sub(p.ended) < noticing:
		return []keymap.Intent{}
	}
	return []keymap.Intent{"global.back", "shell.again"}
}

// Stop implements Stopper. Who goes back from a shell that has not begun does not want it any more.
func (p *shellPane) Stop() bool {
	p.shell.mu.Lock()
	waits := p.shell.phase == connecting
	p.shell.mu.Unlock()
	if waits {
		p.shell.stop()
	}
	return false
}

// Key implements pane.Terminal. While the user has scrolled back, the keys for pages continue to scroll. Every other key
// goes back to the end.
func (p *shellPane) Key(k tea.KeyPressMsg) {
	switch {
	case p.back > 0 && k.Code == tea.KeyPgUp:
		p.scroll(p.page())
	case p.back > 0 && k.Code == tea.KeyPgDown:
		p.scroll(-p.page())
	default:
		p.back = 0
		p.shell.user(p.shell.screen.Key(uv.KeyPressEvent(k)))
	}
}

// Paste implements pane.Terminal.
func (p *shellPane) Paste(text string) {
	p.back = 0
	p.shell.user(p.shell.screen.Paste(text))
}

// Mouse implements pane.Terminal. If the program does not use the mouse, the wheel scrolls, or moves the cursor in a
// program that fills the screen, as in other terminals.
func (p *shellPane) Mouse(e uv.MouseEvent) bool {
	if b := p.shell.screen.Mouse(e); len(b) > 0 {
		p.back = 0
		return p.shell.send(b, shellInput)
	}
	wheel, ok := e.(uv.MouseWheelEvent)
	if !ok {
		return false
	}
	lines, key := 3, uv.KeyUp
	if wheel.Button == uv.MouseWheelDown {
		lines, key = -3, uv.KeyDown
	}
	if !p.snap.Alternate {
		p.scroll(lines)
		return true
	}
	for range 3 {
		p.shell.send(p.shell.screen.Key(uv.KeyPressEvent{Code: key}), shellInput)
	}
	return true
}

// Cursor implements pane.Terminal.
func (p *shellPane) Cursor() (x, y int, ok bool) {
	return p.snap.CursorX, p.snap.CursorY, !p.snap.CursorHidden && p.snap.CursorY < len(p.snap.Cells)
}

// nextContainer opens the same in the pod's next running container. A shell in which nothing was typed ends: it was
// opened in the wrong one.
func (p *shellPane) nextContainer() tea.Cmd {
	next := p.shell.following()
	if next == "" {
		return views.Toast("the pod has no other running container", false)
	}
	p.shell.mu.Lock()
	wrong := p.shell.typedAt.IsZero() && p.shell.phase != ended
	p.shell.mu.Unlock()
	if wrong {
		p.shell.stop()
	}
	r := p.ref
	r.Session, r.Object.Container = 0, next
	return views.Open(r)
}

// another opens one more shell in the same container.
func (p *shellPane) another() tea.Cmd {
	r := p.ref
	r.Session = 0
	return views.Open(r)
}

// end ends the program. The pane closes when that has happened.
func (p *shellPane) end() tea.Cmd {
	p.shell.stop()
	return nil
}

// again opens a new shell in the place of one that has ended.
func (p *shellPane) again() tea.Cmd {
	p.shell.mu.Lock()
	over := p.shell.phase == ended
	p.shell.mu.Unlock()
	if !over {
		return views.Toast("the session is still open", false)
	}
	p.shell.dismiss()
	if p.ref.Object.Kind == "Node" {
		return tea.Batch(views.Send(pane.OverMsg{Pane: p}), nodeShell(p.env, p.ref.Object))
	}
	p.connect()
	return p.Start()
}

// Package ui is the screen: fathom's only tea.Model, with its layout, focus, frame scheduler and overlays. It draws
// panes and turns keys into intents. It knows nothing about Kubernetes or etcd.
package ui

import (
	"cmp"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/config/remember"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/term"
)

// The smallest terminal in which fathom draws. In a smaller one it only says so, and can still be quit.
const (
	MinWidth  = 60
	MinHeight = 15
)

// Options configures the screen.
type Options struct {
	Opener    pane.Opener
	Keys      *keymap.Map
	Theme     *theme.Theme
	Tick      time.Duration // how often to fetch snapshots: 100 ms, or 250 ms over SSH; see also quietTick
	Start     []pane.Ref    // the views to open first, side by side
	Namespace string
	Now       func() time.Time
	Mouse     bool
	Recover   func(where string, v any) // called when a pane has panicked; the screen ends afterwards
	Suspend   func() error              // stops the process, as the shell's job control does
	OnKey     func()                    // says that the user is present; it must not block, and may be nil
	Sessions  *pane.Sessions            // what runs in the background; nil if nobody else needs to know
	Memory    *remember.Memory          // the user's settings; if nil, they are kept as long as the model lives
	Home      pane.Ref                  // where Esc leads from the first view; the zero Ref if nowhere
	Begin     tea.Cmd                   // runs when the first views open
	// Source is the first shared source. If it is nil, Opener, Memory and Namespace are the only one.
	Source *pane.Source
}

// Model is fathom's only tea.Model. It is used only by Bubble Tea's goroutine.
type Model struct {
	o      Options
	w, h   int
	canvas *draw.Canvas

	sources  []*pane.Source // all that are open
	shared   *pane.Source   // of the panes without one of their own
	inHeader *pane.Source

	homeBasis homeBasis // at the last tick

	root       workspace // the user's splits; it has at least one slot
	*workspace           // on screen: root, or that of a layout

	preview wish       // whether previews are shown
	past    []pane.Ref // for the keys "[" and "]"
	pastAt  int

	prompt  *prompt
	overlay overlay       // receives every key, unless it is nil
	left    bool          // the next key is not for the program in the focused terminal
	typed   time.Time     // when the last key was typed for a program in a terminal
	typedTo pane.Terminal // the program that received it; nil if it had ended or had not begun
	aside   []*dialog     // hidden dialogs whose action is running, or whose outcome the user has not seen yet
	toast   toastState
	leaving leaving
	going   *switching // nil unless sources are being opened
	retries int        // views that wait for discovery
	lastKey string
	input   input
	idle    idleReport
	asker   pane.Pane     // the pane whose key asks for a change; nil if the last key did not
	waiting *pane.WaitMsg // what the user is waiting for after a key; nil if nothing
	asked   uint64        // counter for the questions of dialogs, and for jumps
	jumps   []jump        // the oldest first

	loggingIn bool // a credential plugin has the terminal, or is about to

	ticker uint64 // the current chain of ticks; older ones end
	quiet  int    // ticks since anything happened

	dirty  bool
	partly bool  // the canvas contains more than has been painted
	second int64 // the second in which the last frame was drawn
	trimAt int64 // the second in which hidden panes were last checked
	idGen  uint64
	told   string // the last message from the identity
	ended  bool
	frames int // number of frames drawn, for tests
}

type toastState struct {
	pane.ToastMsg
	until time.Time
}

// leaving is a request that was refused because texts would be lost. Repeating it carries it out.
type leaving struct {
	what, key string // the request, and the key that made it or started its command
	until     time.Time
}

// tickMsg is a tick of the chain with that number.
type tickMsg uint64

// Each tick wakes the process, which is most of the cost of an idle fathom. After quietAfter ticks without changes or
// keys, the interval therefore becomes quietTick.
const (
	quietAfter = 20
	quietTick  = 250 * time.Millisecond
)

// New returns the model. It opens nothing before Init.
func New(o Options) *Model {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Tick == 0 {
		o.Tick = 100 * time.Millisecond
	}
	if o.Sessions == nil {
		o.Sessions = &pane.Sessions{}
	}
	if o.Memory == nil {
		o.Memory = &remember.Memory{}
	}
	shared := cmp.Or(o.Source, &pane.Source{Opener: o.Opener, Memory: o.Memory, Namespace: o.Namespace})
	o.Source = nil // its memory is freed when it has been closed
	m := &Model{o: o, canvas: draw.NewCanvas(0, 0), shared: shared, dirty: true, root: workspace{slots: []*slot{{}}}}
	m.selectWorkspace()
	return m
}

// Init implements tea.Model.
func (m *Model) Init() tea.Cmd {
	cmds := []tea.Cmd{m.tick(), m.adopt(m.shared), m.o.Begin}
	m.o.Begin = nil
	m.homeBasis = m.currentHomeBasis()
	m.root.setColumns(len(m.o.Start))
	for i, r := range m.o.Start {
		cmds = append(cmds, m.openIn(m.root.slots[i], bindTo(m.shared, false), r, true))
		if m.o.Home.View != "" && m.o.Home.View != r.View {
			m.beneath(m.root.slots[i], m.o.Home)
		}
	}
	return tea.Batch(cmds...)
}

func (m *Model) tick() tea.Cmd {
	chain := m.ticker
	return tea.Tick(m.pace(), func(time.Time) tea.Msg { return tickMsg(chain) })
}

// pace returns the time until the next tick.
func (m *Model) pace() time.Duration {
	if d, ok := m.overlay.(*dialog); ok && d.heed.shown && !d.heed.opened {
		return settle / 6
	}
	if m.quiet >= quietAfter {
		return max(m.o.Tick, quietTick)
	}
	return m.o.Tick
}

// stirred records that something has happened. After a quiet time, it starts a new chain of ticks, so that the effect
// is visible without delay.
func (m *Model) stirred() tea.Cmd {
	was := m.quiet
	m.quiet = 0
	if was < quietAfter {
		return nil
	}
	m.ticker++
	return m.tick()
}

// Update implements tea.Model. It does no I/O and nothing proportional to the number of rows.
func (m *Model) Update(msg tea.Msg) (_ tea.Model, cmd tea.Cmd) {
	if m.ended {
		return m, tea.Quit
	}
	defer func() {
		if v := recover(); v != nil {
			cmd = m.crashed("update", v)
		}
	}()
	if chain, ok := msg.(tickMsg); ok {
		return m, m.ticked(uint64(chain))
	}
	return m, tea.Batch(m.receive(msg), m.stirred(), m.follow())
}

func (m *Model) ticked(chain uint64) tea.Cmd {
	if chain != m.ticker {
		return nil
	}
	m.quiet++
	if m.pull() {
		m.quiet = 0
	}
	m.trim()
	cmd := m.tick()
	if more := m.renewHome(); more != nil {
		cmd = tea.Batch(cmd, more)
	}
	if more := m.deliverInput(); more != nil {
		cmd = tea.Batch(cmd, more)
	}
	if more := m.follow(); more != nil { // a batch allocates, and most ticks have no news
		cmd = tea.Batch(cmd, more)
	}
	for p, b := range m.visible {
		if f, ok := p.(pane.Follower); ok {
			if more := b.carry(f.Follow()); more != nil {
				cmd = tea.Batch(cmd, more)
			}
		}
	}
	return cmd
}

func (m *Model) update(from binding, msg tea.Msg) tea.Cmd {
	if _, ok := msg.(pane.PullMsg); ok {
		m.pull()
		return nil
	}
	m.dirty = true
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.w, m.h = msg.Width, msg.Height
	case tea.KeyPressMsg:
		m.noteKey(msg.String())
		return m.await(m.staying(msg))
	case tea.PasteMsg:
		if m.small() {
			return nil
		}
		if m.prompt != nil {
			return m.await(m.prompt.paste(m, msg.Content))
		}
		if d, ok := m.overlay.(*dialog); ok {
			d.paste(m, msg.Content)
		} else if p, ok := m.overlay.(*palette); ok {
			p.paste(msg.Content)
		} else if t := m.terminal(); t != nil {
			t.Paste(msg.Content)
		}
	case tea.MouseClickMsg:
		return m.await(m.mouse(msg))
	case tea.MouseMsg:
		return m.mouse(msg)
	case pane.PaneMsg:
		if u, ok := msg.To.(pane.Updater); ok {
			return u.Update(msg.Msg)
		}
	case pane.OpenMsg:
		return m.openFrom(from, msg.Ref)
	case pane.OverMsg:
		return m.over(msg.Pane)
	case pane.PromptMsg:
		return m.askCommand(msg.Line)
	case pane.CommandMsg:
		if msg.Source == (pane.SourceName{}) {
			return m.command(msg.Line, m.failed)
		}
		return m.withSources(func() tea.Cmd { return m.commandIn(m.bindName(msg.Source), msg.Line, m.failed) }, msg.Source)
	case completedMsg:
		if m.prompt == msg.to && msg.to.input.Value() == msg.line {
			msg.to.complete, msg.to.reading = msg.lines, false
			if !strings.Contains(msg.line, " ") { // discovery may have added resources
				msg.to.described = nil
				msg.to.loadDescriptions(m)
			}
			if msg.to.owed {
				return msg.to.take(m)
			}
		}
	case discoveredMsg:
		if m.overlay == overlay(msg.to) {
			msg.to.load(m)
		}
	case refusedMsg:
		m.refuse(msg.to, msg.why.String())
	case pane.GoneMsg:
		return m.gone(from.namespaceOwner(), msg)
	case tea.ResumeMsg: // keys can overtake the LoggedInMsg, but not this
		m.loggingIn = false
	case pane.LoggedInMsg:
		return m.loggedIn(msg)
	case retryMsg:
		return m.retry(msg)
	case pane.NamespaceMsg:
		return m.setNamespace(msg.Namespace, msg.View)
	case pane.BesideMsg:
		return m.withSources(func() tea.Cmd { return m.beside(msg) }, msg.Sources[:]...)
	case pane.ContextMsg:
		return m.chooseContext(msg)
	case pane.MergeMsg:
		return m.mergeContexts(msg)
	case pane.SourceMsg:
		return m.chooseSource(msg.Word)
	case pane.TravelMsg:
		return m.travel(from, msg)
	case switchedMsg:
		return m.switched(msg)
	case pane.ToastMsg:
		m.Say(msg)
	case SettingsMsg:
		return m.set(msg)
	case pane.ActMsg:
		if m.asker != nil && m.asker != m.pane() { // typed ahead: the key before this one has opened another view
			m.asker = nil
			m.Say(pane.ToastMsg{Text: safe.Sprintf("%s: cancelled because another view opened. Go back and press the key again.", msg.Action.Title), Bad: true})
			return nil
		}
		return m.confirm(from, msg)
	case pane.WaitMsg:
		return m.wait(msg)
	case pane.AskMsg:
		if m.overlay == nil && m.prompt == nil {
			m.prompt = newQuestion(msg)
			m.prompt.from = from
			return m.prompt.changed(m)
		}
	case dialogMsg:
		return msg(m)
	case term.PasteLostMsg:
		return m.pasteLost()
	case term.ShownMsg:
		return m.shown(msg)
	}
	return nil
}

// SettingsMsg brings settings that the user has changed while fathom runs.
type SettingsMsg struct {
	Apply func() safe.Text // returns what to add to Say; if nil, nothing changes
	Keys  *keymap.Map      // replaces the keys, if Apply is not nil
	Say   pane.ToastMsg
	Next  tea.Cmd // waits for the next change
}

func (m *Model) set(msg SettingsMsg) tea.Cmd {
	if msg.Apply != nil {
		if more := msg.Apply(); !more.IsEmpty() {
			msg.Say.Text = safe.Sprintf("%s; %s", msg.Say.Text, more)
		}
		m.o.Keys = msg.Keys
	}
	m.Say(msg.Say)
	return msg.Next
}

// Say shows a message in the footer. Other goroutines send the ToastMsg to the program instead.
func (m *Model) Say(t pane.ToastMsg) {
	d := 4 * time.Second
	if t.Bad || t.Style == theme.Warn || t.Warning.Width() > 0 {
		d = 10 * time.Second
	}
	m.toast = toastState{ToastMsg: t}
	if m.w >= MinWidth {
		text, warning := m.toast.rows(m.w)
		d += time.Duration(len(text)+len(warning)-1) * longer
	}
	m.toast.until = m.o.Now().Add(d)
	m.dirty = true
}

// longer is how much longer a message stays for each row after the first.
const longer = 3 * time.Second

// await adds to cmd the commands that wait for the visible panes to answer a key; see [pane.Awaiter].
func (m *Model) await(cmd tea.Cmd) tea.Cmd {
	if m.ended {
		return cmd
	}
	cmds := []tea.Cmd{cmd}
	for p := range m.visible {
		if a, ok := p.(pane.Awaiter); ok {
			cmds = append(cmds, a.Await())
		}
	}
	return tea.Batch(cmds...)
}

// pull fetches news from every visible pane and decides whether to draw a frame. It reports whether there was any; that
// a second has passed does not count.
func (m *Model) pull() (news bool) {
	now := m.o.Now()
	if now.Unix() != m.second { // nearly every pane shows ages
		m.second, m.dirty = now.Unix(), true
	}
	for p := range m.visible {
		if m.syncPane(p) {
			news = true
		}
	}
	if id := m.source().Identity(); id.Gen != m.idGen || id.News.String() != m.told { // each source counts for itself
		m.idGen, news = id.Gen, true
		if told := id.News.String(); told != m.told {
			if m.told = told; told != "" {
				m.Say(pane.ToastMsg{Text: id.News, Bad: true})
			}
		}
	}
	if o, ok := m.overlay.(*dialog); ok {
		if o.sync() {
			news = true
		}
		if !o.heed.opened && o.heed.counts(now) {
			m.dirty = true
		}
	}
	for _, d := range m.aside { // the footer shows their progress
		if d.sync() {
			news = true
		}
	}
	if m.prompt != nil && m.prompt.loadDescriptions(m) {
		m.dirty = true
	}
	m.waits()
	if !m.toast.until.IsZero() && now.After(m.toast.until) {
		m.toast = toastState{}
		m.dirty = true
		m.connecting()
	}
	m.dirty = m.dirty || news
	return news
}

// FocusedPane returns the focused pane and the name of its source, for tests.
func (m *Model) FocusedPane() (pane.Pane, pane.SourceName) { return m.pane(), m.focused().shown.Name }

// crashed ends the screen after a panic in a pane. The next Update quits.
func (m *Model) crashed(where string, v any) tea.Cmd {
	m.ended = true
	if m.o.Recover == nil {
		panic(v)
	}
	m.o.Recover(where, v)
	return tea.Quit
}

// Close closes every pane. The model must not be used afterwards.
func (m *Model) Close() {
	m.cancelSwitch()
	for _, s := range m.root.slots {
		s.close()
	}
}

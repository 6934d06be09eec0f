package ui

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/internal/kube/impact"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/table"
	"fathom/ui/term"
	"fathom/watchers/feed"
)

// The screen is tested with panes that show numbered rows. The real panes have their own tests.

type fakePane struct {
	scopes []keymap.Scope // before its own
	env    *fakeWorld
	ref    pane.Ref
	table  *table.Table
	n      int
	state  feed.State
	opens  int
	dirty  bool
	boom   bool
	flt    string

	awaits, trims int
	next, bulky   bool
	queryPending  bool
	awaitsMatch   bool
	answer        func() // runs in the command of Await
}

func (p *fakePane) IsQueryPending() bool { return p.queryPending }
func (p *fakePane) AwaitsMatch() bool    { return p.awaitsMatch }

func (p *fakePane) Bulky() bool    { return p.bulky && p.trims == 0 }
func (p *fakePane) Trim(next bool) { p.trims, p.next = p.trims+1, next }
func (p *fakePane) Await() tea.Cmd {
	p.awaits++
	if p.answer == nil {
		return nil
	}
	return func() tea.Msg { p.answer(); return pane.PullMsg{} }
}

func (p *fakePane) Open()             { p.opens++ }
func (p *fakePane) Close()            { p.opens-- }
func (p *fakePane) Sync() bool        { d := p.dirty; p.dirty = false; return d }
func (p *fakePane) State() feed.State { return p.state }
func (p *fakePane) Ref() pane.Ref     { return p.ref }
func (p *fakePane) Filter() string    { return p.flt }
func (p *fakePane) SetFilter(s string) error {
	if strings.Contains(s, "(") {
		return errors.New(`filter "(": not a regular expression`)
	}
	p.flt = s
	return nil
}
func (p *fakePane) Title() pane.Title {
	return pane.Title{Name: safe.String(p.ref.View), Scope: safe.String(p.ref.Namespace), Count: fmt.Sprint(p.n), Filter: safe.String(p.flt), Marks: p.table.MarkCount()}
}
func (p *fakePane) Draw(a draw.Area, focused bool) {
	if p.boom {
		panic("a bug in a pane")
	}
	p.table.Draw(a, focused)
}
func (p *fakePane) Do(in keymap.Intent) tea.Cmd {
	switch in {
	case keymap.Down:
		p.table.Move(1)
	case keymap.Up:
		p.table.Move(-1)
	case keymap.Mark:
		p.table.ToggleMark()
	case keymap.Enter:
		return func() tea.Msg { return pane.OpenMsg{Ref: pane.Ref{View: "logs", Namespace: "shop"}} }
	case "pods.shell":
		return func() tea.Msg { return pane.OpenMsg{Ref: pane.Ref{View: "program"}} }
	case "objects.delete":
		id, _ := p.table.Cursor()
		a, _ := registry.Lookup(string(in))
		return func() tea.Msg {
			return pane.ActMsg{Action: a, Targets: []actions.Target{{Kind: "Pod", Resource: "pods", Namespace: "shop", Name: id, UID: id}}}
		}
	}
	return nil
}
func (p *fakePane) Targets(actions.Action) ([]actions.Target, string) { return nil, "" }
func (p *fakePane) Unmark()                                           { p.table.ClearMarks() }

func (p *fakePane) HoldSelection() pane.Bookmark {
	id, _ := p.table.Cursor()
	return pane.Bookmark{ID: id, Name: id}
}

type fakeRows int

func (n fakeRows) Len() int        { return int(n) }
func (n fakeRows) ID(i int) string { return fmt.Sprintf("web-%d", i) }
func (n fakeRows) Find(id string) (int, bool) {
	var i int
	_, err := fmt.Sscanf(id, "web-%d", &i)
	return i, err == nil && i < int(n)
}
func (n fakeRows) Cell(i, col int) table.Cell {
	switch col {
	case 0:
		return table.Cell{Text: safe.String(n.ID(i)), Style: theme.Strong}
	case 1:
		if i%5 == 3 {
			return table.Cell{Text: safe.Lit("CrashLoopBackOff"), Style: theme.Bad}
		}
		return table.Cell{Text: safe.Lit("Running"), Style: theme.Good}
	}
	return table.Cell{Text: safe.Sprintf("%dm", i+1)}
}

type fakeWorld struct {
	asked   pane.ActMsg  // last
	busy    actions.Busy // what a preview finds
	context string       // prod-eu if empty

	t          testing.TB
	th         *theme.Theme
	now        time.Time
	panes      []*fakePane
	readOnly   bool
	gen        uint64
	ran        []string
	outcome    actions.Outcome
	denied     string
	override   string
	lost       []string
	preview    []string          // in the place of the usual one
	where      *pane.Destination // as it is read for a confirmation
	workloads  []impact.Workload
	forecaster *pane.Forecaster
	progress   *actions.Progress
	stops      int
	copied     string
	shown      []string
	followed   []string
	detail     [][]draw.Span
	kept       string
	drafts     []string // the keys that have one
	left       []bool   // while something was typed, or not
	extras     []pane.Extra
	complete   []string // words for the input of an action
	current    func() (value, note, denied string)
	refused    func() string
}

func (w *fakeWorld) Extras(pane.Pane) []pane.Extra { return slices.Clone(w.extras) }

func (w *fakeWorld) Resolve(line, ns string) (pane.Ref, error) {
	f := strings.Fields(line)
	if !slices.Contains([]string{"pods", "nodes", "overview", "layout", "leader", "follower"}, f[0]) {
		return pane.Ref{}, fmt.Errorf("%q is neither a view nor a resource in this cluster", f[0])
	}
	return pane.Ref{View: f[0], Namespace: ns}, nil
}
func (w *fakeWorld) Scopes(p pane.Pane) []keymap.Scope {
	if leader, ok := p.(fakeLeader); ok {
		p = leader.fakePane
	}
	f, ok := p.(*fakePane)
	if !ok {
		return nil
	}
	return append(slices.Clone(f.scopes), keymap.On("pods"), keymap.Objects, keymap.Table)
}
func (w *fakeWorld) Do(p pane.Pane, in keymap.Intent) tea.Cmd { return p.Do(in) }
func (w *fakeWorld) Carry(line, _ string) tea.Cmd {
	if first, second, ok := strings.Cut(line, " | "); ok {
		return func() tea.Msg { return pane.BesideMsg{Commands: []string{first, second}} }
	}
	if name, ok := strings.CutPrefix(line, "ctx "); ok {
		return func() tea.Msg { return pane.ContextMsg{Context: name, Typed: true} }
	}
	return nil
}
func (w *fakeWorld) Complete(s string) ([]string, func() []string) {
	var out []string
	for _, n := range []string{"nodes", "overview", "pods", "poddisruptionbudgets"} {
		if strings.HasPrefix(n, s) {
			out = append(out, n)
		}
	}
	if strings.HasPrefix(s, "pods ") { // what takes a moment
		return nil, func() []string { return []string{"pods shop", "pods stage"} }
	}
	return out, nil
}
func (w *fakeWorld) In(r pane.Ref, ns string) pane.Ref { r.Namespace = ns; return r }
func (w *fakeWorld) Shown(r pane.Ref)                  { w.shown = append(w.shown, r.View) }
func (w *fakeWorld) Pane(r pane.Ref) (pane.Pane, error) {
	p := &fakePane{env: w, ref: r, n: 200, table: table.New(w.th), state: feed.State{Phase: feed.Live}}
	p.table.SetColumns([]table.Column{{Title: "NAME", Flex: true}, {Title: "STATUS", Priority: 1}, {Title: "AGE", Align: draw.Right, Priority: 2}})
	p.table.SetSource(fakeRows(p.n))
	w.panes = append(w.panes, p)
	if r.View == "program" {
		return &fakeTerminal{fakePane: p}, nil
	}
	return withRole(p), nil
}
func (w *fakeWorld) Views() []pane.Named {
	return []pane.Named{{Name: "overview", Help: "the condition of the cluster"}, {Name: "members", Help: "etcd members and Raft"},
		{Name: "nodes", Help: "Nodes and their status", Category: pane.Resource, Aliases: []string{"no"}}}
}
func (w *fakeWorld) Refresh()       {}
func (w *fakeWorld) Kept() []string { return w.drafts }

func (w *fakeWorld) Missing(string, string) tea.Cmd { return nil }

func (w *fakeWorld) Private(string, pane.Object) bool { return false }
func (w *fakeWorld) Identity() pane.Identity {
	return pane.Identity{Context: safe.String(cmp.Or(w.context, "prod-eu")), Cluster: safe.Lit("prod"), User: safe.Lit("alice"), Server: safe.Lit("https://10.0.0.1:6443"),
		ReadOnly: w.readOnly, Gen: w.gen, Health: []draw.Span{{Text: safe.Lit("+ API up  + etcd 3/3 "), Style: theme.Good}}}
}
func (w *fakeWorld) Confirm(a pane.ActMsg) pane.Question {
	w.asked = a
	return pane.Question{ActMsg: a, Where: pane.Destination{Name: safe.Lit("prod-eu")}, Name: a.Targets[0].Name,
		Prepare: func(string) pane.Prepared {
			plan := impact.Plan.Each(w.preview...)
			if plan == nil {
				plan = impact.Plan.Each("The pod is deleted. Its owner makes another one.")
			}
			report := impact.Impact{Notes: append(plan, impact.Loss.Each(w.lost...)...), Workloads: w.workloads}.Report()
			busy := a.Action.Busy().Merge(w.busy)
			return pane.Prepared{Where: w.where, Report: report, Denied: w.denied, Override: w.override, Detail: w.detail, Forecast: w.forecaster,
				Busy: busy, BusyNames: busy.Names(3)}
		},
		Progress: func() actions.Progress {
			if w.progress == nil {
				return actions.Progress{}
			}
			return *w.progress
		},
		Current: w.current,
		Refused: w.refused,
		Complete: func() func(string) []string {
			return func(typed string) []string {
				return slices.DeleteFunc(slices.Clone(w.complete), func(s string) bool { return !strings.HasPrefix(s, typed) })
			}
		},
		Stop: func() { w.stops++ },
		Kept: func() string { return w.kept },
		Left: func(typing bool) tea.Cmd {
			w.left = append(w.left, typing)
			return func() tea.Msg { return pane.ToastMsg{Text: safe.Lit("left without a yes")} }
		},
		Copy: func(text string) tea.Cmd { w.copied = text; return nil },
		Run: func(in, override string) []actions.Outcome {
			if override != "" {
				in += "/" + override
			}
			w.ran = append(w.ran, a.Action.ID+" "+a.Targets[0].Name+" "+in)
			return []actions.Outcome{w.outcome}
		},
	}
}

// podKeys returns the keys of a view of pods, as views declare them.
func podKeys(t testing.TB) *keymap.Map {
	t.Helper()
	all := append(keymap.Default(), Keys()...)
	for _, b := range []struct {
		scope              keymap.Scope
		group              string
		id                 keymap.Intent
		keys, help         string
		hint, writes, mask bool
	}{
		{keymap.On("pods"), "Pods", "pods.logs", "l", "logs", true, false, false},
		{keymap.On("pods"), "Pods", "pods.logs-previous", "p", "logs of the previous run", false, false, false},
		{keymap.On("pods"), "Pods", "pods.node", "o", "go to the pod's node", false, false, false},
		{keymap.On("pods"), "Pods", "objects.delete", "ctrl+d ctrl+k", "delete", true, true, false},
		{keymap.Objects, "Objects", "object.yaml", "y", "YAML", true, false, false},
		{keymap.Objects, "Objects", "object.describe", "d", "describe", true, false, false},
		{keymap.Objects, "Objects", "object.key", "K", "the object's etcd key", false, false, false},
		{keymap.Objects, "Objects", "object.cross-check", "V", "compare etcd with the API server", false, false, false},
		{keymap.Objects, "Objects", "object.compare", "=", "compare two objects", false, false, false},
		{keymap.Objects, "Objects", "object.copy-name", "c", "copy the name", false, false, false},
		{"value", "Value of a key", "text.reveal", "x", "reveal the next masked value for 30 s", true, false, true},
	} {
		k := keymap.Key{Keys: b.keys, Help: b.help, Hint: b.hint}.Bind(b.id)
		k.Scope, k.Group, k.Writes, k.Unmask = b.scope, b.group, b.writes, b.mask
		all = append(all, k)
	}
	m, err := keymap.New(all, []keymap.Scope{"value", keymap.On("pods"), keymap.Objects, keymap.Table, keymap.Global})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// screen is a model with functions to press keys. It runs commands at once, except timers.
type screen struct {
	*Model
	w   *fakeWorld
	all *fakeSources
	far bool // the terminal shows nothing until a test says so with seen
}

func newScreen(t testing.TB, w, h int, o theme.Options, start ...pane.Ref) *screen {
	t.Helper()
	keys := podKeys(t)
	world := &fakeWorld{t: t, th: theme.New(o), now: time.Unix(1_800_000_000, 0)}
	if start == nil {
		start = []pane.Ref{{View: "pods", Namespace: "shop"}}
	}
	sources := &fakeSources{first: world}
	m := New(Options{Source: sources.add(world, pane.SourceName{Context: firstContext}, nil), Keys: keys, Theme: world.th, Start: start, Now: func() time.Time { return world.now }})
	s := &screen{Model: m, w: world, all: sources}
	m.Init() // its only command is the tick, which tests send themselves
	s.send(tea.WindowSizeMsg{Width: w, Height: h})
	return s
}

func (s *screen) send(msg tea.Msg) {
	_, cmd := s.Update(msg)
	_ = s.View()
	if !s.far {
		s.seen()
	}
	if _, tick := msg.(tickMsg); !tick { // its command is the next tick, which tests send themselves
		s.run(cmd)
	}
}

func (s *screen) run(cmd tea.Cmd) {
	if cmd == nil {
		return
	}
	switch msg := cmd().(type) {
	case nil, tickMsg, tea.QuitMsg:
	case tea.BatchMsg:
		for _, c := range msg {
			s.run(c)
		}
	default:
		s.send(msg)
	}
}

// seen makes the terminal display the current question.
func (s *screen) seen() {
	if q := s.question(); q > 0 {
		s.Update(term.ShownMsg{Question: q}) // its command is a tick
	}
}

// answer types a line into a dialog.
func (s *screen) answer(text string) {
	s.typed(text)
	s.press("enter")
}

// press presses keys, using Bubble Tea's names.
func (s *screen) press(keys ...string) {
	for _, k := range keys {
		s.send(keyPress(k))
	}
}

func keyPress(name string) tea.KeyPressMsg {
	var k tea.Key
	if rest, ok := strings.CutPrefix(name, "alt+"); ok {
		k := keyPress(rest)
		k.Mod, k.Text = k.Mod|tea.ModAlt, ""
		return k
	}
	for rest, ok := name, true; ok; {
		if rest, ok = strings.CutPrefix(name, "ctrl+"); ok {
			k.Mod |= tea.ModCtrl
			name = rest
			continue
		}
		if rest, ok = strings.CutPrefix(name, "shift+"); ok {
			k.Mod |= tea.ModShift
			name = rest
		}
	}
	special := map[string]rune{"enter": tea.KeyEnter, "esc": tea.KeyEscape, "tab": tea.KeyTab, "space": tea.KeySpace, "up": tea.KeyUp, "down": tea.KeyDown,
		"left": tea.KeyLeft, "right": tea.KeyRight, "backspace": tea.KeyBackspace, "pgdown": tea.KeyPgDown}
	if c, ok := special[name]; ok {
		k.Code = c
		return tea.KeyPressMsg(k)
	}
	k.Code = []rune(name)[0]
	if k.Mod == 0 {
		k.Text = name
	}
	return tea.KeyPressMsg(k)
}

func (s *screen) typed(text string) {
	for _, r := range text {
		s.send(tea.KeyPressMsg{Code: r, Text: string(r)})
	}
}

func (s *screen) wait(d time.Duration) {
	s.w.now = s.w.now.Add(d)
	s.send(tickMsg(s.ticker))
}

func (s *screen) mustShow(t *testing.T, texts ...string) {
	t.Helper()
	f := s.Frame()
	for _, x := range texts {
		if !strings.Contains(f, x) {
			t.Errorf("%q is not on the screen:\n%s", x, f)
		}
	}
}

func (s *screen) mustNotShow(t *testing.T, text string) {
	t.Helper()
	if f := s.Frame(); strings.Contains(f, text) {
		t.Errorf("%q is on the screen:\n%s", text, f)
	}
}

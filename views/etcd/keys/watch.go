package keys

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/chart"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/detail"
	"fathom/views/document"
	etcdviews "fathom/views/etcd"
	"fathom/views/list"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

const (
	watchRing   = 1000     // number of changes that are kept
	watchValues = 16 << 20 // total size of the values that are kept, in bytes; older ones are read again when needed
	// watchAway is how long a closed pane can continue its watch where it ended. When it continues, the member has to read every revision
	// in between.
	watchAway = 2 * time.Minute
)

// keyWatch shows live changes of a key, or of all keys with a prefix, newest first.
type keyWatch struct {
	*list.Pane
	board  *feed.StaticSource // of *changeRow
	prefix bool
	keys   *keys.Reader

	watch    *keys.Watch // nil while the pane is closed
	last     *keys.WatchSnapshot
	paused   *keys.WatchSnapshot // shown instead of the live changes while it is not nil
	closedAt time.Time
	started  time.Time
	cleared  uint64       // changes up to this number are hidden
	rows     []*changeRow // oldest first

	notes    changeNotes
	decoding *run.Group  // owns the goroutine that decodes values
	noted    uint64      // number of decoded changes that are drawn
	beside   detail.Text // what the selected change changed
}

// changeRow is a change of a key, or a gap in the watch.
type changeRow struct {
	keys.Event
	number uint64                     // counted from the beginning of the watch
	note   atomic.Pointer[changeNote] // nil until the value has been decoded
}

// GetNamespace implements watchers.Row.
func (r *changeRow) GetNamespace() string { return "" }

// GetName implements watchers.Row.
func (r *changeRow) GetName() string { return r.Key }

func WatchView() views.View {
	return views.View{
		Name: "watch", Help: "watch an etcd key or prefix: watch KEY", Title: "etcd watch", Arg: etcdviews.KeyArg,
		Keys: []views.Key{
			views.NewKey("watch.pause", "space", "pause or resume", (*keyWatch).pause).Hinted().Overriding(),
			views.NewKey("watch.save", "s", "save to a file", (*keyWatch).save).Hinted(),
			views.HistoryKey().Hinted(),
			views.NewKey("watch.clear", "C", "clear", (*keyWatch).clear),
		},
		Over: []keymap.Scope{keymap.Table}, Needs: views.Etcd, Open: newKeyWatch,
	}
}

func newKeyWatch(env *views.Env, r pane.Ref) (pane.Pane, error) {
	reader := keys.NewReader(env.Cluster.Etcd())
	p := &keyWatch{keys: reader, last: &keys.WatchSnapshot{}, board: feed.NewStaticSource(env.Group), beside: detail.NewDiff(env)}
	p.notes.keys, p.notes.wanted = reader, make(chan onScreen, 1)
	var err error
	p.prefix = r.Object.Key == "" || strings.HasSuffix(r.Object.Key, codec.Separator)
	p.Pane, err = list.New(env, r, list.Spec{
		Name: "watch", Scope: cmp.Or(r.Object.Key, "all keys"), One: "change", Columns: p.columns(r.Object.Key), Order: func(a, b feed.Row) int { return cmp.Compare(b.(*changeRow).number, a.(*changeRow).number) },
		Rows: p.board.Open, Enter: p.enter, Always: func(r feed.Row) bool { return r.(*changeRow).Gap != "" },
		Empty: func(feed.State) string {
			switch st := p.last.State; {
			case st.Phase == feed.Live:
				return "no changes yet; watching"
			case st.Why != "":
				return st.Why
			}
			return "starting the watch…"
		},
	})
	p.Table.FollowTop(func() int { return 0 })
	return p, err
}

// Open implements Pane. It continues the previous watch if that ended recently.
func (p *keyWatch) Open() {
	p.Pane.Open()
	if p.watch != nil {
		return
	}
	o := keys.WatchOptions{Key: p.Opened.Object.Key, Prefix: p.prefix, Ring: watchRing, Values: watchValues}
	now := p.Env.Now()
	switch {
	case p.started.IsZero():
		p.started = now
	case now.Sub(p.closedAt) > watchAway:
		after := *p.last
		after.Events = append(slices.Clone(after.Events), keys.Event{At: now, Revision: after.Revision, Before: -1,
			Gap: fmt.Sprintf("changes after revision %d were not recorded: this view was inactive for %s", after.Revision, figure.Age(now.Sub(p.closedAt)))})
		after.Revision, after.Gaps = 0, after.Gaps+1
		o.After = &after
	default:
		o.After = p.last
	}
	p.watch = keys.NewWatch(p.Env.Group, p.Env.Cluster.Etcd(), o)
	p.decoding = p.Env.Group.Child()
	p.decoding.Go("etcd: decoding of changes", p.notes.run)
}

// Close implements Pane.
func (p *keyWatch) Close() {
	p.Pane.Close()
	if p.watch == nil {
		return
	}
	p.watch.Close()
	p.last = p.watch.Snapshot()
	p.watch, p.closedAt = nil, p.Env.Now()
	p.decoding.Cancel() // without waiting, because a large comparison may still be running
}

// Sync implements Pane.
func (p *keyWatch) Sync() bool {
	changed := false
	if n := p.notes.made.Load(); n != p.noted {
		p.noted, changed = n, true
	}
	if p.watch != nil {
		if s := p.watch.Snapshot(); s != p.last {
			p.last, changed = s, true
			if p.paused == nil {
				p.arrange()
			}
		}
	}
	return p.Pane.Sync() || changed
}

// arrange updates the rows. A row is reused until the value of its change is dropped, because it refers to that value.
func (p *keyWatch) arrange() {
	s, old := cmp.Or(p.paused, p.last), p.rows
	p.rows = make([]*changeRow, 0, len(s.Events))
	for i := range s.Events {
		e, number := &s.Events[i], s.Dropped+1+uint64(i)
		for len(old) > 0 && old[0].number < number {
			old = old[1:]
		}
		switch {
		case number <= p.cleared:
		case len(old) == 0:
			p.rows = append(p.rows, &changeRow{Event: *e, number: number})
		case old[0].Kept == e.Kept:
			p.rows = append(p.rows, old[0])
		default:
			r := &changeRow{Event: *e, number: number}
			r.note.Store(old[0].note.Load())
			p.rows = append(p.rows, r)
		}
	}
	p.board.Set(s.State, feed.AsRows(p.rows)...)
}

// Title implements Pane.
func (p *keyWatch) Title() pane.Title {
	t := p.Pane.Title()
	if t.Count == "" {
		t.Count = "0"
	}
	if p.paused != nil {
		t.Count += " PAUSED"
	}
	return t
}

// State implements Pane.
func (p *keyWatch) State() feed.State {
	if p.last.State.Phase == 0 && p.last.Gen == 0 {
		return feed.State{Phase: feed.Connecting}
	}
	return p.last.State
}

// enter opens the diff of the selected change.
func (p *keyWatch) enter(row feed.Row) tea.Cmd {
	e := row.(*changeRow)
	if e.Gap != "" {
		return views.Toast(e.Gap, true)
	}
	return views.Open(pane.Ref{View: "key-diff", Object: pane.Object{Key: e.Key, Revision: e.Revision}})
}

// History opens the history of the key that was changed.
func (p *keyWatch) History() tea.Cmd {
	switch e := list.Selected[*changeRow](p.Pane); {
	case e == nil:
		return nil
	case e.Gap != "":
		return views.Toast(e.Gap, true)
	default:
		return etcdviews.OpenKey("history", e.Key)
	}
}

func (p *keyWatch) clear() tea.Cmd {
	s := cmp.Or(p.paused, p.last)
	p.cleared = s.Dropped + uint64(len(s.Events))
	p.arrange()
	return nil
}

// pause freezes or unfreezes the picture. The watch continues.
func (p *keyWatch) pause() tea.Cmd {
	if p.paused == nil {
		p.paused = p.last
		return nil
	}
	p.paused = nil
	p.arrange()
	return nil
}

// columns returns the columns for a watch of key. Some of them need the decoded value, which comes with the notes.
func (p *keyWatch) columns(key string) []list.Column {
	type R = *changeRow
	// of returns a column that is empty for gaps.
	of := func(c list.Column) list.Column { return list.Blank(c, func(r R) bool { return r.Gap != "" }) }
	orGap := func(f func(R) (string, theme.Style)) func(R) (string, theme.Style) {
		return func(r R) (string, theme.Style) {
			if r.Gap != "" {
				return r.Gap, theme.Warn
			}
			return f(r)
		}
	}
	name := func(r R) (string, theme.Style) { return cmp.Or(strings.TrimPrefix(r.Key, key), r.Key), theme.Key }
	who := func(r R) (string, theme.Style) {
		switch n := r.note.Load(); {
		case n == nil:
			return "", theme.Default
		case n.by.Manager == "":
			return "-", theme.Dim
		default:
			return writerOf(n.by), theme.Default
		}
	}
	at := list.Styled("TIME", "time", func(r R) (string, theme.Style) { return r.At.Format("15:04:05"), theme.Dim }).WithPriority(0).WithWidth(8)
	at.Unsearched, at.Value = true, func(r feed.Row) any { return list.TimeValue(r.(R).At) }
	cols := []list.Column{
		at,
		of(list.Number("REVISION", "revision", func(r R) int64 { return r.Revision }).WithPriority(4)),
		list.Styled("CHANGE", "change", func(r R) (string, theme.Style) { return kindOfChange(&r.Event) }).WithPriority(1).WithWidth(7),
	}
	if p.prefix {
		cols = append(cols, list.Styled("KEY", "key", orGap(name)).WithPriority(1).Flex().WithMin(20).JSON(func(r feed.Row) any { return r.(R).Key }))
	}
	cols = append(cols,
		of(list.Word("SIZE", "size", func(r R) string { return sizeChange(&r.Event) }).WithWidth(8).WithPriority(5).Right()),
		of(list.Word("LINES", "lines", func(r R) string {
			if n := r.note.Load(); n != nil && n.added >= 0 {
				return fmt.Sprintf("+%d -%d", n.added, n.removed)
			}
			return ""
		}).WithWidth(8).WithPriority(3).Right()),
	)
	if p.prefix {
		return append(cols, of(list.Styled("MANAGER", "manager", who).WithPriority(2).WithMax(32)))
	}
	return append(cols, list.Styled("MANAGER", "manager", orGap(who)).WithPriority(2).Flex()) // the title contains the key
}

// kindOfChange returns the word for a change.
func kindOfChange(e *keys.Event) (string, theme.Style) {
	switch {
	case e.Gap != "":
		return "gap", theme.Warn
	case e.Deleted:
		return "deleted", theme.Gone
	case e.Created:
		return "created", theme.Good
	}
	return "changed", theme.Default
}

// sizeChange returns the size of a value, and by how much it has grown.
func sizeChange(e *keys.Event) string {
	switch d := e.Size - e.Before; {
	case e.Deleted:
		return "-"
	case e.Before < 0 || d == 0:
		return figure.Bytes(int64(e.Size))
	default:
		return fmt.Sprintf("%s %+d", figure.Bytes(int64(e.Size)), d)
	}
}

// Draw implements Pane.
func (p *keyWatch) Draw(a draw.Area, focused bool) {
	p.drawSummary(a)
	body := a.Sub(draw.Rect{Y: 1, W: a.W(), H: a.H() - 1})
	t, v, ok := p.beside.Place(body, p.Shown.Len(), max(p.Shown.Len()+1, body.H()/2), 58)
	p.DrawTable(a, draw.Rect{X: t.X, Y: t.Y + 1, W: t.W, H: t.H}, focused)
	e := list.Selected[*changeRow](p.Pane)
	if !ok {
		e = nil
	}
	p.notes.want(onScreen{p.Visible(), e})
	if e == nil {
		return
	}
	title := safe.Sprintf("revision %d", e.Revision)
	if v.Y > 0 {
		title = safe.Bounded(fmt.Sprintf("%s at %d", e.Key, e.Revision), max(v.W-4, 1))
	}
	if e.Gap != "" {
		p.beside.ShowDiff(e.ID(), document.PaintDiff("# "+e.Gap))
	} else if n := e.note.Load(); n != nil && n.lines != nil {
		p.beside.ShowDiff(e.ID(), n.lines)
	}
	p.beside.Draw(body, p.Env.Theme, t, v, title, e.ID())
}

// rateSeconds is the period of the rate.
const rateSeconds = 10

// drawSummary draws the number of changes and their rate.
func (p *keyWatch) drawSummary(a draw.Area) {
	now, s, line := p.Env.Now(), p.last, detail.Headline(p.Env.Theme)
	if p.paused != nil {
		line.Say(theme.Warn, "PAUSED, %d new; space resumes", s.Total-p.paused.Total)
	}
	rate := s.Rate // its methods need a pointer
	line.Say(theme.Strong, "%.1f/s", rate.PerSecond(now, rateSeconds))
	if w := 30; a.W() >= 70 {
		line.Spans = append(line.Spans, draw.Span{Text: safe.Lit(" ")}, draw.Span{Text: chart.Spark(p.Env.Theme, rate.Seconds(now, w), w), Style: theme.BarFill})
	}
	line.Say(theme.Default, "%s since %s", figure.Plural(int(s.Total), "change"), p.started.Format("15:04:05"))
	if s.Gaps > 0 {
		line.Say(theme.Warn, "%s", figure.Plural(int(s.Gaps), "gap"))
	}
	if s.Dropped > 0 {
		line.Say(theme.Dim, "%s dropped", figure.Plural(int(s.Dropped), "older change"))
	}
	if s.Member != "" {
		line.Say(theme.Dim, "from %s", s.Member)
	}
	a.Spans(1, 0, a.W()-2, line.Spans)
}

// writerOf returns the name of the writer of an object.
func writerOf(w codec.Writer) string {
	s := w.Manager
	if w.Subresource != "" {
		s += " /" + w.Subresource
	}
	if w.Operation == "Apply" {
		s += " (apply)"
	}
	return s
}

// Package list is the pane that shows the rows of a feed. A view declares a [Spec] with its columns, and gets filtering, sorting,
// marks, wide columns, the mouse and printing.
package list

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/actions"
	"fathom/internal/coverage"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/ui/table"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// Spec declares a view of rows. Every list also has a filter, sorting, marks, wide columns, mouse support, and can be printed as a table
// and as JSON. A view that shows more than rows embeds its [Pane].
type Spec struct {
	Name    string // in the title; the name of the view if empty
	Scope   string // in the title, next to the name: "etcd"
	One     string // what a row is called in sentences; "row" if empty
	Group   string // the API group, if the rows are objects of the kind One
	Columns []Column
	Sort    string // key of the column by which the rows are sorted at first; if empty, they are in Order
	Desc    bool
	Order   func(a, b feed.Row) int // by namespace and name if nil
	Labels  bool                    // the rows have labels, which filters such as "-l app=web" need
	// Told returns the columns that the server declares, once they are known. It is nil if the server declares none.
	Told func([]feed.TableColumn) []Column

	// Rows opens the source of the rows each time the pane becomes visible: a resource, a join or a static source.
	Rows func(feed.Query) *feed.Feed
	// Read reads the rows of a list that is read on request. It replaces Rows. beside is data that the pane shows next to the rows.
	Read func(context.Context) (rows []feed.Row, beside any, err error)
	// Every, if not zero, is the pause after which Read is repeated. It is for local files, which cannot be watched.
	Every time.Duration
	Ages  bool // the rows are soon out of date, so the frame says how old they are
	// Usage says how to use the view if it was opened without the words that it needs. There are no rows then. It is empty otherwise.
	Usage string
	// None is what the pane says if there are no rows. If it is empty, that is "none found".
	None string
	// Empty says why there are no rows, if that is not because of a filter, also before they have been read. It replaces None.
	Empty func(feed.State) string
	// ExplainsGaps means that Empty is also right if some objects were not collected.
	ExplainsGaps bool
	// KnownAs reports whether a filter's plain text, in lower case, names a row although no cell has it. It may be nil.
	KnownAs func(r feed.Row, text string) bool
	// KeepsNamespace keeps that column in a narrow cell of a layout.
	KeepsNamespace bool
	// Always selects rows that no filter hides. It may be nil.
	Always func(feed.Row) bool
	// Below returns the children of a row, if the rows form a tree. A filter also keeps the rows above those that match.
	Below func(feed.Row) []feed.Row
	// Parent returns the row that a row was expanded from, or nil. A filter also keeps the rows whose parent matches.
	Parent func(feed.Row) feed.Row
	// First selects the row on which the cursor begins, as soon as there is one. It is only for short lists, and may be nil.
	First func(feed.Row) bool
	// RestsOnFirst keeps the cursor on the first row until the user moves it, or acts on the list.
	RestsOnFirst bool
	// Over selects the rows at the end that only tell of the past. They never push others out of an unattended list. It may be nil.
	Over func(feed.Row) bool
	// Enter opens the selected row.
	Enter func(feed.Row) tea.Cmd
	// Target returns a row as the target of an action, or says why no action applies. It is nil if none applies to any row.
	Target func(feed.Row) (t actions.Target, why string)
	// Whole returns what the lines below the rows say of the selected one. If it is nil, they have what its cells had to cut.
	Whole func(feed.Row) Whole
	// Above draws what is above the rows, and returns how many lines it used.
	Above func(draw.Area) int
}

// Pane is the pane of a list.
type Pane struct {
	views.Filtered
	decl Spec
	// declared are the columns of the view, and decl.Columns those that the user's configuration makes of them.
	declared []Column
	laid     *views.Layouts
	Env      *views.Env
	reads    views.Reads
	retry    views.Retry
	reading  bool      // a read has begun and not ended
	repeatAt time.Time // see Spec.Every

	feed   *feed.Feed
	Shown  *feed.Snapshot     // the rows on screen
	seen   *feed.Snapshot     // the newest ones of the feed
	board  *feed.StaticSource // only if the list is read on request
	at     time.Time          // when it was read
	err    error              // of the last read
	Beside any                // the beside of the last read

	Table    *table.Table
	fitted   time.Time // when its columns were fitted to the rows
	top      int       // the line on which the table begins
	bottom   int       // the first line below it, or of the text that covers it
	cols     []Column  // the visible columns
	rules    int       // index of the column that says how a row is doing, or -1
	wide     bool
	reversed bool // the user has reversed the order before
	// previewed means that a preview is open, which shows the text that the selected row had to cut.
	previewed bool
	reserved  reservation
	drafting  bool // the user is still typing the filter
	// draftedFrom is the ID of the row that was selected before that, until the final filter is shown.
	draftedFrom string

	sort  string // key of the column; by namespace and name if empty
	desc  bool
	tag   uint64
	asked string // tag of the query that Await has to wait for
	// awaited is the tag of the newest query that the user has asked for, until it is answered.
	awaited uint64
	// filtered is the tag of the query with the newest filter, until its rows are shown.
	filtered string
	// conditioned are the conditions of the newest query, and lacking is the label or number in them that no row has.
	conditioned *conditions
	lacking     string
	asOf        time.Time // of the newest query
	sortedAt    uint64    // of the column by which it sorts; see [Column.Now]
	moved       time.Time // when the user last pressed a key
	visited     time.Time // when the user last used the mouse, or came back from another view
	chosen      bool      // the cursor stays on its row while the list fills: it was put there, or the user has been somewhere else
	resorted    bool      // the user has asked for another order, and does not see it yet
	parted      bool      // Shown is only a window of what was seen: the rest was given back

	into    *Pane               // the merged list that shows its rows; nil if it shows them itself
	isStale func(feed.Row) bool // nil if all rows have the same state

	sought pane.Bookmark // see SeekBookmark; zero if no row is awaited

	offered pane.Object // see offerMarked
}

// New returns the pane of a list.
func New(env *views.Env, r pane.Ref, l Spec) (*Pane, error) {
	p := &Pane{Filtered: views.Filtered{Opened: r}, decl: l, Env: env, Shown: &feed.Snapshot{}, Table: table.New(env.Theme), sort: l.Sort, desc: l.Desc}
	if l.Read != nil {
		p.board = feed.NewStaticSource(env.Group)
		p.decl.Rows = p.board.Open
	}
	if r.Select.Name != "" && l.First == nil {
		p.decl.First = func(row feed.Row) bool {
			return row.GetName() == r.Select.Name && row.GetNamespace() == r.Select.Namespace
		}
	}
	p.Opened.Select = pane.Object{}
	p.declared = l.Columns
	v := p.lay()
	was, ok := env.Memory.List(r.View)
	was.Sort = p.migrateSort(was.Sort)
	if ok && (was.Sort == "" || l.Told != nil || p.column(was.Sort) != nil) {
		p.sort, p.desc, p.wide = was.Sort, was.Desc, was.Wide
	}
	p.resorted = p.sortAs(v.Sort)
	p.Arrange()
	return p, p.SetFilter(r.Filter)
}

// now returns the time as of which the ages in the rows are.
func (p *Pane) now() time.Time { return p.Env.AsOf() }

// mostSearchedFirst bounds the search for [Spec.First], which runs on the event loop.
const mostSearchedFirst = 2000

// lastShown is added to the priority of the columns of the wide layout, so that they take no other column's place.
const lastShown = 100

// Arrange decides which columns are shown: the wide ones on request, the namespace when there is more than one, and those by which the rows are
// sorted or filtered also where there is little room. A view calls it when what [Column.Hidden] returns has changed.
func (p *Pane) Arrange() {
	filtered := p.filteredColumns()
	p.cols = slices.DeleteFunc(slices.Clone(p.decl.Columns), func(c Column) bool {
		if c.notWide && p.wide {
			return true
		}

		asked := p.wide || slices.Contains(filtered, c.Key) || c.Key == p.sort && p.sort != p.decl.Sort
		return c.Data || (c.Wide || c.beside) && !asked || c.Key == "namespace" && !watchers.Several(p.Opened.Namespace) || c.isHidden()
	})
	for i := range p.cols {
		switch c := &p.cols[i]; {
		case c.Key == p.sort && p.sort == p.decl.Sort && p.Opened.Linked && !slices.Contains(filtered, c.Key): // the title names the order
		case c.Key == p.sort, slices.Contains(filtered, c.Key):
			c.Priority = 0
		case c.Wide || c.beside:
			c.Priority += lastShown
		case p.Opened.Linked && (c.long || c.Key == "namespace" && !p.decl.KeepsNamespace): // a cell has no room for them, and long text is also below the rows
			c.Priority = max(c.Priority, 3)
		}
	}
	if i := slices.IndexFunc(p.cols, func(c Column) bool { return c.leads }); i >= 0 {
		leading, first := p.cols[i], slices.IndexFunc(p.cols, func(c Column) bool { return c.Title != "" })
		p.cols = slices.Insert(slices.Delete(p.cols, i, i+1), first, leading)
	}
	p.rules = slices.IndexFunc(p.cols, func(c Column) bool { return c.rules })
	SetColumns(p.Table, p.cols)
	p.Table.SetSort(slices.IndexFunc(p.cols, func(c Column) bool { return c.Key == p.sort }), p.desc)
}

// Open implements Pane.
func (p *Pane) Open() {
	if p.feed == nil && p.decl.Usage == "" {
		p.feed = p.decl.Rows(p.query())
		if p.chosen && p.decl.Over != nil {
			p.visited = p.Env.Now()
		}
	}
}

// Reopen asks for the rows again. The old feed is closed last, so that its source keeps what it has.
func (p *Pane) Reopen() {
	if old := p.feed; old != nil {
		p.feed = p.decl.Rows(p.query())
		p.awaited = p.tag
		old.Close()
	}
}

// Close implements Pane.
func (p *Pane) Close() {
	p.reads.Stop()
	p.reading = false
	if p.feed != nil {
		p.chosen = true
		p.feed.Close()
		p.feed = nil
	}
}

// Sync implements Pane.
func (p *Pane) Sync() bool {
	if p.feed == nil {
		return false
	}

	changed := p.syncRows()
	return p.scrollBackIfUnattended() || changed
}

func (p *Pane) syncRows() bool {
	if p.laid != p.Env.Layouts { // the user has changed the configuration
		p.sortAs(p.lay().Sort)
		p.reorder()
		return true
	}
	if p.outdated() {
		p.Requery()
	}
	s := p.feed.Snapshot()
	if s == p.seen {
		return false
	}
	p.noteAnswer(s)
	if p.seen = s; p.decl.Told != nil && len(s.Columns) > 0 && !slices.Equal(s.Columns, p.Shown.Columns) {
		p.declared = p.decl.Told(s.Columns)
		p.sortAs(p.lay().Sort)
		p.Arrange()
		if !p.Expr.IsEmpty() || p.sort != "" {
			p.feed.SetQuery(p.query())
		}
	}
	if p.Shown.Len() > 0 && (s.Gen == 0 || s.State.Phase == feed.Connecting && (p.parted || s.Total == 0)) {
		// The pane was opened again, and its feed is still empty. Keep the previous rows and the cursor.
		kept := *p.Shown
		kept.State = s.State
		p.Shown = &kept
		return true
	}
	p.show(s)
	return true
}

// refit is how often columns may get narrower again.
const refit = 10 * time.Second

func (p *Pane) show(s *feed.Snapshot) {
	if p.Expr.Begun && s.Len() == 0 && p.Shown.Len() > 0 && s.Total > 0 && len(p.Expr.Terms) == 0 {
		return // "cpu" finds no text, but "cpu>80%" may follow
	}
	worstMayCome := p.Shown.State.Doing != "" || p.isTicker() || p.decl.RestsOnFirst
	filling := p.isUntouched() && worstMayCome
	p.Shown, p.parted = s, false
	p.Table.SetSource(listSource{p, s})
	if filling {
		p.Table.Top()
	}
	for i := 0; p.decl.First != nil && p.moved.IsZero() && i < min(s.Len(), mostSearchedFirst); i++ {
		if p.decl.First(s.Row(i)) {
			p.Table.MoveTo(s.Row(i).ID())
			p.decl.First, p.resorted, p.chosen = nil, false, true
		}
	}
	if now := p.Env.Now(); now.Sub(p.fitted) > refit && p.Expr.IsEmpty() {
		p.fitted = now
		p.Table.Refit()
	}
	p.noteFiltered(s)
	if s.Tag == fmt.Sprint(p.tag) && p.conditioned != nil {
		if p.lacking = ""; s.Total > 0 && s.State.Phase == feed.Live {
			p.lacking = p.conditioned.lacking()
		}
	}
	if p.resorted && s.Tag == fmt.Sprint(p.tag) {
		p.Table.Top()                                                     // the user asked for what comes first
		p.resorted = s.State.Phase == feed.Connecting && p.moved.IsZero() // more rows may come before it
	}
	p.seek()
}

// Start implements Starter.
func (p *Pane) Start() tea.Cmd { return p.Refresh() }

// Refresh implements Refresher.
func (p *Pane) Refresh() tea.Cmd {
	if p.decl.Read == nil || p.decl.Usage != "" {
		return nil
	}
	p.reading = true
	late := func(err error) tea.Msg { return listRead{err: err} }
	return p.Env.Go(views.Job{What: "reading " + p.name(), For: p, Reads: &p.reads, Late: late}, func(ctx context.Context) tea.Msg {
		ctx, ledger := coverage.Track(ctx)
		rows, beside, err := p.decl.Read(ctx)
		return listRead{rows, beside, err, ledger.Gaps()}
	})
}

// Follow implements Follower. What was read once is read again if that failed, or if [Spec.Every] has passed.
func (p *Pane) Follow() tea.Cmd {
	if p.decl.Read == nil {
		return nil
	}

	now := p.Env.Now()
	repeats := p.decl.Every > 0 && !p.reading && !now.Before(p.repeatAt)
	if repeats || p.retry.Due(now) {
		return p.Refresh()
	}
	return nil
}

// listRead is the message with the result of a read.
type listRead struct {
	rows   []feed.Row
	beside any
	err    error
	gaps   []coverage.Gap
}

// Update implements Updater.
func (p *Pane) Update(msg any) tea.Cmd {
	if then, ok := msg.(views.Then); ok {
		return then()
	}
	m, ok := msg.(listRead)
	if !ok {
		return nil
	}
	p.err, p.reading, p.repeatAt = m.err, false, p.Env.Now().Add(p.decl.Every)
	if _, final := errors.AsType[views.Final](m.err); m.err != nil && !final {
		p.board.Mark(views.ReadState(p.at, m.err))
	} else {
		p.at, p.Beside = p.Env.Now(), m.beside
		p.board.Set(views.ReadState(p.at, nil).With(m.gaps...), m.rows...)
	}
	p.retry.Ended(views.ReadState(p.at, m.err), p.Env.Now())
	p.Sync()
	return nil
}

// ReadAt implements Aged.
func (p *Pane) ReadAt() time.Time {
	if !p.decl.Ages {
		return time.Time{}
	}
	return p.at
}

// name returns the name of the view.
func (p *Pane) name() string { return cmp.Or(p.decl.Name, p.Opened.View) }

// Draw implements Pane.
func (p *Pane) Draw(a draw.Area, focused bool) {
	y := 0
	if p.decl.Above != nil {
		y = p.decl.Above(a)
	}
	p.DrawTable(a, draw.Rect{Y: y, W: a.W(), H: a.H() - y}, focused)
}

// IsFiltered reports whether the list has a filter, or the merged list that it is a part of.
func (p *Pane) IsFiltered() bool { return !p.Expr.IsEmpty() || p.into != nil && !p.into.Expr.IsEmpty() }

// Empty implements Besides.
func (p *Pane) Empty() bool {
	return p.Shown.Len() == 0 && p.State().Phase != feed.Connecting && p.Expr.IsEmpty() && p.filtered == ""
}

// Width implements Besides.
func (p *Pane) Width() int {
	w := p.Table.Width()
	if slices.ContainsFunc(p.cols, func(c Column) bool { return c.long }) {
		w += longText
	}
	return w
}

// longText is how much wider than others a column of long texts should be before a preview takes room beside it, in cells.
const longText = 40

// Previewed implements Besides.
func (p *Pane) Previewed(shown bool) { p.previewed = shown }

// DrawTable draws the rows in a part of the pane's area, for views that show more than rows.
func (p *Pane) DrawTable(a draw.Area, in draw.Rect, focused bool) {
	p.top = in.Y
	p.Table.SetEmpty(p.emptyText())
	covered := 0
	if !p.previewed && slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.long }) {
		covered = WholeLines(in.H)
	}
	a = a.Sub(in)
	p.Table.Cover(covered)
	p.Table.Draw(a, focused)
	p.bottom = in.Y + in.H
	if covered > 0 {
		p.bottom -= p.drawWhole(a, covered)
	}
}

// Row returns the selected row, or nil.
func (p *Pane) Row() feed.Row {
	id, _ := p.Table.Cursor()
	return p.chosenRow(id)
}

// chosenRow returns nil while the rows on screen are older than the filter, which may exclude them. Keys wait for the new rows
// only for a while, and a pane that was opened again keeps its old ones until the source has answered.
func (p *Pane) chosenRow(id string) feed.Row {
	if awaitsFilter := p.filtered != "" && !p.hasNewFilter(p.Shown); awaitsFilter && !p.drafting {
		return nil
	}

	return p.rowOf(id)
}

func (p *Pane) rowOf(id string) feed.Row {
	i, ok := p.Shown.Find(id)
	if !ok {
		return nil
	}
	return p.Shown.Row(i)
}

// Visible returns the rows that were drawn last.
func (p *Pane) Visible() []feed.Row {
	var rows []feed.Row
	for y := 0; ; y++ {
		id, ok := p.Table.RowAt(y)
		if !ok && y > 0 { // the first line is the header
			return rows
		}
		if r := p.rowOf(id); r != nil && (len(rows) == 0 || rows[len(rows)-1].ID() != id) { // a separator belongs to its row
			rows = append(rows, r)
		}
	}
}

// Do implements Pane.
func (p *Pane) Do(in keymap.Intent) tea.Cmd {
	p.moved = p.Env.Now()
	switch in {
	case keymap.Faults:
		return p.onlyFaults()
	case keymap.SaveTable:
		return p.save()
	case keymap.Mark, keymap.MarkDown, keymap.MarkRange, keymap.MarkClear:
		views.MoveTable(p.Table, in)
		p.offerMarked()
		return nil
	case keymap.SortAge:
		if p.ageColumn() == "" {
			return views.Toast("this view has no age column to sort by", true)
		}
	}
	if in == keymap.Wide && !p.wide {
		p.resort(in)
		return views.Toast("showing all columns; press → to scroll", false)
	}
	if in == keymap.SortReverse && !p.reversed { // in k9s, this key sorts by a column
		p.reversed = true
		p.resort(in)
		return views.Toast("sort order reversed; shift+right sorts by the next column", false)
	}
	if views.MoveTable(p.Table, in) || p.resort(in) || in != keymap.Enter || p.decl.Enter == nil {
		return nil
	}
	if r := p.Row(); r != nil {
		return p.decl.Enter(r)
	}
	return views.Toast(p.NoRow(), true)
}

// Click implements Clicker. It selects a row, or opens it if it is already selected.
func (p *Pane) Click(_, y int) tea.Cmd {
	id, ok := p.rowAt(y)
	if cur, _ := p.Table.Cursor(); ok && cur == id {
		return p.Do(keymap.Enter)
	}
	p.Point(y)
	return nil
}

func (p *Pane) rowAt(y int) (id string, ok bool) {
	id, ok = p.Table.RowAt(y - p.top)
	return id, ok && y < p.bottom
}

// Point selects the row on a line of the pane, for views in which a click opens nothing.
func (p *Pane) Point(y int) {
	if id, ok := p.rowAt(y); ok {
		p.visited = p.Env.Now()
		p.Table.MoveTo(id)
	}
}

// HasRowAt reports whether a line of the pane shows a row.
func (p *Pane) HasRowAt(y int) bool {
	_, ok := p.rowAt(y)
	return ok
}

// FilterError says why the filter does not fit the columns, or returns nil.
func (p *Pane) FilterError() error {
	if p.conditioned == nil {
		return nil
	}

	return p.conditioned.err
}

// Wheel implements Wheeler. It always moves the cursor, even if the view uses the keys for something else.
func (p *Pane) Wheel(lines int) tea.Cmd {
	p.visited = p.Env.Now()
	p.Table.Move(lines)
	return nil
}

// Print implements Printer.
func (p *Pane) Print(wide bool) (views.Printed, bool, error) {
	switch st := p.State(); {
	case st.Phase == feed.Denied:
		return views.Printed{}, false, fmt.Errorf("forbidden: cannot %s", p.denied(st, "-n"))
	case st.Phase == feed.Unsupported:
		return views.Printed{}, false, fmt.Errorf("not available: %s", views.WhyUnavailable(st))
	case p.decl.Usage != "":
		return views.Printed{}, false, errors.New(p.decl.Usage)
	case p.err != nil:
		return views.Printed{}, false, p.err
	case st.Phase != feed.Live || p.feed != nil && p.Shown.Tag != fmt.Sprint(p.tag): // the answer to an earlier query
		return views.Printed{}, false, nil
	case p.conditioned != nil && p.conditioned.err != nil:
		return views.Printed{}, false, p.conditioned.err
	}
	return p.Printed(wide), true, nil
}

// Printed returns the current rows, however old, for lists that are useful even if nothing answers.
func (p *Pane) Printed(wide bool) views.Printed {
	return printRows(p.decl.Columns, p.Shown.All(), p.now(), wide, watchers.Several(p.Opened.Namespace))
}

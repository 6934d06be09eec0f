// Package table is a virtual table: it draws the visible rows of a source of any length. It identifies the cursor, the
// marks and the scroll position by the IDs of rows, never by index. k9s used an index, so when rows came and went, a
// key press could affect a row other than the one the user was looking at (derailed/k9s#1950, #1593, #947).
//
// The cost of a call depends only on the number of visible rows (and of marks, which the user sets by hand), not on the
// length of the source.
package table

import (
	"cmp"
	"slices"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

// Source is the content of a table: an immutable snapshot. When anything changes, pass a new Source to
// [Table.SetSource]. The methods are called from the goroutine that draws.
type Source interface {
	// Len returns the number of rows.
	Len() int
	// ID returns the identity of row i, which is unique within the source: a UID, an etcd key, a member ID. It is never
	// empty.
	ID(i int) string
	// Find returns the index of the row with an ID. It has to be fast: a map lookup or a binary search.
	Find(id string) (i int, ok bool)
	// Cell returns the content of a column in row i. It is called once per visible cell and frame.
	Cell(i, col int) Cell
}

// Leaver is a Source that knows which of its rows stand for objects that are being deleted.
type Leaver interface{ Leaving(i int) bool }

// Cell is the content of one cell.
type Cell struct {
	Text  safe.Text
	Style theme.Style
	Count draw.Count // at the end of the text; it stays if that is cut
}

// Column describes a column. Whether and how wide it is shown depends on the width of the area, on the other columns, and
// on how much room its cells need. That is found out once, so that the list does not move while the user scrolls: a
// column only ever gets wider, when a cell would otherwise be cut.
type Column struct {
	Title string // untrusted, because the server defines it for custom resources
	Width int    // width that most of its cells need; if 0, the width of the title
	Min   int    // minimum width in cells; if 0, Width
	Max   int    // maximum width if there is enough room; if 0, Width
	Flex  bool   // uses all remaining room
	Align draw.Align
	// Judged means that rows sorted by the column are in the order of how bad they are, the worst first. Its arrow then points down.
	Judged bool
	Names  bool // contains names that begin alike; names that are too long are shortened so that they stay distinguishable
	Kinds  bool // its names are KIND/NAME; one that is too long keeps some of both
	Ends   bool // contains zones, nodes or images; those that are too long keep the part that differs
	// Priority determines which columns are dropped if the area is too narrow: those with the largest number first,
	// from the right. Columns with priority 0 are never dropped, and stay visible when the table is scrolled sideways.
	Priority int
	// Brief is a title of up to four cells. Where names need the room, the column gets it, and shows only the first word of
	// its cells. Such a column is not dropped if it nearly fits.
	Brief string
}

// Table is a virtual table. It is not safe for concurrent use. Create one with [New].
type Table struct {
	th     *theme.Theme
	src    Source
	cols   []column
	empty  safe.Text
	groups grouping

	sortCol  int
	sortDesc bool

	cur      string     // ID of the row under the cursor; kept while the source is empty
	idx      int        // its index in src
	gone     string     // ID of the cursor's previous row if that row went away, otherwise ""
	lost     string     // the last marked row, if it went away or was filtered out
	wanted   string     // the row that MoveTo is waiting for
	moved    bool       // the user has moved the cursor
	first    func() int // see FollowTop
	showsNew bool       // see ShowNewRows
	marks    map[string]struct{}
	anchor   string // the row that was marked last, where a range begins
	top      int    // index of the first visible row
	visible  int    // number of lines for rows in the last area; 0 before the first Draw
	header   int    // lines of the last area used by the header: 0 or 1
	covered  int    // see Cover
	hscroll  int    // number of columns scrolled out at the left

	// Buffers that drawing reuses.
	cells   []Cell
	places  []place
	dropped []place // columns that did not fit, in the order in which they were dropped
	more    bool    // there are more columns at the right
	endings map[shortened]safe.Text

	measured bool // the columns know how much room their cells need
}

type column struct {
	Column
	title  safe.Text
	titleW int
	widest int // the width of its longest cell so far; 0 if it is empty or not known
}

type none struct{}

func (none) Len() int                { return 0 }
func (none) ID(int) string           { return "" }
func (none) Find(string) (int, bool) { return 0, false }
func (none) Cell(int, int) Cell      { return Cell{} }

// New returns an empty table without columns.
func New(th *theme.Theme) *Table {
	return &Table{th: th, src: none{}, sortCol: -1, marks: map[string]struct{}{}, empty: safe.Lit("nothing to show")}
}

// SetColumns sets the columns. Source.Cell numbers them from 0.
func (t *Table) SetColumns(cols []Column) {
	t.cols = make([]column, len(cols))
	for i, c := range cols {
		title := safe.String(c.Title)
		t.cols[i] = column{Column: c, title: title, titleW: title.Width()}
	}
	t.sortCol, t.measured = -1, false
	t.hscroll = min(t.hscroll, max(0, len(cols)-1))
}

// SetSort sets the column with the arrow in the header. If it is out of range, there is no arrow. The rows have to be
// sorted by the source.
func (t *Table) SetSort(col int, desc bool) { t.sortCol, t.sortDesc = col, desc }

// SetEmpty sets the text to show if there are no rows.
func (t *Table) SetEmpty(msg safe.Text) { t.empty = msg }

// FollowTop keeps the cursor on the row that first returns, such as the first one, until the user moves it, and again
// after [Table.Top]. Use it for lists of events, newest first, that are not targets of actions.
func (t *Table) FollowTop(first func() int) { t.first = first }

// ShowNewRows keeps a table that is scrolled to the top there when rows are added above the cursor, until the cursor
// reaches the last line. Use it for lists that are sorted newest first.
func (t *Table) ShowNewRows() { t.showsNew = true }

// Cursor returns the ID of the row under the cursor. ok is false if there are no rows.
func (t *Table) Cursor() (id string, ok bool) {
	if t.src.Len() == 0 {
		return "", false
	}
	return t.cur, true
}

// Shows reports whether the last Draw showed a column, and whether its text in the row under the cursor was whole.
func (t *Table) Shows(col int) (shown, whole bool) {
	i := slices.IndexFunc(t.places, func(p place) bool { return p.col == col })
	return i >= 0, i >= 0 && t.idx < t.src.Len() && t.src.Cell(t.idx, col).Text.Width() <= t.places[i].w
}

// Cover says that the caller may draw over the last lines. The cursor stays above them, so no row moves when that happens.
func (t *Table) Cover(lines int) { t.covered = lines }

// Gone reports whether the row under the cursor, or the last marked row, went away, and which it was. It returns true
// until the cursor is moved. Until then, do not apply keys to the new row that the user meant for the old one.
func (t *Table) Gone() (id string, gone bool) {
	id = cmp.Or(t.gone, t.lost)
	return id, id != ""
}

// Chosen tells the table that the user has just asked for these rows, so it is expected that the cursor is on a
// different one.
func (t *Table) Chosen() { t.gone = "" }

// Position returns the number of the cursor's row, from 1, and the number of rows. It returns 0, 0 if there are none.
func (t *Table) Position() (index, total int) {
	if n := t.src.Len(); n > 0 {
		return t.idx + 1, n
	}
	return 0, 0
}

// RowAt returns the row at line y of the last drawn area.
func (t *Table) RowAt(y int) (id string, ok bool) {
	if y < t.header {
		return "", false
	}
	for r, end := 0, t.header; r < t.visible && t.top+r < t.src.Len(); r++ {
		if end += t.separatorLines(r) + 1; y < end {
			return t.src.ID(t.top + r), true
		}
	}
	return "", false
}

// Lines returns how many lines the header and the rows took in the last drawn area.
func (t *Table) Lines() int {
	lines := t.header
	for r := range min(t.visible, t.src.Len()-t.top) {
		lines += t.separatorLines(r) + 1
	}
	return lines
}

package list

import (
	"math"
	"strconv"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/table"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Column is a column of a list: how it is drawn, printed, sorted and named in JSON.
type Column struct {
	Title string
	Key   string // the lowerCamelCase name in JSON, which must not change
	// Width, Min and Max are as in [table.Column]: the width that most rows need, the minimum, and the maximum.
	Width, Min, Max int
	flex            bool // takes the remaining width
	Align           draw.Align
	names, ends     bool // as in [table.Column]
	kinds           bool // its names are KIND/NAME
	Priority        int  // columns with a higher number are dropped first in a narrow pane; 0 is never dropped
	// Brief is as in [table.Column].
	Brief     string
	Wide      bool // only in the wide layout and in print -o wide
	notWide   bool // see [Column.ExceptWide]
	leads     bool // see [Column.Leading]
	beside    bool // the pane shows it next to the rows, so on screen only the wide layout has this column
	Data      bool // only in JSON and YAML
	rules     bool // it says how the row is doing; see Rules
	judged    bool // see Judged
	onScreen  bool // not in printed tables
	textInCSV bool // see [Column.AsTextInCSV]
	twice     bool // not in JSON and YAML, because another column has the same value
	long      bool // see Long
	quantity  bool // see Quantity
	// Cell returns the untrusted text on screen, and its style. now is for ages.
	Cell func(r feed.Row, now time.Time) (string, theme.Style)
	// Drawn returns another text for the screen. Filters, sorting and print go by the cell's. It may be nil.
	Drawn func(r feed.Row) string
	// Unready reports whether a row belongs under the filter !ok although it is no fault, or not yet. It may be nil.
	Unready func(r feed.Row) bool
	// Advice follows the cell's text beneath the list. Filters, sorting and print do not see it. It may be nil.
	Advice func(r feed.Row) string
	// Count returns the count that the text ends with, which stays if the cell is cut. It may be nil.
	Count func(r feed.Row) draw.Count
	// Printed returns what print writes instead of the cell's text, such as kubectl's word or a whole date. If nil, the cell's text is printed.
	Printed func(r feed.Row) string
	// Value returns the value in JSON. If nil, it is the printed text.
	Value func(r feed.Row) any
	// Text appends the text that filters search. If nil, it is the cell's text.
	Text func(b []byte, r feed.Row) []byte
	// Unsearched means that filters do not search the column, because it changes all the time, as ages do.
	Unsearched bool
	// Alphabet contains the characters that the text can consist of, in lower case; empty means any. Filters with other characters skip
	// the column.
	Alphabet string
	// ofTemplate means that the text depends only on the pod's template.
	ofTemplate bool
	compared   bool
	keepsStyle bool // also in a row that is dimmed
	ages       bool // it shows ages
	// SortKey returns what rows are sorted by. If nil, that is Rank, and then the cell's text.
	SortKey func(r feed.Row) feed.SortKey
	// Rank is for columns whose order depends on the time: a crash-looping pod counts as failing even while it runs.
	Rank func(r feed.Row, now time.Time) int
	// Compare sorts rows that have no SortKey, as cells of mixed types. It is slower on long lists.
	Compare func(a, b feed.Row) int
	// Now is for columns that show something that changes while the rows do not, such as the CPU they use. It returns the column as it is at this moment,
	// for sorting, and a number that changes with it.
	Now func() (Column, uint64)
	// Hidden reports whether the column has nothing to show, whatever the rows are; nil: it always has something.
	Hidden func() bool
}

// SetColumns sets the columns of a table.
func SetColumns(t *table.Table, cols []Column) {
	tc := make([]table.Column, len(cols))
	for i, c := range cols {
		tc[i] = table.Column{Title: c.Title, Width: c.Width, Min: c.Min, Brief: c.Brief, Max: c.Max, Flex: c.flex, Align: c.Align, Names: c.names, Kinds: c.kinds, Judged: c.judged, Priority: c.Priority,
			Ends: c.ends}
	}
	t.SetColumns(tc)
}

// compare orders two rows by the column at the time now.
func (c *Column) compare(a, b feed.Row, now time.Time) int {
	if c.Compare != nil {
		return c.Compare(a, b)
	}
	return c.sortKey(a, now).Compare(c.sortKey(b, now))
}

// timed reports whether the order of the column's rows changes with the time.
func (c *Column) timed() bool { return c.Rank != nil || c.SortKey == nil && c.Compare == nil }

// sortKey is what a row is sorted by, unless the column has its own Compare.
func (c *Column) sortKey(r feed.Row, now time.Time) feed.SortKey {
	if c.SortKey != nil {
		return c.SortKey(r)
	}
	text, _ := c.Cell(r, now)
	if c.Rank != nil {
		return feed.SortKey{Number: int64(c.Rank(r, now)), Text: text}
	}
	return TextOrder(c.Title)(text)
}

// unit returns what the column's values count for one of what people write: 1000 for cores, as the values are in millicores.
func (c *Column) unit() float64 {
	if strings.HasSuffix(c.Key, "Milli") {
		return 1000
	}
	return 1
}

func (c *Column) isHidden() bool { return c.Hidden != nil && c.Hidden() }

// appendText appends what a filter looks at, as of a moment.
func (c *Column) appendText(b []byte, r feed.Row, now time.Time) []byte {
	switch {
	case c.Unsearched:
		return b
	case c.Text != nil:
		return c.Text(b, r)
	}
	s, _ := c.Cell(r, now)
	return append(b, s...)
}

// The following functions return columns for rows of type R. For a row of another type, which would be a bug, the cells are empty.

// Of converts a function of one type of row to a function of any row. It returns zero for rows of another type.
func Of[R feed.Row, V any](f func(R) V) func(feed.Row) V {
	return func(row feed.Row) (v V) {
		if r, ok := row.(R); ok {
			v = f(r)
		}
		return v
	}
}

// Word returns a column of plain text.
func Word[R feed.Row](title, key string, f func(R) string) Column {
	text, order := Of(f), TextOrder(title)
	return Column{Title: title, Key: key, Width: 12, Priority: 3,
		Cell:    func(r feed.Row, _ time.Time) (string, theme.Style) { return text(r), theme.Default },
		SortKey: func(r feed.Row) feed.SortKey { return order(text(r)) },
	}
}

// Styled returns a column whose text has a style in each row, such as a status. The worst sorts first.
func Styled[R feed.Row](title, key string, f func(R) (string, theme.Style)) Column {
	cell := func(r feed.Row, _ time.Time) (string, theme.Style) {
		if v, ok := r.(R); ok {
			return f(v)
		}
		return "", theme.Default
	}
	order := TextOrder(title)
	return Column{Title: title, Key: key, Width: 12, Priority: 1, Cell: cell, SortKey: func(r feed.Row) feed.SortKey {
		text, st := cell(r, time.Time{})
		return rankedKey(-Severity(st), order(text))
	}}
}

// Severity orders the styles of states, the worst highest.
func Severity(s theme.Style) int {
	return [theme.NumRoles]int{theme.Bad: 4, theme.Danger: 4, theme.Warn: 3, theme.Pending: 2, theme.Info: 1, theme.Dim: -1, theme.Gone: -1}[s.Role()]
}

// Number returns a column of right-aligned numbers.
func Number[R feed.Row](title, key string, f func(R) int64) Column {
	get := Of(f)
	return Column{Title: title, Key: key, Width: 5, Align: draw.Right, Priority: 3,
		Cell: func(r feed.Row, _ time.Time) (string, theme.Style) {
			return strconv.FormatInt(get(r), 10), theme.Default
		},
		Text:     func(b []byte, r feed.Row) []byte { return strconv.AppendInt(b, get(r), 10) },
		Alphabet: "0123456789-",
		Value:    func(r feed.Row) any { return get(r) },
		SortKey:  func(r feed.Row) feed.SortKey { return feed.SortKey{Number: get(r)} },
	}
}

// Ratio returns a column such as "2/3", with a warning colour if something is missing.
func Ratio[R feed.Row](title, key string, f func(R) (have, want int32)) Column {
	get := func(r feed.Row) (have, want int32) {
		if v, ok := r.(R); ok {
			have, want = f(v)
		}
		return have, want
	}
	text := func(b []byte, r feed.Row) []byte {
		have, want := get(r)
		return strconv.AppendInt(append(strconv.AppendInt(b, int64(have), 10), '/'), int64(want), 10)
	}
	return Column{Title: title, Key: key, Width: 5, Align: draw.Right, Priority: 1,
		Cell: func(r feed.Row, _ time.Time) (string, theme.Style) {
			st := theme.Default
			if have, want := get(r); have < want {
				st = theme.Warn
			}
			return string(text(nil, r)), st
		},
		Text:     text,
		Alphabet: "0123456789-/",
		SortKey: func(r feed.Row) feed.SortKey { // by how many are missing, then by how many are wanted
			have, want := get(r)
			return feed.SortKey{Number: int64(want-have)<<32 + int64(want)}
		},
	}
}

// When returns a column that shows a time as an age. The oldest sorts last, as in k9s.
func When[R feed.Row](title, key string, f func(R) time.Time) Column {
	get := Of(f)
	return Column{Title: title, Key: key, Width: 5, Align: draw.Right, Priority: 2, ages: true,
		Cell: func(r feed.Row, now time.Time) (string, theme.Style) {
			t := get(r)
			if t.IsZero() {
				return "-", theme.Dim
			}
			return figure.Age(now.Sub(t)), theme.Default
		},
		Unsearched: true,
		Value:      func(r feed.Row) any { return TimeValue(get(r)) },
		SortKey:    func(r feed.Row) feed.SortKey { return NewestFirst(get(r)) },
	}
}

// Finding is a row that embeds a [finding.Finding].
type Finding interface {
	feed.Row
	finding.Reporter
}

// SinceColumn has the age of a finding.
func SinceColumn() Column {
	return When("SINCE", "since", func(f Finding) time.Time { return f.Found().Since }).WithPriority(2)
}

// WhyColumn has the text of a finding.
func WhyColumn() Column {
	return Word("REASON", "why", func(f Finding) string { return f.Found().Why }).WithPriority(0).Flex().WithMin(32).Long()
}

// NameColumn returns the column of names.
func NameColumn() Column {
	return Column{Title: "NAME", Key: "name", names: true, Min: 24, Width: 36, Max: 64,
		Cell:    func(r feed.Row, _ time.Time) (string, theme.Style) { return shownName(r), theme.Strong },
		Value:   func(r feed.Row) any { return r.GetName() },
		SortKey: func(r feed.Row) feed.SortKey { return feed.SortKey{Text: r.GetName()} }}
}

// NewestFirst sorts rows by a time, and those without one last.
func NewestFirst(t time.Time) feed.SortKey {
	if t.IsZero() {
		return feed.SortKey{Number: math.MaxInt64}
	}
	return feed.SortKey{Number: -t.UnixNano()}
}

// shownName returns an object's name as the API server prints it: "standard (default)" for the default storage class.
func shownName(r feed.Row) string {
	if t, ok := r.(*watchers.TableRow); ok && len(t.Cells) > 0 {
		if s, ok := t.Cells[0].(string); ok && strings.HasPrefix(s, t.Name+" (") {
			return s
		}
	}
	return r.GetName()
}

// OnlyWide shows the column only in the wide layout.
func (c Column) OnlyWide() Column { c.Wide = true; return c }

// ExceptWide leaves the column out of the wide layout, where another with its heading has the whole text.
func (c Column) ExceptWide() Column { c.notWide = true; return c }

// Leading draws the column before all others with a heading. Printed tables keep the declared order.
func (c Column) Leading() Column { c.leads = true; return c }

// WithPriority sets Priority.
func (c Column) WithPriority(priority int) Column { c.Priority = priority; return c }

// WithWidth sets Width.
func (c Column) WithWidth(w int) Column { c.Width = w; return c }

// WithMax sets Max.
func (c Column) WithMax(w int) Column { c.Max = w; return c }

// Styled sets the style of the text.
func (c Column) Styled(st theme.Style) Column {
	cell := c.Cell
	c.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		text, _ := cell(r, now)
		return text, st
	}
	return c
}

// WithMin sets Min.
func (c Column) WithMin(w int) Column { c.Min = w; return c }

// Right aligns the column to the right.
func (c Column) Right() Column { c.Align = draw.Right; return c }

// Flex gives the column the remaining width.
func (c Column) Flex() Column { c.flex = true; return c }

// Long marks a column whose text may be long. If that of the selected row is cut or hidden, it is shown below the rows.
func (c Column) Long() Column { c.long = true; return c }

// Names marks a column of long names with common beginnings.
func (c Column) Names() Column { c.names = true; return c }

// KindsAndNames marks a column of KIND/NAME, in which the kind stays recognisable if a cell is cut.
func (c Column) KindsAndNames() Column { c.kinds = true; return c.Names() }

// Ends marks a column of zones, nodes or images: what is cut keeps the part that differs.
func (c Column) Ends() Column { c.ends = true; return c }

// Rules marks the column that says how a row is doing. If that is finished, the whole row is dim. Other colours stay in their cell,
// where they mark the cause.
func (c Column) Rules() Column { c.rules = true; return c.Judged() }

// Judged marks a column that sorts the worst rows first, which the title of the list then says.
func (c Column) Judged() Column { c.judged = true; return c }

// Beside marks a column that the pane also shows next to the rows.
func (c Column) Beside() Column { c.beside = true; return c }

// OnScreen leaves the column out of printed tables: it is a picture, or other columns have its text in full.
func (c Column) OnScreen() Column { c.onScreen = true; return c }

// Twice leaves the column out of JSON and YAML.
func (c Column) Twice() Column { c.twice = true; return c }

// Data returns a field that only JSON and YAML have.
func Data[R feed.Row](key string, f func(R) any) Column {
	return Column{Key: key, Data: true, Unsearched: true, Cell: func(feed.Row, time.Time) (string, theme.Style) { return "", theme.Default },
		Value: Of(f)}
}

// MadeOf sets Alphabet.
func (c Column) MadeOf(alphabet string) Column { c.Alphabet = alphabet; return c }

// OfTemplate marks a column that shows a field of the pod's template.
func (c Column) OfTemplate() Column { c.ofTemplate = true; return c }

// JSON sets Value.
func (c Column) JSON(f func(feed.Row) any) Column { c.Value = f; return c }

// Amount returns a column of quantities with a unit, and "-" for zero.
func Amount[R feed.Row](title, key string, f func(R) int64, show func([]byte, int64) []byte) Column {
	c, get := Number(title, key, f).WithWidth(9), Of(f)
	c.Text = func(b []byte, r feed.Row) []byte {
		if n := get(r); n != 0 {
			return show(b, n)
		}
		return append(b, '-')
	}
	c.Alphabet = "0123456789-. mkgtpeib"
	c.Cell = func(r feed.Row, _ time.Time) (string, theme.Style) {
		n := get(r)
		if n == 0 {
			return "-", theme.Dim
		}
		var room [16]byte
		return string(show(room[:0], n)), theme.Default
	}
	return c
}

// TimeValue returns a time as in JSON: null if it is not known.
func TimeValue(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.UTC().Format(time.RFC3339)
}

// Blank leaves some cells of a column empty.
func Blank[R feed.Row](c Column, in func(R) bool) Column {
	cell := c.Cell
	c.Cell = func(r feed.Row, now time.Time) (string, theme.Style) {
		if in(r.(R)) {
			return "", theme.Default
		}
		return cell(r, now)
	}
	return c
}

// Decimal returns a column of numbers that may be unknown.
func Decimal[R feed.Row](title, key string, f func(R) int64) Column {
	return Amount(title, key, f, func(b []byte, n int64) []byte { return strconv.AppendInt(b, n, 10) })
}

// listSource gives the table the visible cells of a snapshot.
type listSource struct {
	p *Pane
	s *feed.Snapshot
}

func (s listSource) Len() int                   { return s.s.Len() }
func (s listSource) ID(i int) string            { return s.s.Row(i).ID() }
func (s listSource) Find(id string) (int, bool) { return s.s.Find(id) }
func (s listSource) Leaving(i int) bool {
	p, ok := unmerged(s.s.Row(i)).(*kinds.PodRow) // other objects are deleted at once, as a rule
	return ok && p.Class == kinds.PodTerminating
}
func (s listSource) Cell(i, col int) table.Cell {
	row, now := s.s.Row(i), s.p.now()
	text, style := s.p.cols[col].Cell(row, now)
	if drawn := s.p.cols[col].Drawn; drawn != nil {
		text = drawn(row)
	}
	if s.p.cols[col].long {
		text = strings.ReplaceAll(text, "\n", " ") // as below the rows
	}
	switch {
	case s.p.cols[col].keepsStyle:
	case s.p.isStale != nil && s.p.isStale(row):
		style = theme.Dim
	case s.p.rules >= 0 && s.p.rules != col:
		if _, of := s.p.cols[s.p.rules].Cell(row, now); of == theme.Dim || of == theme.Gone {
			style = of
		}
	}
	cell := table.Cell{Text: safe.Bounded(text, MaxCell), Style: style}
	if count := s.p.cols[col].Count; count != nil {
		cell.Count = count(row)
	}
	return cell
}

// MaxCell limits the text of a cell before its width is computed.
const MaxCell = 512

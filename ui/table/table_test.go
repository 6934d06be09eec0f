package table

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/exp/golden"

	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
)

var (
	unicodeTheme = theme.New(theme.Options{})
	asciiTheme   = theme.New(theme.Options{ASCII: true, NoColor: true})
)

// pods is a source of made-up rows.
type pods struct {
	ids   []string
	index map[string]int
	asked int // calls of Cell
}

func newPods(ids ...string) *pods {
	p := &pods{ids: ids, index: make(map[string]int, len(ids))}
	for i, id := range ids {
		p.index[id] = i
	}
	return p
}

func numbered(n int) *pods {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("pod-%06d", i)
	}
	return newPods(ids...)
}

func (p *pods) Len() int        { return len(p.ids) }
func (p *pods) ID(i int) string { return p.ids[i] }

func (p *pods) Find(id string) (int, bool) {
	i, ok := p.index[id]
	return i, ok
}

var phases = []Cell{
	{Text: safe.Lit("Running"), Style: theme.Good}, {Text: safe.Lit("Pending"), Style: theme.Pending}, {Text: safe.Lit("CrashLoopBackOff"), Style: theme.Bad},
}

func (p *pods) Cell(i, col int) Cell {
	p.asked++
	switch col {
	case 0:
		return Cell{Text: safe.Lit("shop")}
	case 1:
		return Cell{Text: safe.String(p.ids[i])}
	case 2:
		return Cell{Text: safe.Lit("1/1")}
	case 3:
		return phases[i%7%len(phases)]
	case 4:
		return Cell{Text: safe.Lit("12")}
	case 5:
		return Cell{Text: safe.Lit("10.244.17.130")}
	case 6:
		return Cell{Text: safe.Lit("worker-eu-west-1a-0007")}
	}
	return Cell{Text: safe.Lit("3h12m"), Style: theme.Dim}
}

var podColumns = []Column{
	{Title: "NAMESPACE", Priority: 2, Width: 12, Max: 20},
	{Title: "NAME", Flex: true, Min: 20, Width: 24},
	{Title: "READY", Priority: 1, Align: draw.Right},
	{Title: "STATUS", Width: 17},
	{Title: "RESTARTS", Priority: 3, Align: draw.Right},
	{Title: "IP", Priority: 5, Width: 15},
	{Title: "NODE", Priority: 4, Width: 22, Max: 32},
	{Title: "AGE", Priority: 1, Align: draw.Right, Width: 6},
}

func newTable(th *theme.Theme, s Source) *Table {
	t := New(th)
	t.SetColumns(podColumns)
	t.SetSource(s)
	return t
}

func frame(th *theme.Theme, w, h int, draws func(draw.Area)) string {
	c := draw.NewCanvas(w, h)
	draws(c.Area())
	return ansi.Strip(c.Render(th))
}

func show(t *Table, w, h int) string {
	return frame(t.th, w, h, func(a draw.Area) { t.Draw(a, true) })
}

func TestGolden(t *testing.T) {
	for _, size := range []struct{ w, h int }{{40, 12}, {80, 24}, {120, 40}, {200, 60}} {
		for name, th := range map[string]*theme.Theme{"unicode": unicodeTheme, "ascii": asciiTheme} {
			t.Run(fmt.Sprintf("%dx%d/%s", size.w, size.h, name), func(t *testing.T) {
				tb := newTable(th, numbered(100))
				tb.SetSort(1, true)
				show(tb, size.w, size.h)
				tb.Move(2)
				tb.ToggleMark()
				tb.Move(2)
				golden.RequireEqual(t, show(tb, size.w, size.h))
			})
		}
	}
}

func TestGoldenSideways(t *testing.T) {
	tb := newTable(unicodeTheme, numbered(20))
	var frames []string
	for range 10 {
		frames = append(frames, show(tb, 60, 5))
		tb.Right()
	}
	last := show(tb, 60, 5)
	if !slices.Contains(frames[:len(frames)-1], last) {
		t.Error("Right goes on when there is nothing more to the right")
	}
	frames = slices.Compact(frames)
	all := strings.Join(frames, "\n---\n")
	for _, c := range podColumns {
		if !strings.Contains(all, c.Title) {
			t.Errorf("column %s cannot be reached", c.Title)
		}
	}
	golden.RequireEqual(t, all)
	for range 10 {
		tb.Left()
	}
	if got := show(tb, 60, 5); got != frames[0] {
		t.Errorf("Left does not lead back:\n%s", got)
	}
}

func TestGoldenEmpty(t *testing.T) {
	tb := newTable(unicodeTheme, nil)
	tb.SetEmpty(safe.Lit("you may not list pods in namespace shop; try another: :pods NAMESPACE"))
	golden.RequireEqual(t, show(tb, 40, 6))
}

// The cursor reaches across the whole width.
func TestCursorRow(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b"))
	c := draw.NewCanvas(100, 5)
	tb.Draw(c.Area(), true)
	row := strings.Split(c.Render(unicodeTheme), "\n")[1]
	if got := ansi.StringWidth(row); got != 100 {
		t.Errorf("the cursor row is %d cells wide, want 100", got)
	}
	if !strings.Contains(row, unicodeTheme.SGR(theme.Default|theme.Cursor)) || !strings.Contains(row, "▸") {
		t.Errorf("no background or no sign in the cursor row: %q", row)
	}
}

func TestCursorFollowsItsRow(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b", "c", "d", "e", "f", "g", "h"))
	show(tb, 80, 5) // four rows
	tb.Move(3)
	tb.Move(2) // on f, at the bottom of c d e f
	tb.SetSource(newPods("0", "1", "2", "a", "b", "c", "d", "e", "f", "g", "h"))
	got := strings.Split(show(tb, 80, 5), "\n")
	if id, _ := tb.Cursor(); id != "f" {
		t.Fatalf("the cursor is on %s, want f", id)
	}
	for i, want := range []string{"c", "d", "e", "f"} {
		if f := strings.Fields(got[i+1]); !slices.Contains(f, want) {
			t.Errorf("line %d is %q, want %s: the rows have jumped", i+1, got[i+1], want)
		}
	}
}

// leaving is a source in which some objects are being deleted.
type leaving struct {
	*pods
	which string
}

func (l leaving) Leaving(i int) bool { return strings.Contains(l.which, l.ID(i)) }

// The cursor follows a row that moves, unless it moves because its object is being deleted.
func TestCursorStaysWhereItsRowLeaves(t *testing.T) {
	for _, c := range []struct {
		what, rows, leaving string
		want                string
		gone                bool
	}{
		{"it is sorted to the end", "a b d e c", "c", "d", true},
		{"it is sorted to the top", "c a b d e", "c", "d", true},
		{"it stays, and its successor comes", "a b c new d e", "c", "c", false},
		{"it moves for another reason", "a b d e c", "", "c", false},
	} {
		tb := newTable(unicodeTheme, leaving{newPods("a", "b", "c", "d", "e"), ""})
		show(tb, 80, 10)
		tb.Move(2)
		tb.SetSource(leaving{newPods(strings.Fields(c.rows)...), c.leaving})
		id, _ := tb.Cursor()
		if _, gone := tb.Gone(); id != c.want || gone != c.gone {
			t.Errorf("%s: the cursor is on %s (gone: %v), want %s", c.what, id, gone, c.want)
		}
	}
}

// After a deletion, the next row has the cursor, and the next key is for that one.
func TestCursorGoesOnFromWhatWasDeleted(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b", "c", "d", "e"))
	show(tb, 80, 10)
	tb.Move(1)
	tb.ToggleMark()
	tb.Move(1)
	for _, c := range []struct{ deleted, left, want string }{
		{"b c", "a b c d e", "d"}, // they take a while to end
		{"d", "a b c e", "e"},     // its row went first
		{"e", "a b c e", "c"},     // it was the last
	} {
		tb.SetSource(newPods(strings.Fields(c.left)...))
		tb.Deleted(strings.Fields(c.deleted)...)
		id, _ := tb.Cursor()
		if gone, is := tb.Gone(); id != c.want || is || tb.MarkCount() != 0 {
			t.Errorf("after %s was deleted, the cursor is on %s, want %s (gone: %q, %d marks)", c.deleted, id, c.want, gone, tb.MarkCount())
		}
	}
}

func TestGone(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b", "c", "d", "e"))
	show(tb, 80, 10)
	tb.Move(2)
	tb.SetSource(newPods("new", "a", "b", "d", "e"))
	if id, ok := tb.Cursor(); id != "d" || !ok {
		t.Errorf("the cursor is on %s, want d, which took the place of c", id)
	}
	if id, gone := tb.Gone(); id != "c" || !gone {
		t.Errorf("Gone is %q %v, want c", id, gone)
	}
	tb.SetSource(newPods("a", "b", "e"))
	if id, _ := tb.Gone(); id != "c" {
		t.Errorf("after another row went, Gone is %q, want the row the user was on", id)
	}
	tb.SetSource(newPods("a", "b", "e", "f"))
	if id, _ := tb.Gone(); id != "c" {
		t.Errorf("after a snapshot in which the cursor stays, Gone is %q, want c until the cursor is moved", id)
	}
	tb.Move(0)
	if id, gone := tb.Gone(); gone {
		t.Errorf("after a movement Gone is still %q", id)
	}
	tb.Bottom()
	tb.SetSource(newPods("a"))
	if id, _ := tb.Cursor(); id != "a" {
		t.Errorf("the cursor is on %s, want a", id)
	}
	tb.SetSource(newPods())
	if id, ok := tb.Cursor(); ok {
		t.Errorf("the cursor is on %q of an empty source", id)
	}
	if i, n := tb.Position(); i != 0 || n != 0 {
		t.Errorf("Position is %d of %d in an empty source", i, n)
	}
}

func TestRowsComeBack(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b", "c"))
	tb.Move(1)
	tb.SetSource(newPods())
	if _, gone := tb.Gone(); !gone {
		t.Error("Gone does not report that the cursor's row is gone")
	}
	tb.SetSource(newPods("0", "a", "b", "c"))
	id, _ := tb.Cursor()
	if _, gone := tb.Gone(); id != "b" || gone {
		t.Errorf("the cursor is on %s (gone: %v), want it back on b", id, gone)
	}
}

// Until the user moves, rows that arrive in pieces fill the screen from the top.
func TestRowsArriveInPieces(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("m", "n"))
	show(tb, 80, 10)
	tb.SetSource(newPods("a", "b", "m", "n"))
	if s := show(tb, 80, 10); !strings.Contains(s, " a ") {
		t.Errorf("the first rows are not on screen:\n%s", s)
	}
	if id, _ := tb.Cursor(); id != "m" {
		t.Errorf("the cursor is on %s, want m", id)
	}
}

func TestFollowTop(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("b", "c"))
	tb.FollowTop(func() int { return 0 })
	tb.SetSource(newPods("a", "b", "c"))
	if id, _ := tb.Cursor(); id != "a" {
		t.Errorf("the cursor is on %s, want the first row", id)
	}
	tb.Move(1)
	tb.SetSource(newPods("0", "a", "b", "c"))
	if id, _ := tb.Cursor(); id != "b" {
		t.Errorf("the cursor is on %s, want b, where it was moved to", id)
	}
	tb.Top()
	tb.SetSource(newPods("new", "0", "a"))
	if id, _ := tb.Cursor(); id != "new" {
		t.Errorf("the cursor is on %s, want the first row again", id)
	}
}

func TestMoveToBeforeItIsThere(t *testing.T) {
	tb := newTable(unicodeTheme, nil)
	if tb.MoveTo("c") {
		t.Fatal("MoveTo found a row in an empty source")
	}
	tb.SetSource(newPods("a", "b"))
	tb.SetSource(newPods("a", "b", "c"))
	if id, _ := tb.Cursor(); id != "c" {
		t.Errorf("the cursor is on %s, want c, which has come", id)
	}
	tb.MoveTo("x")
	tb.Move(-1)
	tb.SetSource(newPods("a", "b", "c", "x"))
	if id, _ := tb.Cursor(); id != "b" {
		t.Errorf("the cursor is on %s, want b: it was moved meanwhile", id)
	}
}

func TestMarks(t *testing.T) {
	tb := newTable(unicodeTheme, newPods("a", "b", "c", "d", "e"))
	tb.ToggleMark()
	if id, _ := tb.Cursor(); id != "a" {
		t.Errorf("after a mark the cursor is on %s, want a", id)
	}
	tb.Move(3)
	tb.MarkRange()
	if got := tb.Marked(); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
		t.Errorf("marked are %v", got)
	}
	tb.SetSource(newPods("d", "x", "a"))
	if got := tb.Marked(); !slices.Equal(got, []string{"d", "a"}) {
		t.Errorf("marked are %v, want the remaining ones in order", got)
	}
	tb.SetSource(newPods("a", "b", "c", "d"))
	if got := tb.Marked(); !slices.Equal(got, []string{"a", "d"}) {
		t.Errorf("marked are %v: a row that came back must not be marked", got)
	}
	tb.MoveTo("a")
	tb.ToggleMark()
	if got := tb.MarkCount(); got != 1 {
		t.Errorf("%d marked, want 1", got)
	}
	tb.ClearMarks()
	if got := tb.Marked(); got != nil {
		t.Errorf("marked are %v after ClearMarks", got)
	}
	tb.Bottom()
	tb.MarkRange()
	if got := tb.Marked(); !slices.Equal(got, []string{"d"}) {
		t.Errorf("a range without a start marks %v, want the cursor's row", got)
	}
}

func TestRowAt(t *testing.T) {
	tb := newTable(unicodeTheme, numbered(100))
	show(tb, 80, 11)
	tb.Move(50)
	lines := strings.Split(show(tb, 80, 11), "\n")
	for y, line := range lines {
		id, ok := tb.RowAt(y)
		if ok != (y > 0) || ok && !strings.Contains(line, id) {
			t.Errorf("RowAt(%d) is %q %v on %q", y, id, ok, line)
		}
	}
	for _, y := range []int{-1, 11, 1 << 40} {
		if id, ok := tb.RowAt(y); ok {
			t.Errorf("RowAt(%d) is %q", y, id)
		}
	}
}

func TestPages(t *testing.T) {
	tb := newTable(unicodeTheme, numbered(100))
	show(tb, 80, 11)
	at := func(want int) {
		t.Helper()
		if i, _ := tb.Position(); i != want {
			t.Errorf("the cursor is on row %d, want %d", i, want)
		}
	}
	tb.Page(1)
	at(10)
	tb.Page(1)
	at(19)
	tb.Page(-1)
	at(10)
	tb.Page(1 << 50)
	at(100)
	tb.Page(-1 << 50)
	at(1)
	tb.Bottom()
	at(100)
	tb.Top()
	at(1)
}

// The widths of the columns are found out once, so the header does not move while scrolling.
func TestHeaderDoesNotMove(t *testing.T) {
	ids := make([]string, 5000)
	for i := range ids {
		ids[i] = fmt.Sprint(strings.Repeat("long-", i%13), i)
	}
	for _, size := range [][2]int{{80, 24}, {120, 40}, {200, 60}} {
		tb := newTable(unicodeTheme, nil)
		tb.SetSource(newPods(ids...))
		header, _, _ := strings.Cut(show(tb, size[0], size[1]), "\n")
		for i := 0; i < len(ids); i += 17 {
			if got, _, _ := strings.Cut(show(tb, size[0], size[1]), "\n"); got != header {
				t.Fatalf("%v, row %d: the header was\n%s\nand is\n%s", size, i, header, got)
			}
			tb.Move(17)
		}
	}
}

func TestLongCellIsCut(t *testing.T) {
	tb := New(asciiTheme)
	tb.SetColumns([]Column{{Title: "X"}, {Title: "NAME", Width: 10}, {Title: "READY"}})
	tb.SetSource(newPods("a-very-long-name"))
	if s := show(tb, 80, 3); !strings.Contains(s, "a-very-lo~  1/1") {
		t.Errorf("the cell is not cut at 10:\n%s", s)
	}
}

// Long context names, such as those of EKS, stay distinguishable although they differ only at the end.
func TestLongNamesCanBeToldApart(t *testing.T) {
	const eks = "arn:aws:eks:eu-central-1:123456789012:cluster/"
	tb := New(asciiTheme)
	tb.SetColumns([]Column{{Title: "X"}, {Title: "CONTEXT", Width: 20, Names: true}, {Title: "READY"}})
	tb.SetSource(newPods(eks+"payments-production", eks+"payments-staging", "kind"))
	if s := show(tb, 80, 5); !strings.Contains(s, " ~payments-production ") || !strings.Contains(s, " ~payments-staging ") || !strings.Contains(s, " kind ") {
		t.Errorf("they look alike:\n%s", s)
	}
}

// In a tree, a name keeps the lines before it, and its end.
func TestLongNamesInATree(t *testing.T) {
	tb := New(asciiTheme)
	tb.SetColumns([]Column{{Title: "X"}, {Title: "NAME", Width: 20, Names: true}, {Title: "READY"}})
	tb.SetSource(newPods("├─ checkout-64cc66dbd5-2jwdj", "└─ checkout-64cc66dbd5-5hwxv", "   └─ checkout-64cc66dbd5-2jwdj"))
	if s := show(tb, 80, 5); !strings.Contains(s, " +- checkou~d5-2jwdj ") || !strings.Contains(s, " +- checkou~d5-5hwxv ") || !strings.Contains(s, "    +- checko~-2jwdj ") {
		t.Errorf("they look alike:\n%s", s)
	}
}

// A column takes no more room than its cells need, and gets wider when one of them would be cut.
func TestColumnsFitTheirCells(t *testing.T) {
	tb := New(asciiTheme)
	tb.SetColumns([]Column{{Title: "NAME", Width: 20, Max: 30}, {Title: "STATUS", Width: 10, Max: 20}, {Title: "READY", Width: 6, Priority: 1}})
	ids := make([]string, 1000)
	for i := range ids {
		ids[i] = "p" + fmt.Sprint(i)
	}
	ids[7] = "an-exception"
	tb.SetSource(newPods(ids...))
	if s := show(tb, 40, 4); !strings.Contains(s, "NAME  STATUS ") {
		t.Errorf("the columns are wider than their cells:\n%s", s)
	}
	if tb.Move(7); !strings.Contains(show(tb, 40, 4), "an-exception") {
		t.Errorf("a long name is cut although there is room:\n%s", show(tb, 40, 4))
	}
}

// Less important columns are dropped before names are shortened.
func TestNamesComeBeforeMinorColumns(t *testing.T) {
	tb := New(asciiTheme)
	tb.SetColumns([]Column{{Title: "NAME", Names: true, Min: 10, Width: 20}, {Title: "STATUS", Width: 6, Priority: 1}, {Title: "IP", Width: 4, Priority: minor}})
	for avail, want := range map[int]string{34: "20 6 4", 33: "20 6", 28: "20 6", 27: "20 6", 20: "13 6"} {
		tb.layout(avail)
		var got []string
		for _, p := range tb.places {
			got = append(got, fmt.Sprint(p.w))
		}
		if s := strings.Join(got, " "); s != want {
			t.Errorf("in %d cells the columns have %s, want %s", avail, s, want)
		}
	}
}

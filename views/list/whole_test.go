package list

import (
	"strings"
	"testing"
	"time"

	"fathom/internal/testutil/testviews"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
)

// reasonsPane is a list of n broken rows with the same reason.
func reasonsPane(t *testing.T, n int, reason string) *Pane {
	t.Helper()
	board := feed.NewStaticSource(nil)
	p, err := New(&views.Env{Process: &views.Process{Theme: theme.New(theme.Options{}), Now: time.Now}}, pane.Ref{View: "reasons"}, Spec{
		Rows: board.Open,
		Columns: []Column{
			Styled("CAUSE", "cause", func(nameRow) (string, theme.Style) { return "crash loop", theme.Bad }).Rules(), NameColumn(),
			Word("SOURCE", "source", func(r nameRow) string { return "etcd-" + string(r) }),
			Word("WHY", "why", func(nameRow) string { return reason }).WithPriority(0).Flex().WithMin(32).Long(),
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	t.Cleanup(p.Close)
	var rows []feed.Row
	for i := range n {
		rows = append(rows, nameRow(rune('a'+i)))
	}
	board.Set(feed.State{Phase: feed.Live}, rows...)
	p.Sync()
	return p
}

// A reason is whole in its row if there is room, and else below the rows, but never in both places.
func TestReasonIsShownOnce(t *testing.T) {
	reason := strings.Repeat("It crashes right after its start.\n", 5) + "Finis"
	for _, x := range []struct{ rows, w, h, whole, below int }{{9, 118, 36, 9, 0}, {3, 78, 20, 3, 0}, {14, 78, 20, 1, 1}, {26, 118, 20, 1, 1}} {
		p := reasonsPane(t, x.rows, reason)
		s := testviews.Frame(p, x.w, x.h)
		if strings.Count(s, "Finis") != x.whole || strings.Count(s, "── WHY") != x.below {
			t.Errorf("%+v:\n%s", x, s)
		}
		if x.below == 0 && len(p.Visible()) != x.rows {
			t.Errorf("%+v: %d rows are visible", x, len(p.Visible()))
		}
	}
}

// The lines below the rows go to the rows if they make the reasons whole, or nearly. No row moves with the cursor.
func TestRowsTakeTheLinesBelowThem(t *testing.T) {
	p := reasonsPane(t, 12, strings.Repeat("It crashes right after its start. ", 5)+"Finis") // three lines each
	if s := testviews.Frame(p, 118, 37); strings.Count(s, "Finis") != 12 || strings.Contains(s, "──") {
		t.Errorf("with room for all:\n%s", s)
	}
	for row := range 12 {
		s := testviews.Frame(p, 118, 36)
		if cut := row == 11; strings.Contains(s, "── WHY") != cut || p.Table.Lines() != 36 || !strings.Contains(strings.Split(s, "\n")[1+3*row], "▸") {
			t.Errorf("one line short, on row %d:\n%s", row, s)
		}
		p.Table.Move(1)
	}
}

func TestRedMarksOnlyTheCause(t *testing.T) {
	p := reasonsPane(t, 1, "It crashes.")
	for col, want := range []theme.Style{theme.Bad, theme.Strong, theme.Default, theme.Default} {
		if got := (listSource{p, p.Shown}).Cell(0, col).Style; got != want {
			t.Errorf("%s has style %d, want %d", p.cols[col].Title, got, want)
		}
	}
}

func TestFormerTitleStillWorks(t *testing.T) {
	p := reasonsPane(t, 3, "It crashes.")
	if these, _ := called(p.declared, "Known From"); these[0].Key != "source" {
		t.Errorf("in a configuration, it means %q", these[0].Key)
	}
	if err := p.SetFilter("known-from=etcd-b"); err != nil {
		t.Fatal(err)
	}
	if p.Sync(); p.Shown.Len() != 1 {
		t.Errorf("the filter leaves %d rows", p.Shown.Len())
	}
}

package list

import (
	"strings"
	"testing"
	"time"

	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
)

func TestNoFaultyRowIsNoAnswerUntilAllAreJudged(t *testing.T) {
	board := feed.NewStaticSource(nil)
	status := Styled("STATUS", "status", func(nameRow) (string, theme.Style) { return "-", theme.Default }).Rules()
	env := &views.Env{Process: &views.Process{Theme: theme.New(theme.Options{}), Now: time.Now}}

	p, err := New(env, pane.Ref{View: "names", Filter: "!ok"}, Spec{Columns: []Column{NameColumn(), status}, Rows: board.Open})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	t.Cleanup(p.Close)

	for _, step := range []struct{ doing, want string }{{watchers.Checking, "no match for /!ok yet"}, {"", "no row matches /!ok"}} {
		board.Set(feed.State{Phase: feed.Live, Doing: step.doing}, nameRow("web"))
		p.Sync()

		if text := p.emptyText().String(); !strings.HasPrefix(text, step.want) || p.AwaitsMatch() != (step.doing != "") {
			t.Errorf("while %q: %q, and keys wait: %v", step.doing, text, p.AwaitsMatch())
		}
	}
}

package list

import (
	"context"
	"testing"
	"time"

	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
)

func TestFilterIsPendingUntilTheFeedAnswers(t *testing.T) {
	live := func() feed.State { return feed.State{Phase: feed.Live} }
	withoutBuilder := func(func(context.Context)) context.CancelFunc { return func() {} }

	env := &views.Env{Process: &views.Process{Theme: theme.New(theme.Options{}), Now: time.Now}}
	p, err := New(env, pane.Ref{View: "names"}, Spec{
		Columns: []Column{NameColumn()},
		Rows:    func(q feed.Query) *feed.Feed { return feed.New(feed.NewStore(), q, 0, live, func() {}, withoutBuilder) },
	})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	defer p.Close()

	if err := p.SetFilter("web"); err != nil || !p.IsQueryPending() {
		t.Fatalf("the filter is not pending; error: %v", err)
	}

	p.Requery() // overtakes the filter's own query
	p.SyncNow()
	if p.IsQueryPending() {
		t.Error("the filter is still pending after the feed has answered")
	}
}

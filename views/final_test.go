package views

import (
	"context"
	"testing"

	"fathom/internal/testutil/testviews"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// An error that reading again would not change is shown as the answer.
func TestFinalAnswer(t *testing.T) {
	env := pictureEnv(false)
	env.Group = testviews.Group(t)
	p, err := NewList(env, pane.Ref{View: "explain"}, List{
		Columns: []Column{Word("FIELD", "field", func(r feed.Row) string { return r.GetName() })},
		Read:    func(context.Context) ([]feed.Row, any, error) { return nil, nil, Final("Pod has no field foo") },
	})
	if err != nil {
		t.Fatal(err)
	}
	p.Open()
	defer p.Close()
	testviews.CarryOut(p.Start())
	if got := p.emptyText().String(); got != "Pod has no field foo." || p.err == nil {
		t.Errorf("%q, %v", got, p.err)
	}
}

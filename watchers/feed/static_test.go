package feed

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fathom/internal/run"
)

func TestStaticSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := run.NewGroup(context.Background(), nil)
		defer g.Stop()
		b := NewStaticSource(g)
		f := b.Open(Query{Match: func(r Row) bool { return r.GetName() != "c" }})
		defer f.Close()
		want := func(state Phase, rows string) {
			t.Helper()
			<-time.After(2 * MinPublish)
			s := f.Snapshot()
			var seen []string
			for _, r := range s.All() {
				seen = append(seen, fmt.Sprint(r.ID(), "=", r.(*item).restarts))
			}
			if s.State.Phase != state || strings.Join(seen, " ") != rows {
				t.Errorf("%v %q, want %v %q", s.State.Phase, seen, state, rows)
			}
		}
		want(Connecting, "")
		b.Set(State{Phase: Live}, &item{"b", 1}, &item{"a", 1}, &item{"c", 1})
		want(Live, "a=1 b=1")
		b.Put(State{Phase: Live}, &item{"a", 2}, &item{"d", 1})
		want(Live, "a=2 b=1 d=1")
		b.Mark(State{Phase: Stale})
		want(Stale, "a=2 b=1 d=1")
		b.Set(State{Phase: Live}, &item{"d", 3})
		want(Live, "d=3")
	})
}

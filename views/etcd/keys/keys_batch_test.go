package keys

import (
	"slices"
	"testing"

	etcdactions "fathom/actions/etcd"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
)

func TestDestinationGainsNoSeparator(t *testing.T) {
	named := func(names ...string) (spans []etcdactions.Span) {
		for _, name := range names {
			spans = append(spans, etcdactions.Span{Key: name})
		}
		return spans
	}
	prefix := []etcdactions.Span{{Key: "/app/", IsPrefix: true}}

	for _, c := range []struct {
		spans []etcdactions.Span
		typed string
		want  string // what replaces the stem
	}{
		{named("app:1", "app:2"), "old:", "old:"},
		{named("app:1", "app:2"), "old/", "old/"},
		{named("/app/1", "app:2"), "/old", "/old"},
		{named("a/1", "b/1"), "old-", "old-"},
		{named("/app/1", "/app/2"), "/old", "/old/"},
		{named("/app/1", "/app/2"), "", ""},
		{prefix, "/old", "/old/"},
		{prefix, "/old\xff/", "/old\xff/"},
		{named("app:1"), "old:1", "old:1"},
		{named("app:1"), "/old/", "/old/app:1"},
		{named("/app/\x00\xff"), "/old/", "/old/\x00\xff"},
	} {
		var got []string
		record := func(spans []etcdactions.Span, to string) *etcdactions.Batch {
			got = append(got, to)
			return etcdactions.MoveKeys(spans, to)
		}

		p := batches{selection: func() ([]etcdactions.Span, string) { return c.spans, "" }}
		testviews.CarryOut(p.askDestination("move to", record)).(pane.AskMsg).Answer(c.typed)
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("%+v to %q: got %q, want %q", c.spans, c.typed, got, c.want)
		}
	}
}

package ui

import (
	"testing"

	"fathom/internal/coverage"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

type titledPane struct {
	pane.Pane
	scope, selection string
	readIn           coverage.Readable
}

func (p titledPane) Title() pane.Title { return pane.Title{Scope: safe.String(p.scope)} }
func (p titledPane) Ref() pane.Ref     { return pane.Ref{Namespace: p.selection} }
func (p titledPane) State() feed.State { return feed.State{Phase: feed.Live, ReadIn: p.readIn} }

func TestTitleNamesTheNamespacesThatWereRead(t *testing.T) {
	for want, p := range map[string]titledPane{
		"all namespaces":     {scope: "all namespaces"},
		"shop":               {scope: "all namespaces", readIn: "shop"},
		"web in shop, data":  {scope: "web in all namespaces", readIn: "shop,data"},
		"team-a":             {scope: "team-*", selection: "team-*", readIn: "team-a"},
		"a, b, c and 2 more": {scope: "all namespaces", readIn: "a,b,c,d,e"},
		"web to db.shop":     {scope: "web to db.shop", selection: "shop", readIn: "shop,data"},
	} {
		if got := pane.TitleOf(p).Scope.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestACutScopeStaysRecognisable(t *testing.T) {
	for _, c := range []struct {
		scope string
		width int
		want  string
	}{
		{"all namespaces", 14, "all namespaces"},
		{"all namespaces", 8, "all ns"},
		{"web in all namespaces", 13, "web in all ns"},
	} {
		if got := fitScope(safe.String(c.scope), c.width).String(); got != c.want {
			t.Errorf("%s in %d cells: got %q, want %q", c.scope, c.width, got, c.want)
		}
	}
}

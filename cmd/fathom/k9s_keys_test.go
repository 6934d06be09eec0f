package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
)

var quoted = regexp.MustCompile("`([^`]+)`")

// TestK9sKeys holds that the keys and commands in docs/start/k9s.md do something in the views that it names.
func TestK9sKeys(t *testing.T) {
	page, err := os.ReadFile("../../docs/start/k9s.md")
	if err != nil {
		t.Fatal(err)
	}
	cat, _ := world{rows: 1, text: "web-"}.start(t)
	keys, err := app.Keys()
	if err != nil {
		t.Fatal(err)
	}
	_, all, _ := strings.Cut(string(page), "\n## Every key of k9s\n")
	all, _, _ = strings.Cut(all, "\n## ")
	checked := 0
	var scopes []keymap.Scope
	var in string
	for line := range strings.Lines(all) {
		cells := strings.Split(strings.Trim(line, "|\n "), " | ")
		if strings.HasPrefix(line, "|  |") {
			cells = append([]string{""}, strings.Split(strings.Trim(strings.TrimPrefix(line, "|  |"), "|\n "), " | ")...)
		}
		if len(cells) < 2 || !strings.Contains(line, "`") {
			continue
		}
		if len(cells) == 3 && cells[0] != "" {
			in = strings.Trim(cells[0], "`:")
			scopes = scopesOf(t, cat, in)
		}
		ours := cells[len(cells)-1]
		if strings.HasPrefix(ours, "the same") {
			ours = cells[len(cells)-2]
		}
		if strings.HasPrefix(ours, "no") {
			continue
		}
		for _, m := range quoted.FindAllStringSubmatch(ours, -1) {
			what := m[1]
			checked++
			if command, ok := strings.CutPrefix(what, ":"); ok && command != "" {
				if _, err := cat.Resolve(command, "shop"); err != nil && cat.Carry(command, "shop") == nil && command != "q" && command != "dir" {
					t.Errorf("%s: %v", what, err)
				}
				continue
			}
			if _, ok := keys.Lookup(scopes, what); !ok {
				t.Errorf("%s: %s does nothing", in, what)
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d keys and commands were found", checked)
	}
}

// scopesOf returns where the keys of a view are looked for.
func scopesOf(t *testing.T, cat *views.Catalog, view string) []keymap.Scope {
	t.Helper()
	p, err := cat.Pane(pane.Ref{View: view, Namespace: "shop", Object: world{rows: 1, text: "web-"}.ref(views.View{}).Object})
	if err != nil {
		t.Fatal(err)
	}
	return append(cat.Scopes(p), keymap.Global)
}

package app

import (
	"context"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"fathom/cluster"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui"
	"fathom/ui/pane"
	"fathom/views"
)

var (
	ctrlA = tea.KeyPressMsg{Code: 'a', Mod: tea.ModCtrl}
	enter = tea.KeyPressMsg{Code: tea.KeyEnter}

	networkPolicies = cluster.Resource{Name: "networkpolicies", ShortNames: []string{"netpol"}, Group: "networking.k8s.io"}
)

func lists(c *views.Catalog, name, help string) bool {
	return slices.ContainsFunc(c.Views(), func(n pane.Named) bool { return n.Name == name && n.Help == help })
}

func screenOf(t *testing.T, opener pane.Opener, width int, view string) *ui.Model {
	t.Helper()
	keys, err := Keys()
	if err != nil {
		t.Fatal(err)
	}

	m := ui.New(ui.Options{Opener: opener, Keys: keys, Theme: theme.New(theme.Options{}), Start: []pane.Ref{{View: view}}})
	t.Cleanup(m.Close)
	m.Init()
	m.Update(tea.WindowSizeMsg{Width: width, Height: 40})
	return m
}

func searchPalette(m *ui.Model, query string) {
	m.Update(ctrlA)
	m.Update(tea.PasteMsg{Content: query})
}

func mustShow(t *testing.T, m *ui.Model, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if frame := m.Frame(); !strings.Contains(frame, text) {
			t.Errorf("%q is not on the screen:\n%s", text, frame)
		}
	}
}

func TestPaletteRanking(t *testing.T) {
	m := screenOf(t, serving(t, networkPolicies, cluster.Resource{Name: "secrets"}), 120, "pods")

	for _, tt := range []struct{ query, first string }{
		{"undelete", ":deleted"},
		{"netpol", ":networkpolicies :netpol"},
		{"leader", ":etcd members"},
		{"rbac", ":can-i"},
		{"who can read secrets", ":who-can"},
		{"what is broken", ":faults"},
		{"certificate expiry", ":certs"},
		{"etcd size", ":etcd space"},
		{"search", ":etcd search"},
		{"SVC", ":services"},
		{"dplymnts", ":deployments"},
		{"deplyoments", ":deployments"},
		{"exec", "s "},
		{"logs", "l "},
		{"port-forward", "F "},
		{"export csv", "ctrl+s"},
		{"html", "ctrl+s"},
		{"csv", "ctrl+s"},
		{"export", "ctrl+s"},
		{"frontend", ":find frontend"},
		{"rollback", ":deployments, then R"},
		{"helm rollback", ":helm, then r"},
		{"drain", ":nodes, then r"},
		{"restart", ":deployments, then r"},
		{"scale sts", ":statefulsets, then s"},
		{"roll back deployment", ":deployments, then R"},
		{"decode secret", ":secrets, then x"},
		{"defrag", ":etcd members, then f"},
		{"compact", ":etcd members, then c"},
		{"take backup", ":etcd backups, then s"},
		{":pods -A", ":pods -A"},
		{"who-can get secrets", ":who-can get secrets"},
	} {
		searchPalette(m, tt.query)
		if first := strings.Split(m.Frame(), "\n")[4]; !strings.Contains(first, "▸ "+tt.first) {
			t.Errorf("%q finds %s, want %s", tt.query, first, tt.first)
		}
		m.Update(tea.KeyPressMsg{Code: tea.KeyEscape})
	}
}

func TestPaletteLeadsToOtherViews(t *testing.T) {
	c, _ := commandCatalog(t)
	m := screenOf(t, c, 80, "pods")

	searchPalette(m, "drain")
	m.Update(enter)
	mustShow(t, m, "─ nodes", "select a row and press r")

	m = screenOf(t, c, 80, "pods")
	searchPalette(m, "who-can")
	m.Update(enter)
	mustShow(t, m, "\n:who-can get")
}

func TestPaletteGetsResourcesAfterDiscovery(t *testing.T) {
	discovered, answer := context.WithCancel(t.Context())
	c := laterCatalog(t, func(context.Context) (*cluster.Resources, error) {
		<-discovered.Done()
		return &cluster.Resources{List: []cluster.Resource{networkPolicies}}, nil
	})
	m := screenOf(t, c, 80, "sessions")
	_, await := m.Update(ctrlA)
	m.Update(tea.PasteMsg{Content: "netpol"})
	mustShow(t, m, "▸ :path")

	answer()
	c.AwaitDiscovery(t.Context())
	m.Update(await())
	mustShow(t, m, "▸ :networkpolicies")
}

func TestResourceNamedAliasesOpensWithItsGroup(t *testing.T) {
	m := screenOf(t, serving(t, cluster.Resource{Name: "aliases", Group: "kms.example.io", Version: "v1"}), 80, "pods")

	m.Update(pane.CommandMsg{Line: "aliases.kms.example.io"})
	mustShow(t, m, "─ aliases")

	m.Update(pane.CommandMsg{Line: "aliases"})
	mustShow(t, m, "─ palette")
}

// Each entry opens what it describes, even if an alias, a view or another resource has its name.
func TestPaletteEntriesOpenTheirViews(t *testing.T) {
	c, env := commandCatalog(t)
	env.Aliases = map[string]string{"faults": "pods", "roles": "pods", "po": "nodes"}

	for _, entry := range c.Views() {
		if entry.Help == "" {
			t.Errorf(":%s has no description", entry.Name)
		}
		if len(entry.Scopes) == 0 || entry.NeedsArguments {
			continue
		}

		want := strings.TrimPrefix(string(entry.Scopes[0]), string(keymap.On("")))
		for _, name := range append(entry.Aliases, entry.Name) {
			opens(t, c, map[string]string{name: want})
		}
	}
}

func TestTopicsMatchDeclarations(t *testing.T) {
	keys, err := Keys()
	if err != nil {
		t.Fatal(err)
	}

	intents := keys.Names()
	for name := range keymap.Topics() {
		if !strings.HasPrefix(name, ":") && !slices.Contains(intents, name) {
			t.Errorf("keymap/topics.txt describes %s, which is not a key", name)
		}
	}
	for _, v := range Views() {
		if _, ok := keymap.Topics()[":"+v.Name]; !ok && !v.Object && !v.Rest {
			t.Errorf("keymap/topics.txt lacks :%s", v.Name)
		}
	}
}

// faultOn is the list of faults while a row of a resource is selected.
type faultOn struct {
	pane.Pane
	resource string
}

func (p faultOn) On() string                  { return p.resource }
func (p faultOn) Preview() (pane.Ref, string) { return pane.Ref{}, "" }

type faultOpener struct {
	*views.Catalog
	resource string
}

func (o faultOpener) Pane(r pane.Ref) (pane.Pane, error) {
	p, err := o.Catalog.Pane(r)
	return faultOn{p, o.resource}, err
}

// CanDo pretends that there is an API server.
func (faultOpener) CanDo(keymap.Intent) bool { return true }

func TestFooterOmitsWhatTheSourceCannotDo(t *testing.T) {
	c, _ := commandCatalog(t)

	for intent, want := range map[keymap.Intent]bool{"object.yaml": true, "pods.logs": false, "pods.shell": false} {
		if got := c.CanDo(intent); got != want {
			t.Errorf("%s is offered without an API server: %t, want %t", intent, got, want)
		}
	}
}

func TestFooterFollowsTheSelectedRow(t *testing.T) {
	c, _ := commandCatalog(t)

	for _, tt := range []struct {
		resource string
		width    int
		want     []string
	}{
		{"deployments", 80, []string{"\ndeployments: ", "s scale", "r restart"}},
		{"deployments", 120, []string{"r restart", "P preview", ": command"}},
		{"pods", 80, []string{"l logs  d describe  y YAML  s shell"}},
		{"nodes", 80, []string{"\nnodes: enter open", "y YAML", "r drain"}},
		{"services", 80, []string{"\nservices: b "}},
	} {
		m := screenOf(t, faultOpener{c, tt.resource}, tt.width, "faults")
		mustShow(t, m, append(tt.want, "ctrl+a palette", "? help")...)
	}
}

func TestPaletteMatchesOtherViewsKeysByDescription(t *testing.T) {
	c, _ := commandCatalog(t)
	m := screenOf(t, c, 120, "overview")

	searchPalette(m, "log")
	mustShow(t, m, ":pods, then l")
	if frame := m.Frame(); strings.Contains(frame, "last 5 minutes") {
		t.Errorf("a key matches by its view's name:\n%s", frame)
	}

	m.Update(tea.KeyPressMsg{Code: tea.KeyEscape})
	searchPalette(m, "csv")
	mustShow(t, m, "ctrl+s")
}

func TestFooterOfEmptyListHasNoRowActions(t *testing.T) {
	c, _ := commandCatalog(t)

	for _, view := range []string{"deployments", "sessions"} {
		mustShow(t, screenOf(t, c, 120, view), "\nctrl+a palette  ? help  : command")
	}
}

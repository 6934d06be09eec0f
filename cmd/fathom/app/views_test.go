package app_test

import (
	"slices"
	"strings"
	"testing"

	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/ui"
	"fathom/ui/pane"
	"fathom/views"
)

// viewOf returns the view that a command opens.
func viewOf(name string) *views.View {
	found := app.Views()
	i := slices.IndexFunc(found, func(v views.View) bool { return v.Name == name })
	if i < 0 { // a resource without a view of its own
		i = slices.IndexFunc(found, func(v views.View) bool { return v.Rest })
		found[i].On = []string{name}
	}
	return &found[i]
}

// emptyCatalog returns a catalog of all views without a cluster.
func emptyCatalog() *views.Catalog {
	return views.NewCatalog(&views.Env{Process: &views.Process{}, Cluster: &cluster.Cluster{}}, app.Views(), "")
}

func allKeys(t *testing.T) *keymap.Map {
	t.Helper()
	m, err := views.KeyMap(app.Views(), ui.Keys())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// The footer names what people do most with a kind, early enough for 80 columns.
func TestFooterOfKinds(t *testing.T) {
	for kind, key := range map[string]string{"pods": "F", "services": "F", "deployments": "R"} {
		hints := allKeys(t).Hints(viewOf(kind).Scopes(kind))
		if !slices.ContainsFunc(hints[:3], func(b keymap.Binding) bool { return b.Keys[0] == key }) {
			t.Errorf("the footer of %s lacks %s: %v", kind, key, hints)
		}
	}
}

// The keys that k9s users know by heart.
func TestK9sHand(t *testing.T) {
	m := allKeys(t)
	scopes := func(view, on string) []keymap.Scope { return append(viewOf(view).Scopes(on), keymap.Global) }
	pods := scopes("pods", "pods")
	for key, want := range map[string]keymap.Intent{":": "global.command", "/": "global.filter", "?": "global.help", "esc": "global.back", "j": keymap.Down, "G": keymap.Bottom,
		"enter": keymap.Enter, "[": "global.history-back", "-": "global.last-view", "0": "global.all-namespaces", "3": "global.namespace.3", "d": "object.describe", "y": "object.yaml",
		"l": "pods.logs", "p": "pods.logs-previous", "o": "pods.node", "ctrl+d": "objects.delete", "ctrl+k": "pods.kill", "space": keymap.Mark, "N": keymap.SortName,
		"c": "object.copy-name", "left": keymap.ScrollLeft} {
		if b, _ := m.Lookup(pods, key); b.Intent != want {
			t.Errorf("pods: %q is %q, want %q", key, b.Intent, want)
		}
	}
	for _, tt := range []struct {
		view, on, key string
		want          keymap.Intent
	}{
		{"nodes", "nodes", "c", "nodes.cordon"},
		{"nodes", "nodes", "Y", "object.copy-name"},
		{"placement", "nodes", "c", "nodes.cordon"},
		{"placement", "pods", "ctrl+d", "objects.delete"},
		{"deployments", "deployments", "s", "workloads.scale"},
		{"logs", "", "0", "logs.tail"},
		{"logs-previous", "", "0", "logs.tail"},
		{"keys", "keys", "left", "keys.collapse"},
		{"watch", "", "space", "watch.pause"},
		{"members", "members", "c", "etcd.compact"},
	} {
		if b, _ := m.Lookup(scopes(tt.view, tt.on), tt.key); b.Intent != tt.want {
			t.Errorf("%s: %q is %q, want %q", tt.view, tt.key, b.Intent, tt.want)
		}
	}
	if b, ok := m.Lookup(pods, "ctrl+q"); ok {
		t.Errorf("an unbound key is %q", b.Intent)
	}
}

// Leases of etcd and of Kubernetes have the same name, but an action on one must not apply to the other.
func TestActionsAreForOneSortOfThing(t *testing.T) {
	v := viewOf("leases.coordination.k8s.io")
	if b, _ := allKeys(t).Lookup(v.Scopes(v.On[0]), "ctrl+d"); b.Intent != "objects.delete" {
		t.Errorf("ctrl+d on a lease of Kubernetes is %q", b.Intent)
	}
}

// A container cannot be deleted or labelled, so its keys do not offer it.
func TestKeysOfContainers(t *testing.T) {
	m := allKeys(t)
	scopes := append(viewOf("containers").Scopes("containers"), keymap.Global)
	for _, key := range []string{"ctrl+d", "L", "@", "ctrl+x"} {
		if b, ok := m.Lookup(scopes, key); ok {
			t.Errorf("%s is %s", key, b.Intent)
		}
	}
	if b, _ := m.Lookup(scopes, "e"); b.Intent != "objects.edit" {
		t.Errorf("e is %s", b.Intent)
	}
	if all := m.Elsewhere("ctrl+d"); len(all) != 1 || all[0].Intent != "objects.delete" {
		t.Errorf("pressing it, one reads of %+v", all)
	}
}

func TestHelpAndHints(t *testing.T) {
	m, v := allKeys(t), viewOf("pods")
	scopes := append(v.Scopes("pods"), keymap.Global)
	help := m.Help(scopes)
	if help[0].Title != "Pods" || help[len(help)-1].Title != "Namespaces" {
		t.Errorf("groups from %q to %q, want the innermost first", help[0].Title, help[len(help)-1].Title)
	}
	var all []string
	for _, g := range help {
		for _, b := range g.Bindings {
			all = append(all, string(b.Intent))
		}
	}
	if slices.Sort(all); len(slices.Compact(slices.Clone(all))) != len(all) {
		t.Errorf("something is listed twice: %v", all)
	}
	if hints := m.Hints(scopes); !slices.ContainsFunc(hints, func(b keymap.Binding) bool { return b.Intent == "global.help" }) || hints[0].Intent != "pods.shell" || hints[1].Intent != "pods.logs" {
		t.Errorf("hints are %v", hints)
	}
}

func TestKeyTable(t *testing.T) {
	m := allKeys(t)
	md := m.Markdown()
	for _, b := range m.Bindings() {
		if !strings.Contains(md, b.Help) {
			t.Errorf("the table lacks %q", b.Help)
		}
	}
	for i, line := range strings.Split(strings.TrimSpace(md), "\n") {
		if n := strings.Count(strings.ReplaceAll(line, `\|`, ""), "|"); n != 5 {
			t.Errorf("line %d has %d cell borders, want 5: %s", i+1, n, line)
		}
	}
}

// Views of the whole cluster ignore the current namespace. Otherwise a node's requests would be those of only some of its pods.
func TestWideViews(t *testing.T) {
	c := emptyCatalog()
	for _, x := range []struct{ line, only, current, want string }{
		{"placement", "", "default", pane.AllNamespaces}, {"placement shop", "", "default", "shop"}, {"pods", "", "default", "default"},
		{"placement", "shop", "shop", "shop"}, {"placement", "shop", pane.AllNamespaces, pane.AllNamespaces}, {"pods -A", "", "default", pane.AllNamespaces},
		{"overview", "", "default", "default"}, {"overview", "shop", pane.AllNamespaces, pane.AllNamespaces}, {"overview -A", "shop", "shop", pane.AllNamespaces},
	} {
		c.Only(x.only)
		r, err := c.Resolve(x.line, x.current)
		if err != nil || r.Namespace != x.want {
			t.Errorf(":%s in namespace %q, started with -n %q, shows namespace %q (%v), want %q", x.line, x.current, x.only, r.Namespace, err, x.want)
		}
	}
}

func TestAnIPAddressOpensFind(t *testing.T) {
	for _, address := range []string{"10.0.3.7", "fd00::7"} {
		if r, err := emptyCatalog().Resolve(address, "default"); err != nil || r.View != "find" || r.Filter != address {
			t.Errorf(":%s opens %q with %q (%v)", address, r.View, r.Filter, err)
		}
	}
}

// Everything that is typed after a view is used, or refused with a correction.
func TestResolveArguments(t *testing.T) {
	c := emptyCatalog()
	for _, x := range []struct{ line, namespace, filter, refused string }{
		{"pods", "default", "", ""}, {"pods shop", "shop", "", ""}, {"pods -n shop", "shop", "", ""}, {"pods -A", "", "", ""}, {"pods all", "", "", ""},
		{"pods shop /web  api", "shop", "web api", ""}, {"pods /!web", "default", "!web", ""}, {"pods -A -l app=web", "", "-l app=web", ""},
		{"pods -l app in (a, b)", "default", "-l app in (a, b)", ""}, {"pods -n shop -f wb", "shop", "-f wb", ""}, {"pods /-l app=web", "default", "-l app=web", ""},
		{"pods shop web-0", "shop", "web-0", ""}, {"pods -A web-0", "", "web-0", ""}, {"pods app=web,tier!=db", "default", "-l app=web,tier!=db", ""},
		{"pods shop app=web", "shop", "-l app=web", ""}, {"nodes worker-1", "default", "worker-1", ""}, {"nodes -A", "", "", ""}, {"members etcd-1", "default", "etcd-1", ""},
		{"ns shop", "default", "shop", ""}, {"contexts /prod", "default", "prod", ""}, {"etcd backups old", "default", "old", ""},
		{"pods shop web api", "", "", `"api" after "web"`}, {"pods -n", "", "", "-n requires a namespace"}, {"pods a=b c d=e", "c", "-l a=b,d=e", ""}, {"pods a=b -A", "", "-l a=b", ""},
		{"pods -l app in (a, b) -n shop", "shop", "-l app in (a, b)", ""}, {"pods -l app shop", "shop", "-l app", ""}, {"pods web-0 -A", "", "web-0", ""},
		{"pods web-0 -n=shop", "shop", "web-0", ""}, {"pods --selector=a=b --namespace=shop", "shop", "-l a=b", ""}, {"pods -n=", "", "", "-n requires a namespace"},
		{"pods shop,team-* web", "shop,team-*", "web", ""}, {"pods -n a,b", "a,b", "", ""}, {"pods a,b/c", "", "", `"b/c" is not a valid namespace name`}, {"pods a,", "", "", `"" is not a valid`},
		{"pods -A -n shop", "", "", "use a,b for several namespaces"}, {"pods shop a=b web", "", "", `"web" and "-l a=b": specify either a name`},
		{"pods shop @prod", "", "", "use --context"}, {"etcd nonsense", "", "", "unknown etcd view; available: members, findings"},
		{"pods -o wide", "", "", `"-o" is not a valid option`}, {"pods default/web-0", "", "", `"default/web-0" is not a valid namespace name`},
		{"pods -l a==b==c", "", "", "not a label selector"}, {"pods /(", "", "", "not a regular expression"},
	} {
		r, err := c.Resolve(x.line, "default")
		switch {
		case x.refused != "":
			if err == nil || !strings.Contains(err.Error(), x.refused) {
				t.Errorf(":%s is %+v, %v; want it refused with %q", x.line, r, err, x.refused)
			}
		case err != nil || r.Namespace != x.namespace || r.Filter != x.filter:
			t.Errorf(":%s shows namespace %q with filter %q (%v), want %q and %q", x.line, r.Namespace, r.Filter, err, x.namespace, x.filter)
		}
	}
	if r, err := c.Resolve("keys /a key with blanks ", "default"); err != nil || r.Object.Key != "/a key with blanks" {
		t.Errorf("a key with blanks is %q, %v", r.Object.Key, err)
	}
}

// Only a namespace that was typed becomes the current one. Views of the whole cluster, nodes and etcd do not change it.
func TestNamespaceIsNamed(t *testing.T) {
	c := emptyCatalog()
	for line, want := range map[string]bool{"pods": false, "pods shop": true, "pods -A": true, "pods -n shop": true, "overview": false, "overview shop": true,
		"nodes -A": false, "nodes worker-1": false, "members": false, "members -A": false, "keys /a": false, "pods /web": false} {
		if r, err := c.Resolve(line, "default"); err != nil || r.Named != want {
			t.Errorf(":%s names a namespace: %v, %v; want %v", line, r.Named, err, want)
		}
	}
}

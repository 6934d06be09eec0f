package cluster

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/test/kit/canary"
	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
	"fathom/ui"
	"fathom/views"
)

var report = flag.String("canary.report", "", "write what was found to this file")

// planted are the objects that the manifests in testdata make, or lead to, by the resource and the beginning of their names.
var planted = []struct{ resource, scope, name string }{
	{"configmaps", "canary", "manifests"},
	{"configmaps", "canary", "files"},
	{"configmaps", "canary", "urls"},
	{"configmaps", "canary", "shapes"},
	{"configmaps", "canary", "scripts"},
	{"configmaps", "canary", "sh.helm"},
	{"configmaps", "canary", "old.v1"},
	{"secrets", "canary", "opaque"},
	{"secrets", "canary", "copied"},
	{"secrets", "canary", "pull"},
	{"secrets", "canary", "ssh"},
	{"secrets", "canary", "robot"},
	{"secrets", "canary", "sh.helm"},
	{"serviceaccounts", "canary", "robot"},
	{"pods", "canary", "painter"},
	{"pods", "canary", "talker"},
	{"deployments", "canary", "web"},
	{"replicasets", "canary", "web"},
	{"daemonsets", "canary", "agent"},
	{"controllerrevisions", "canary", "agent"},
	{"cronjobs", "canary", "nightly"},
	{"events", "canary", "FailedMount"},
	{"services", "canary", "lb"},
	{"databases", "canary", "db"},
	{"storageclasses", "", "canary"},
	{"persistentvolumes", "", "canary"},
}

// documents are the keys that open what is known of an object, and how the title of each begins.
var documents = []struct{ key, kind string }{{"y", "yaml"}, {"d", "describe"}, {"K", "value"}, {"V", "crosscheck"}}

// testCanaries puts secrets wherever real clusters have them, and examines everything that fathom shows and
// writes. None of the secrets may be visible, but the marker next to each must be.
func testCanaries(t *testing.T) {
	c := ownLong(t, "--members", "1", "--nodes", "3", "--seed", "none")
	var set canary.Set
	keys := set.Plant(t, c)
	found := &findings{set: &set, secrets: map[string]map[string]string{}, markers: map[string]map[string]bool{}}
	t.Run("modes", func(t *testing.T) {
		for _, mode := range []string{"read-only", "normal"} {
			args := "--mouse"
			if mode == "read-only" {
				args = "--read-only"
			}
			for name, part := range map[string]func(*screen){
				"objects":   (*screen).objects,
				"values":    func(x *screen) { x.logs(); x.values(c, keys) },
				"even keys": func(x *screen) { x.everyKey(0) },
				"odd keys":  func(x *screen) { x.everyKey(1) },
			} {
				t.Run(mode+" "+name, func(t *testing.T) {
					t.Parallel()
					part(open(t, c, found, mode, args))
				})
			}
		}
		t.Run("dump", func(t *testing.T) { dumpCanaries(t, c, found) })
		t.Run("print", func(t *testing.T) {
			t.Parallel()
			searchPrintedOutput(t, c, found)
		})
	})
	found.judge(t)
}

// TestCanaries is the quick form of TestProofCanaries: every planted object as YAML, the logs, and a dump.
func TestCanaries(t *testing.T) {
	c := use(t, withPlants, testcluster.Alone)

	var set canary.Set
	set.Plant(t, c)
	found := &findings{set: &set, secrets: map[string]map[string]string{}, markers: map[string]map[string]bool{}}

	t.Run("dump", func(t *testing.T) { dumpCanaries(t, c, found) })
	t.Run("screen", func(t *testing.T) {
		x := open(t, c, found, "normal", "--mouse")
		for _, o := range planted {
			x.list(o.resource, o.scope, o.name)
			if x.read("y on "+o.resource+" "+o.name, "y", "yaml") {
				x.back("yaml")
			}
		}
		x.logs()
	})

	for _, leak := range found.leaks() {
		t.Error(leak)
	}

	markers, of := set.Markers()
	for _, marker := range markers {
		if of[marker] != "log" && !found.saw("normal: y on", marker) {
			t.Errorf("the marker of %q was not seen", of[marker])
		}
	}
}

// cutInDescriptions are the canaries in what a description leaves out: a release is one masked value there, and long annotations are cut.
var cutInDescriptions = map[string]bool{"manifest of a Helm release": true, "chart of a Helm release": true, "values of a Helm release": true, "applied Deployment": true}

// judge fails the test for every secret that was seen, and for every marker that was not.
func (f *findings) judge(t *testing.T) {
	all := f.leaks()
	markers, of := f.set.Markers()
	for _, mode := range []string{"read-only", "normal"} {
		for _, d := range documents {
			for _, m := range markers {
				if name := of[m]; name != "log" && !(d.kind == "describe" && cutInDescriptions[name]) && !f.saw(mode+": "+d.key+" on", m) {
					all = append(all, fmt.Sprintf("not seen, though harmless: %s: %s: the marker %s of %q", mode, d.kind, m, name))
				}
			}
		}
		for _, surface := range []string{"logs of talker", "value of " + canary.Prefix, ":watch"} {
			if !slices.ContainsFunc(slices.Collect(maps.Keys(f.markers)), func(s string) bool { return strings.HasPrefix(s, mode+": "+surface) }) {
				all = append(all, mode+": no marker was seen in "+surface)
			}
		}
	}
	if f.copied == 0 {
		all = append(all, "nothing has reached the clipboard")
	}
	for _, l := range all {
		t.Error(l)
	}
	if *report != "" {
		if err := os.WriteFile(*report, []byte(strings.Join(all, "\n")+"\n"), 0o600); err != nil {
			t.Error(err)
		}
	}
}

// objects opens every planted object with every key that opens a document.
func (x *screen) objects() {
	for _, o := range planted {
		what := o.resource + " " + o.name
		x.list(o.resource, o.scope, o.name)
		for _, d := range documents {
			if x.read(d.key+" on "+what, d.key, d.kind) {
				x.back(d.kind)
			}
		}
	}
}

// list opens a list whose first row is the object.
func (x *screen) list(resource, scope, name string) {
	row := "▸ " + name
	if resource == "events" { // a row begins with a time there
		row = "▸ "
	}
	x.command(fmt.Sprintf("%s %s /%s", resource, scope, name), "─ "+resource, row)
}

// logs looks at a log that has tokens in it, and at one that there is not.
func (x *screen) logs() {
	for _, key := range []string{"l", "p"} {
		x.list("pods", "canary", "talker")
		x.at("logs of talker with " + key)
		x.send(key)
		x.wait("logs", func(s *pty.Screen) bool { return strings.Contains(title(s), "─ logs") })
		if key == "l" {
			x.wait("the log", func(s *pty.Screen) bool { return markerForm.MatchString(s.String()) })
		}
		x.send("w")
		x.sync()
	}
}

// values looks at the keys of etcd that are not Kubernetes': as values, in their history, and as they are written.
func (x *screen) values(c *testcluster.Cluster, keys []string) {
	x.command("search "+canary.Prefix, "─ search", "▸", fmt.Sprintf("%d keys in", len(keys)))
	for i, k := range keys {
		if i > 0 {
			x.send("j")
		}
		if !x.read("value of "+k, "enter", "value "+k) || !x.back("value") {
			break
		}
	}
	for _, k := range keys {
		x.command("history "+k, "─ history "+k+" ")
	}
	x.command("watch "+canary.Prefix, "─ watch", "live")
	cli := c.Etcd(x.T)
	for _, k := range keys {
		old, err := cli.Get(x.Context(), k)
		if err != nil || len(old.Kvs) != 1 {
			x.Fatal(k, err)
		}
		put, err := cli.Put(x.Context(), k, string(old.Kvs[0].Value)+"\n")
		if err != nil {
			x.Fatal(err)
		}
		revision := fmt.Sprintf(" %d  changed ", put.Header.Revision)
		if !x.wait("revision"+revision, func(s *pty.Screen) bool { return s.Contains(revision) }) {
			return
		}
		x.settle() // the change is shown beside the list
	}
	x.at("watch, saved")
	x.send("s")
	x.wait("where to save", func(s *pty.Screen) bool { return s.Contains("save to fathom-watch-") })
	x.send("\r") // under the name that is suggested
	x.wait("the saved file", func(s *pty.Screen) bool { return s.Contains("saved ") })
}

// everyKey presses every key of the key table where it has a meaning, but for those that end fathom, reveal a value or confirm an action.
// That takes long, so there are two halves.
func (x *screen) everyKey(half int) {
	places := map[keymap.Scope]string{
		keymap.On("pods"): "pods canary", keymap.On("deployments"): "deployments canary", keymap.On("nodes"): "nodes", keymap.On("members"): "members",
		keymap.On("etcd"): "members", keymap.On("keys"): "keys " + canary.Prefix, keymap.On("leases"): "etcd leases", keymap.On("snapshots"): "backups",
		"members": "members", "findings": "findings", "consistency": "consistency", "keys": "keys " + canary.Prefix, "history": "history " + canary.Prefix + "files/.env",
		"watch": "watch " + canary.Prefix, "search": "search " + canary.Prefix, "space": "space", "users": "etcd users", "drills": "backups",
		keymap.Objects: "secrets canary", keymap.Table: "events canary", keymap.Global: "configmaps canary",
	}
	keys, err := views.KeyMap(app.Views(), ui.Keys())
	if err != nil {
		x.Fatal(err)
	}
	for i, b := range keys.Bindings() {
		place, ok := places[b.Scope]
		if !ok || i%2 != half || slices.Contains([]keymap.Intent{"global.quit", "global.suspend", "global.command"}, b.Intent) {
			continue
		}
		for _, key := range b.Keys {
			x.commandAfterAnyKey(place, "─ ")
			x.settle()
			x.at(fmt.Sprintf("key %s in %s", key, place))
			x.send(pty.Key(key))
			x.settle()
			for range 2 { // out of a dialog or a document, and of a filter
				x.send(pty.Key("esc"))
				x.settle()
			}

			// Esc does not undo a step into the past that has completed.
			if id := string(b.Intent); strings.HasPrefix(id, "global.time-") || strings.HasPrefix(id, "global.change-") {
				x.commandAfterAnyKey("at now")
				x.wait("the present", func(s *pty.Screen) bool { return !strings.Contains(s.Row(0), "PAST") })
			}
		}
	}
}

// searchPrintedOutput runs the commands that write to a pipe.
func searchPrintedOutput(t *testing.T, c *testcluster.Cluster, found *findings) {
	env := c.Env(t)
	run := func(args ...string) {
		out, errs, code := testcluster.Fathom(t, env, append(args, "--timeout=2m")...)
		if code != 0 {
			t.Errorf("fathom %s: exit %d\n%s%s", strings.Join(args, " "), code, out, errs)
		}
		found.look("fathom "+strings.Join(args, " "), out+errs)
	}
	for _, view := range []string{"secrets canary", "configmaps canary", "events canary", "pods canary", "databases canary", "storageclasses",
		"history " + canary.Prefix + "files/.env", "search " + canary.Prefix, "keys " + canary.Prefix} {
		for _, format := range []string{"table", "wide", "json", "yaml"} {
			run("print", view, "-o", format)
		}
	}
	run("doctor")
	run("doctor", "-o", "json", "--read-only")
}

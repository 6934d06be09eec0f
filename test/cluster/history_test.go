package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testcluster"
)

// TestHistory opens a key's history and watches keys in a terminal while another client writes.
func TestHistory(t *testing.T) {
	hasLimits(t)
	c := use(t, onlyEtcd, testcluster.Alone) // it compacts
	cli := c.Etcd(t)
	ctx := t.Context()
	put := func(key, value string) int64 {
		t.Helper()
		r, err := cli.Put(ctx, key, value)
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Revision
	}
	object := func(kind, manager, data string) string {
		return fmt.Sprintf(`{"apiVersion":"v1","kind":%q,"metadata":{"name":"x","managedFields":[{"manager":%q,"operation":"Update","time":"2026-03-01T00:00:00Z"}]},"data":%s}`,
			kind, manager, data)
	}
	for _, size := range []struct {
		w, h  int
		flags string
	}{{80, 24, "--read-only"}, {200, 60, "--ascii"}} {
		t.Run(fmt.Sprintf("%dx%d", size.w, size.h), func(t *testing.T) {
			ns := fmt.Sprint("ns", size.w)
			settings, secret := "/registry/configmaps/"+ns+"/settings", "/registry/secrets/"+ns+"/db"
			put(settings, object("ConfigMap", "kubectl", `{"color":"red"}`))
			put(settings, object("ConfigMap", "helm", `{"color":"blue"}`))
			put(secret, object("Secret", "kubectl", `{"password":"aHVzaC1odXNo"}`))
			put(secret, object("Secret", "rotator", `{"password":"SFVTSC1IVVNI"}`))
			env := testcluster.Without(c.Env(t), "KUBECONFIG=")
			term := testcluster.Open(t, size.w, size.h, env, size.flags+" -c 'keys /registry/configmaps/"+ns+"/'")
			term.WaitFor("keys", "settings")

			// Open the history, the diff with the previous revision, and the old value.
			term.Type("H")
			s := term.WaitFor("history "+settings, "helm", "kubectl", "created", "key color changed", "All changes since creation.", "-  color: red", "+  color: blue")
			checkFrame(t, s, size.h)
			term.Type("d")
			s = term.WaitFor("diff ", ns+"/settings from ", "--- revision", "+++ revision", "-  color: red", "+  color: blue")
			checkFrame(t, s, size.h)
			term.Keys("Escape")
			term.WaitFor("history " + settings)
			term.Type("j")
			term.WaitFor("2 of 2")
			term.Keys("Enter")
			term.WaitFor("value "+settings, "(current: ", "color: red")
			term.Keys("Escape")
			term.WaitFor("history " + settings)

			// A Secret stays masked, but the screen says that it has changed.
			term.Command("history "+secret, "rotator", "password: <masked, 9 bytes, changed>")
			s = term.Screen()
			if strings.Contains(s, "SFVTSC1IVVNI") || strings.Contains(s, "aHVzaC1odXNo") {
				t.Errorf("a Secret is on the screen:\n%s", s)
			}

			// The watch shows another client's changes.
			term.Command("watch /registry/configmaps/"+ns+"/", "no changes yet", "live")
			rev := put(settings, object("ConfigMap", "argocd", fmt.Sprintf(`{"color":"green-%d"}`, size.w)))
			began := time.Now()
			s = term.WaitFor(fmt.Sprint(rev), "settings", "argocd", fmt.Sprintf("+  color: green-%d", size.w))
			limit(t, "a change is on the screen, decoded and compared", time.Since(began), 2*time.Second)
			checkFrame(t, s, size.h)

			// While the watch is paused, the rows do not move. Events that arrived meanwhile appear when it is resumed.
			term.Keys("Space")
			term.WaitFor("PAUSED, 0 new")
			put("/registry/configmaps/"+ns+"/paused", "x")
			s = term.WaitFor("PAUSED, 1 new")
			if strings.Contains(s, "paused ") {
				t.Errorf("paused:\n%s", s)
			}
			term.Keys("Space")
			term.WaitFor("paused ", "created")
			if _, err := cli.Delete(ctx, "/registry/configmaps/"+ns+"/paused"); err != nil {
				t.Fatal(err)
			}
			term.WaitFor("deleted")

			// The saved file is readable only by its owner.
			term.Type("s")
			term.WaitFor("save to fathom-watch-")
			term.Keys("C-u")
			path := filepath.Join(t.TempDir(), "changes.txt")
			term.Type(path)
			term.Keys("Enter")
			term.WaitFor("saved 3 changes")
			if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%v, %v", info, err)
			}

			// If etcd is compacted while another view covers the watch, the gap is marked when the watch is visible
			// again.
			term.Keys("Enter")
			term.WaitFor("diff /registry/configmaps/" + ns + "/paused")
			for range 3 {
				rev = put(settings, object("ConfigMap", "argocd", fmt.Sprintf(`{"color":"%d"}`, rev)))
			}
			if _, err := cli.Compact(ctx, rev); err != nil {
				t.Fatal(err)
			}
			term.Keys("Escape")
			s = term.WaitFor("1 gap", " gap ", "compacted")
			checkFrame(t, s, size.h)
			rev = put(settings, object("ConfigMap", "argocd", `{"color":"after"}`))
			term.WaitFor(fmt.Sprint(rev), "1 gap")
			term.Command("history "+settings, "etcd was compacted up to")
			term.Command("q")
			term.WaitFor("exit=0")
		})
	}
}

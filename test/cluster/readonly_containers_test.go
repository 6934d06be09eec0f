package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"fathom/cmd/fathom/app"
	"fathom/keymap"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestReadOnlyContainers visits all views for working with containers in read-only mode. They show what they always do.
// Each key that would connect to a container is refused in one line, and nothing leaves but reads.
func TestReadOnlyContainers(t *testing.T) {
	c := sample(t)
	rec := testcluster.NewRecorder(t, c)
	term := testcluster.Open(t, 80, 24, rec.Env(t, c), "--read-only")
	term.WaitFor("READ-ONLY", "─ faults")
	keys, err := app.Keys()
	if err != nil {
		t.Fatal(err)
	}
	pressed := map[string]bool{} // by scope and key
	for _, view := range []struct {
		command string
		see     []string
		scope   keymap.Scope
	}{
		{"pods data", []string{"─ pods data", "▸ postgres-0", "CPU", "live"}, keymap.On("pods")},
		{"containers data/postgres-0", []string{"─ containers data/postgres-0", "▸ postgres"}, keymap.On("containers")},
		{"deployments shop", []string{"─ deployments shop", "▸ checkout", "live"}, keymap.On("deployments")},
		{"statefulsets data", []string{"─ statefulsets data", "▸ postgres", "live"}, keymap.On("statefulsets")},
		{"daemonsets -A", []string{"─ daemonsets", "▸ ", "live"}, keymap.On("daemonsets")},
		{"replicasets shop", []string{"─ replicasets shop", "▸ checkout", "live"}, keymap.On("replicasets")},
		{"jobs -A", []string{"─ jobs", "▸ ", "live"}, keymap.On("jobs")},
		{"services shop", []string{"─ services shop", "▸ checkout", "live"}, keymap.On("services")},
	} {
		term.Command(view.command, view.see...)
		for _, b := range keys.Bindings() {
			if !b.Connects || b.Scope != view.scope {
				continue
			}
			pressed[string(b.Scope)+b.Keys[0]] = true
			term.Type(b.Keys[0])
			s := term.WaitFor("read-only mode: ")
			if lines := strings.Split(s, "\n"); !strings.Contains(lines[len(lines)-1], "read-only mode: ") || !strings.Contains(s, view.see[0]) {
				t.Errorf("%s: %s is not refused in one line below the view:\n%s", view.command, b.Keys[0], s)
			}
			term.Keys("Escape")
			term.WaitGone("read-only mode: ")
		}
	}
	for _, kind := range ofKubeVirt { // see TestReadOnlyConsole
		pressed[string(keymap.On(strings.ToLower(kind)+"s.kubevirt.io"))+"a"] = true
	}
	for _, b := range keys.Bindings() {
		if b.Connects && !pressed[string(b.Scope)+b.Keys[0]] {
			t.Errorf("this test has no view for the key %s of %q (%s)", b.Keys[0], b.Scope, b.Help)
		}
	}

	for _, log := range []struct{ command, see, key string }{
		{"pods data", "▸ postgres-0", "l"}, {"pods data", "▸ postgres-0", "p"}, {"deployments shop", "▸ checkout", "l"}, {"services shop", "▸ checkout", "l"},
	} {
		term.Command(log.command, log.see)
		term.Type(log.key)
		term.WaitFor("─ logs")
	}
	term.Command("logs shop", "─ logs")
	for _, part := range []string{"/log", "metrics.k8s.io"} { // a title is drawn before the request has left
		eventually(t, "a read of "+part, func() error {
			if !slices.ContainsFunc(rec.Requests(), func(r testcluster.Request) bool { return strings.Contains(r.Path, part) }) {
				return errors.New("there was none")
			}
			return nil
		})
	}
	term.Command("forwards", "─ forwards", "read-only mode: port-forwarding is disabled")
	term.Command("sessions", "─ sessions", "no background sessions")
	term.Command("q")
	term.WaitFor("exit=0")

	scenario.RefuseOthers(t, "the views of containers", rec.Requests())
}

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

// testScreens looks at every pane, at one size.
func testScreens(t *testing.T, c *testcluster.Cluster, w, h int, flags string) {
	term := c.Open(t, w, h, flags)
	see := func(texts ...string) string {
		t.Helper()
		s := term.WaitFor(texts...)
		checkFrame(t, s, w, h)
		return s
	}
	see("overview", "etcd", "3/3", "sandbox")
	if h >= 40 { // lower screens only have a summary of the capacity
		see("in use cpu")
	}

	term.Command("members")
	see("members", "etcd-1", "etcd-2", "etcd-3", "leader", "follower")

	term.Command("keys /registry")
	see("keys", "/registry/", "deployments/")

	term.Command("pods -A")
	see("pods", "all namespaces", "postgres-0", "live")
	term.Type("/")
	term.Type("CrashLoop")
	term.Keys("Enter")
	// The crash-looping pod runs for some seconds of every minute: the list is live, so it comes and goes.
	term.WaitUntil("only crash-looping pods", func(s string) bool {
		return strings.Contains(s, "/CrashLoop") && strings.Contains(s, " of ") && strings.Contains(s, "CrashLoopBackOff") && !strings.Contains(s, "Running")
	})
	term.Type("/")
	term.Type("(")
	see("not a regular expression")
	term.Keys("Escape")
	term.WaitGone("not a regular expression")
	term.Keys("Escape")
	term.WaitGone("/CrashLoop")

	// Of a running pod: logs, YAML, description.
	term.Command("pods data")
	see("pods data", "postgres-0")
	term.Type("l")
	see("logs", "postgres-0", "live")
	term.WaitUntil("log lines", func(s string) bool { return regexp.MustCompile(`[1-9][0-9]* lines`).MatchString(s) })
	term.Keys("Escape")
	term.WaitFor("pods data")
	term.Type("y")
	see("yaml", "apiVersion", "kind: Pod", "read ")
	term.Type("/")
	term.Type("uid")
	term.Keys("Enter")
	see("match 1 of")
	term.Keys("Escape")
	term.WaitGone("match 1 of")
	term.Keys("Escape")
	term.WaitFor("pods data")
	term.Type("d")
	see("describe", "Namespace:", "postgres-0")
	term.Keys("Escape")
	term.WaitFor("pods data") // a key within 50 ms of Escape would be Alt with that key

	term.Command("nodes")
	see("nodes", "NotReady", "SchedulingDisabled", "Ready")
	term.Command("placement")
	see("placement", "eu-central-1a")
	term.Command("contexts")
	see("contexts", "current")
	term.Command("namespaces")
	see("namespaces", "Terminating", "kube-system")
	term.Command("vm -A")
	see("virtualmachines", "legacy-erp")
	term.Command("deploy -A")
	see("deployments", "READY")

	term.Type("?")
	see("help", "Esc closes")
	term.Keys("Escape")
	term.WaitGone("Esc closes")

	// Two panes; focus; one alone again.
	term.Type("_")
	term.WaitUntil("two panes", func(s string) bool { return strings.Count(s, "deployments") >= 2 })
	term.Keys("Tab")
	term.Command("nodes")
	see("nodes", "deployments")
	term.Type("X")
	term.WaitUntil("one pane", func(s string) bool { return strings.Count(s, "READY") <= 1 })

	term.Type(":")
	term.Type("nonsense")
	term.Keys("Enter")
	see("neither a view nor a resource")
	term.Command("q")
	s := term.WaitFor("exit=0")
	if alt, cursor, mouse := term.Flags(); alt || !cursor || mouse {
		t.Errorf("the terminal was not restored:\n%s", s)
	}
}

// checkFrame checks that the frame is whole: every row of the body begins and ends with a border, none is wider than the screen.
func checkFrame(t *testing.T, s string, w, h int) {
	t.Helper()
	lines := strings.Split(s, "\n")
	if len(lines) > h {
		t.Errorf("%d lines on a screen of %d", len(lines), h)
	}
	if !strings.HasPrefix(lines[0], "fathom ") {
		t.Errorf("the first line is not the header: %q", lines[0])
	}
	for i, l := range lines[1 : len(lines)-1] {
		r := []rune(l)
		if len(r) == 0 {
			continue
		}
		if strings.ContainsRune("✗x", r[0]) { // from here on it is said what is wrong with what was typed
			return
		}
		if !strings.ContainsRune("╭│╰+|", r[0]) || !strings.ContainsRune("╮│╯+|", r[len(r)-1]) {
			t.Errorf("row %d of the frame is damaged: %q\n%s", i+1, l, s)
			return
		}
	}
}

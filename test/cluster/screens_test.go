package cluster

import (
	"regexp"
	"strings"
	"testing"
)

func TestScreens80x24(t *testing.T)       { lookAtEveryPane(t, 80, 24, "") }
func TestScreens200x60ASCII(t *testing.T) { lookAtEveryPane(t, 200, 60, "--ascii") }

func lookAtEveryPane(t *testing.T, w, h int, flags string) {
	c := sample(t)
	term := c.OpenInTmux(t, w, h, flags)
	see := func(texts ...string) string {
		t.Helper()
		s := term.WaitFor(texts...)
		checkFrame(t, s, h)
		return s
	}
	see("faults", "etcd", "3/3", "sandbox")
	see("CPU", "used", "members", "placement", "keys")

	term.Command("overview")
	see("Faults", "CPU", "in use", "Nodes", "Control plane")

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
	see("yaml", "apiVersion", "kind: Pod", " live ") // it says "read" only until its watch is open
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

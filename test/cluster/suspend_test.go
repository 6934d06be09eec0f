package cluster

import (
	"strings"
	"testing"
)

// TestSuspend suspends fathom with Ctrl-Z and resumes it.
func TestSuspend(t *testing.T) {
	c := sample(t)
	term := c.OpenInTmux(t, 100, 30, "-c 'pods shop'")
	term.WaitFor("frontend-")
	term.Keys("C-z")
	term.WaitUntil("the shell is back", func(s string) bool { return !strings.Contains(s, "frontend-") && strings.HasSuffix(s, "$") })
	if alt, cursor, _ := term.Flags(); alt || !cursor {
		t.Error("the terminal was not restored before suspending")
	}
	term.Line("echo shell-$((40+2))")
	term.WaitFor("shell-42")
	term.Line("fg")
	waitForFrame(term.Terminal, 30, "frontend-", "API up")
	term.Type("?")
	term.WaitFor("Esc closes")
}

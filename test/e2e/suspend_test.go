package e2e

import (
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

// testSuspend suspends fathom with Ctrl-Z and resumes it.
func testSuspend(t *testing.T, c *testcluster.Cluster) {
	term := c.Open(t, 100, 30, "-c 'pods shop'")
	term.WaitFor("frontend-")
	term.Keys("C-z")
	term.WaitUntil("the shell is back", func(s string) bool { return !strings.Contains(s, "frontend-") })
	if alt, cursor, _ := term.Flags(); alt || !cursor {
		t.Error("the terminal was not restored before suspending")
	}
	term.Line("echo in-the-shell")
	term.WaitFor("in-the-shell")
	term.Line("fg")
	s := term.WaitFor("frontend-", "API up")
	checkFrame(t, s, 100, 30)
	term.Type("?")
	term.WaitFor("Esc closes")
}

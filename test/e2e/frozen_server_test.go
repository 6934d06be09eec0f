package e2e

import (
	"strings"
	"testing"
	"time"

	"fathom/internal/testutil/testcluster"
)

// testFrozenServer stops the API server: panes say stale within 5 s, keep their rows, and go live by themselves.
func testFrozenServer(t *testing.T, c *testcluster.Cluster) {
	term := c.Open(t, 120, 30, "-c 'pods shop'")
	term.WaitFor("live", "frontend-")
	c.Run(t, "stop", "apiserver")
	stopped := time.Now()
	t.Cleanup(func() { c.Run(t, "cont", "apiserver") })
	s := term.WaitFor("stale")
	took := time.Since(stopped)
	t.Logf("stale %v after the server was stopped", took)
	if took > 5*time.Second {
		t.Errorf("the pane said stale only after %v", took)
	}
	if !strings.Contains(s, "frontend-") {
		t.Errorf("the rows are gone:\n%s", s)
	}
	term.Command("members")
	term.WaitFor("leader", "etcd-3") // etcd is beneath the API server
	term.Keys("Escape")
	term.WaitFor("pods shop")
	c.Run(t, "cont", "apiserver")
	term.WaitFor("live", "API up", "frontend-")
}

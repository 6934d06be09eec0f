package cluster

import (
	"strings"
	"testing"
	"time"
)

// TestFrozenServer stops the API server: panes say stale, keep their rows, and go live by themselves.
func TestFrozenServer(t *testing.T) {
	hasLimits(t)
	c := sampleAlone(t)
	term := c.Open(t, 120, 30, "-c 'pods shop'")
	term.WaitFor("live", "frontend-")
	c.Run(t, "stop", "apiserver")
	stopped := time.Now()
	t.Cleanup(func() { c.Run(t, "cont", "apiserver") })
	s := term.WaitFor("stale")
	limit(t, "the pane says stale", time.Since(stopped), 5*time.Second)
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

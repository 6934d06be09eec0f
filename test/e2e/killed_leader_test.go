package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fathom/internal/testutil/testcluster"
)

// testKilledLeader is the last part. It kills the leader and checks what fathom says.
func testKilledLeader(t *testing.T, c *testcluster.Cluster) {
	env := c.Env(t)
	before, _ := leaderOf(members(t, c, env))
	term := c.Open(t, 200, 50, "-c members")
	term.WaitFor("etcd-1", "etcd-2", "etcd-3", "leader")
	c.Run(t, "kill", before.Name)
	defer func() {
		c.Run(t, "restart", before.Name)
		testcluster.Eventually(t, time.Minute, "the killed member is back", func() error {
			for _, m := range members(t, c, env) {
				if !m.Reachable || m.Role != "leader" && m.Role != "follower" {
					return fmt.Errorf("%s is %s", m.Name, m.Role)
				}
			}
			return nil
		})
	}()
	killed := time.Now()
	var took time.Duration
	testcluster.Eventually(t, time.Minute, "a new leader is on the screen", func() error {
		s := term.Screen()
		for _, l := range strings.Split(s, "\n") {
			if strings.Contains(l, "leader") && !strings.Contains(l, before.Name) && strings.Contains(l, "etcd-") && strings.Contains(s, "unreachable") {
				took = time.Since(killed)
				return nil
			}
		}
		return fmt.Errorf("the screen:\n%s", s)
	})
	t.Logf("the new leader was on the screen %v after the kill", took)
	if took > 5*time.Second {
		t.Errorf("the new leader took %v to show", took)
	}
	// The leader's last known row is kept, because the screen was open before.
	if s := term.Screen(); !strings.Contains(s, before.Name) || !strings.Contains(s, before.Endpoint) {
		t.Errorf("the dead member's row is gone:\n%s", s)
	}
	ms := members(t, c, env)
	after, n := leaderOf(ms)
	if n != 1 || after.Name == before.Name || after.Term <= before.Term {
		t.Errorf("after the kill: %d leaders, %+v; before: %+v", n, after, before)
	}
	for _, m := range ms {
		if m.Name == before.Name && m.Reachable {
			t.Errorf("the dead member is called reachable: %+v", m)
		}
	}
}

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestKilledLeader kills the leader and checks what fathom says.
func TestKilledLeader(t *testing.T) {
	hasLimits(t)
	c := sampleAlone(t)
	env := c.Env(t)
	before, _ := leaderOf(members(t, env))
	term := c.Open(t, 200, 50, "-c members")
	term.WaitFor("etcd-1", "etcd-2", "etcd-3", "leader")
	c.Run(t, "kill", before.Name)
	defer func() {
		c.Run(t, "restart", before.Name)
		eventually(t, "the killed member is back", func() error {
			for _, m := range members(t, env) {
				if !m.Reachable || m.Role != "leader" && m.Role != "follower" {
					return fmt.Errorf("%s is %s", m.Name, m.Role)
				}
			}
			return nil
		})
	}()
	killed := time.Now()
	term.WaitUntil("a new leader", func(s string) bool {
		return strings.Contains(s, "unreachable") && slices.ContainsFunc(strings.Split(s, "\n"), func(l string) bool {
			return strings.Contains(l, "leader") && !strings.Contains(l, before.Name) && strings.Contains(l, "etcd-")
		})
	})
	limit(t, "the new leader is on the screen", time.Since(killed), 5*time.Second)
	// The leader's last known row is kept, because the screen was open before.
	if s := term.Screen(); !strings.Contains(s, before.Name) || !strings.Contains(s, before.Endpoint) {
		t.Errorf("the dead member's row is gone:\n%s", s)
	}
	var ms []member
	eventually(t, "the new leader is printed", func() error {
		ms = members(t, env)
		if after, n := leaderOf(ms); n != 1 || after.Name == before.Name || after.Term <= before.Term {
			return fmt.Errorf("%d leaders, %+v; before: %+v", n, after, before)
		}
		return nil
	})
	for _, m := range ms {
		if m.Name == before.Name && m.Reachable {
			t.Errorf("the dead member is called reachable: %+v", m)
		}
	}
}

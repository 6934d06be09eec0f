package cluster

import (
	"fmt"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// A key moves the leadership of the etcd beneath a running API server.
func TestMoveLeader(t *testing.T) {
	c := sampleAlone(t)
	env := c.Env(t)
	before, _ := leaderOf(members(t, env))
	target := "etcd-1"
	if before.Name == target {
		target = "etcd-2"
	}
	term := c.Open(t, 120, 40, "-c 'members /"+target+"'")
	term.WaitFor(target, "follower")
	term.Type("m")
	term.WaitFor("Move leader", target, testcluster.AsksYes)
	term.Answer("y")
	eventually(t, "the leader has moved", func() error {
		if got := c.Run(t, "leader"); got != target {
			return fmt.Errorf("the leader is %s", got)
		}
		return nil
	})
	term.WaitUntil("the new leader on the screen", func(s string) bool {
		for _, l := range strings.Split(s, "\n") {
			if strings.Contains(l, target) && strings.Contains(l, "leader") {
				return true
			}
		}
		return false
	})
}

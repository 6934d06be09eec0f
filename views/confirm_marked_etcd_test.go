package views

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testclock"
	"fathom/ui/pane"
)

// markedEtcdCases are the part of [TestEveryMarkedTargetIsTreatedAlike] for targets that are no objects.
var markedEtcdCases = map[string]func(*testing.T, actions.Action, *rand.Rand){
	"leases.revoke":      testMarkedLeases,
	"members.defragment": testMarkedMembers,
}

func confirmOnEtcd(t *testing.T, etcd *testactions.Etcd, act pane.ActMsg) pane.Question {
	return catalogOn(t, etcd).Confirm(act)
}

func testMarkedLeases(t *testing.T, revoke actions.Action, positions *rand.Rand) {
	for _, count := range []int{1, 4, 50} {
		odd := 1 + positions.Int64N(int64(count))

		testclock.Run(t, fmt.Sprintf("lease %d of %d gets a key", odd, count), func(t *testing.T) {
			etcd, act := testactions.NewKeys(t, 3), pane.ActMsg{Action: revoke}
			for id := int64(1); id <= int64(count); id++ {
				etcd.KV.Set(fmt.Sprint("/app/", id), "shown", id)
				act.Targets = append(act.Targets, testactions.LeaseTarget(id))
			}

			question := confirmOnEtcd(t, etcd, act)
			question.Prepare("")
			etcd.KV.Set("/app/late", "unshown", odd)

			if question.Run("", ""); len(etcd.Mutations()) > 0 {
				t.Fatalf("sent %v", etcd.Mutations())
			}

			testactions.WantContains(t, strings.Join(question.Prepare("").Report.Lines(), " "), "/app/late")
			if question.Run("", ""); len(etcd.Mutations()) != count {
				t.Errorf("after another confirmation, sent %v", etcd.Mutations())
			}
		})
	}
}

// No etcd cluster has 50 members.
func testMarkedMembers(t *testing.T, defragment actions.Action, positions *rand.Rand) {
	for _, count := range []int{1, 4, 7} {
		odd := positions.IntN(count)

		testclock.Run(t, fmt.Sprintf("member %d of %d is the leader", odd+1, count), func(t *testing.T) {
			etcd, act := testactions.NewEtcd(t, 7), pane.ActMsg{Action: defragment}
			for n := 2; n <= count; n++ {
				act.Targets = append(act.Targets, etcd.Target(n))
			}
			act.Targets = slices.Insert(act.Targets, odd, etcd.Target(1))

			warnings := confirmOnEtcd(t, etcd, act).Prepare("").Report.Notes.At(impact.Warning).Lines()
			if len(warnings) != 1 || !strings.Contains(warnings[0], "This member is the leader") {
				t.Errorf("warns %q", warnings)
			}
		})
	}
}

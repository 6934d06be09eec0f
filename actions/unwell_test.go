package actions

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A member that responds to clients but is cut off from its peers does not count as available. In an idle cluster, it
// does not show a lag.
func TestPartitionedMemberIsNotAvailable(t *testing.T) {
	etcd := newFakeEtcd(t, 3)
	etcd.nospace(1)
	etcd.change(func() { etcd.members[2].apart = true })
	r := newEtcdRig(t, servers{etcd: etcd})
	for _, id := range []string{"etcd.defragment-all", "etcd.recover-nospace", "etcd.add-learner"} {
		a := hurried(t, r, id)
		if o := r.runAll(a, inputOf(a), etcd.clusterTarget())[0]; o.Status != Refused || !strings.Contains(o.Message, "etcd-3 (3) has no contact with the leader") {
			t.Errorf("%s: %+v", id, o)
		}
	}
	wantSent(t, etcd)
	wantContains(t, r.preview("members.update-peers", "https://10.0.1.2:2380", etcd.target(2)), "the quorum is lost: 1 of 3 voters would be well")
	wantContains(t, r.preview("members.remove", "", etcd.target(3)), "Of the remaining 2 voters, 2 are a quorum and 2 are healthy")
	wantContains(t, r.preview(IDSnapshot, filepath.Join(t.TempDir(), "s.db"), etcd.target(3)), "no contact with the leader", "Choose another member")
}

// A rolling defragmentation stops if a member loses its peers.
func TestDefragmentAllStopsAtPartition(t *testing.T) {
	etcd := newFakeEtcd(t, 5)
	etcd.onDefragment = func(context.Context) error {
		etcd.change(func() { etcd.members[1].apart = true })
		return nil
	}
	r := newEtcdRig(t, servers{etcd: etcd})
	o := r.runAll(hurried(t, r, "etcd.defragment-all"), "", etcd.clusterTarget())[0]
	if o.Status != Refused || !strings.Contains(o.Message, "1 of 6 steps are done") || !strings.Contains(o.Message, "etcd-2 (2) has no contact with the leader any more") {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd, "etcd-2 /etcdserverpb.Maintenance/Defragment")
}

// Every member reports the alarms of all members. An alarm only affects the member that it concerns.
func TestCorruptMemberDoesNotBlockOthers(t *testing.T) {
	etcd := newFakeEtcd(t, 3)
	etcd.change(func() { etcd.alarms, etcd.snapshot = corruption(1), someSnapshot(t) })
	r := newEtcdRig(t, servers{etcd: etcd})
	file := filepath.Join(t.TempDir(), "s.db")
	wantContains(t, r.preview(IDSnapshot, file, etcd.target(2)), "CORRUPT is raised about Member etcd-1 (1)", "compare the members by their hashes")
	if o := r.act(IDSnapshot, file, etcd.target(2)); o.Status != Done {
		t.Errorf("a snapshot of another member: %+v", o)
	}
	if o := r.act("members.move-leader", "", etcd.target(2)); o.Status != Done {
		t.Errorf("the leadership away from it: %+v", o)
	}
	if o := r.act("members.remove", "", etcd.target(1)); o.Status != Done {
		t.Errorf("its removal: %+v", o)
	}
}

// A failed check does not mean that nothing is left to delete, because members may continue afterwards.
func TestSteadyIgnoresIncompleteResults(t *testing.T) {
	sums := []int64{40, -1, 30, 20, -1, 10, 5, 5, -1, 5, 5, 5} // -1: not all were heard
	n := 0
	done := untilSteady(t.Context(), time.Millisecond, func(context.Context) (int64, bool) {
		s := sums[min(n, len(sums)-1)]
		n++
		return max(s, 0), s >= 0
	})
	if !done || n != 11 {
		t.Errorf("%v after %d calls, want the third consecutive one with the smallest sum", done, n)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if untilSteady(ctx, time.Millisecond, func(context.Context) (int64, bool) { cancel(); return 0, false }) {
		t.Error("steady, although no result included all members")
	}
}

// Quitting during a request does not mean that etcd has no quorum.
func TestCancelledWhileAsking(t *testing.T) {
	for id, target := range map[string]Target{
		"members.move-leader": {Kind: "Member", Resource: "members", Name: "etcd-2", Member: 2},
		"etcd.compact":        {Kind: "Etcd", Resource: "etcd", Name: "prod", UID: "c1"},
		"keys.put":            keyTarget("/a", nil),
		"leases.revoke":       leaseTarget(0x77),
	} {
		etcd := newFakeKeys(t, 3)
		ctx, cancel := context.WithCancel(t.Context())
		etcd.change(func() { etcd.onRead = func() { cancel() } })
		r := newEtcdRig(t, servers{etcd: etcd})
		a := r.action(id)
		c, err := r.Confirm(a, inputOf(a), target)
		must(t, err)
		if o := r.Run(ctx, c, nil)[0]; o.Status != Failed || !strings.Contains(o.Message, "canceled") || !strings.Contains(o.Message, "nothing was sent") {
			t.Errorf("%s: %s: %s", id, o.Status, o.Message)
		}
		wantSent(t, etcd)
	}
}

func TestPeerURLsTakeTheNameIfTheQuorumDependsOnThem(t *testing.T) {
	for _, tt := range []struct {
		members     int
		apart, want bool
	}{{1, false, false}, {2, false, true}, {3, false, false}, {3, true, true}} {
		etcd := newFakeEtcd(t, tt.members)
		etcd.change(func() { etcd.members[tt.members-1].apart = tt.apart })
		r := newEtcdRig(t, servers{etcd: etcd})
		if p, err := r.Preview(t.Context(), r.action("members.update-peers"), etcd.target(1), "https://10.0.1.2:2380"); err != nil || p.Destroys != tt.want {
			t.Errorf("%+v: %+v, %v", tt, p, err)
		}
	}
}

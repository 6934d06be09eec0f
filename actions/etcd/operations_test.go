package etcd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fathom/actions"
	"fathom/cluster"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testclock"
)

// hurried returns an action that does not wait long for members to be healthy again.
func hurried(t *testing.T, r *testactions.Rig, id string) actions.Action {
	t.Helper()
	switch id {
	case "etcd.defragment-all":
		return defragmentAll(10 * time.Millisecond)
	case "etcd.recover-nospace":
		return recoverNospace(10 * time.Millisecond)
	}
	return r.Action(id)
}

func wantSent(t *testing.T, etcd *testactions.Etcd, want ...string) {
	t.Helper()
	if got := etcd.Mutations(); !slices.Equal(got, want) {
		t.Errorf("sent\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestDefragmentAll(t *testing.T) { synctest.Test(t, testDefragmentAll) }
func testDefragmentAll(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	etcd.Leader = 2
	r := newRig(t, testactions.Servers{Etcd: etcd})
	target := etcd.ClusterTarget()
	testactions.WantContains(t, r.Previewed("etcd.defragment-all", "", target), "3 members", "Member etcd-1, Member etcd-3, then the leader Member etcd-2", "frees about 450 MiB")
	wantSent(t, etcd)
	o := r.Act("etcd.defragment-all", "", target)
	if o.Status != actions.Done || len(o.Steps) != 4 {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd, "etcd-1 /etcdserverpb.Maintenance/Defragment", "etcd-3 /etcdserverpb.Maintenance/Defragment",
		"etcd-2 /etcdserverpb.Maintenance/MoveLeader", "etcd-2 /etcdserverpb.Maintenance/Defragment")
	// The run and each of its steps: an intent and an outcome.
	if rep := r.Journalled(); rep.Records != 10 || len(rep.Open) != 0 {
		t.Fatalf("journal %+v", rep)
	}
	testactions.WantContains(t, r.JournalText(), `"verb":"rolling-defragment"`, `"verb":"moveleader"`, `"fathom/step":"2/4 Defragment Member etcd-3"`, `"fathom/run":"`+o.AuditID+`"`)
}

// The first unhealthy member ends the run, and the remaining ones are not touched.
func TestDefragmentAllStopsAtUnhealthyMember(t *testing.T) {
	synctest.Test(t, testDefragmentAllStopsAtUnhealthyMember)
}
func testDefragmentAllStopsAtUnhealthyMember(t *testing.T) {
	etcd := testactions.NewEtcd(t, 5)
	etcd.OnDefragment = func(context.Context) error {
		etcd.Change(func() { etcd.Members[4].Applied = 0; etcd.Members[0].Commit = 9000 }) // as by a snapshot that is applied
		return nil
	}
	r := newRig(t, testactions.Servers{Etcd: etcd})
	o := r.RunAll(hurried(t, r, "etcd.defragment-all"), "", etcd.ClusterTarget())[0]
	if o.Status != actions.Refused || !strings.Contains(o.Message, "1 of 6 steps completed") || !strings.Contains(o.Message, "behind") {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd, "etcd-2 /etcdserverpb.Maintenance/Defragment")
}

// If the answer of a step is lost, the run ends as unknown. Nothing is repeated, and no further step starts.
func TestStepWithLostAnswer(t *testing.T) { synctest.Test(t, testStepWithLostAnswer) }
func testStepWithLostAnswer(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	etcd.OnDefragment = func(context.Context) error {
		etcd.Change(func() { etcd.Members[1].Size = 200 << 20 }) // not done, as far as can be seen
		return status.Error(codes.Unavailable, "transport is closing")
	}
	r := newRig(t, testactions.Servers{Etcd: etcd})
	o := r.Act("etcd.defragment-all", "", etcd.ClusterTarget())
	if o.Status != actions.Unknown || !strings.Contains(o.Message, "may still be running") {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd, "etcd-2 /etcdserverpb.Maintenance/Defragment")
}

// Stop lets the current request finish and starts no further one.
func TestStopBetweenSteps(t *testing.T) { synctest.Test(t, testStopBetweenSteps) }
func testStopBetweenSteps(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	entered, release := make(chan struct{}), make(chan struct{})
	etcd.OnDefragment = func(context.Context) error { close(entered); <-release; return nil }
	r := newRig(t, testactions.Servers{Etcd: etcd})
	c, err := r.Confirm(r.Action("etcd.defragment-all"), "", etcd.ClusterTarget())
	testactions.Must(t, err)
	out := make(chan actions.Outcome, 1)
	go func() { out <- r.Run(context.Background(), c, nil)[0] }()
	<-entered
	p := c.Progress()
	if len(p.Steps) != 4 || p.Steps[0].Phase != actions.Running || p.Steps[0].Expect == 0 || p.Steps[1].Phase != actions.Waiting {
		t.Errorf("progress %+v", p)
	}
	c.Stop()
	close(release)
	o := <-out
	if o.Status != actions.Stopped || !strings.Contains(o.Message, "1 of 4 steps completed") {
		t.Errorf("outcome %+v", o)
	}
	if p = c.Progress(); p.Steps[0].Phase != actions.Ended || p.Steps[0].Status != actions.Done || p.Steps[1].Phase != actions.Waiting || !p.Stopping {
		t.Errorf("progress %+v", p)
	}
	wantSent(t, etcd, "etcd-2 /etcdserverpb.Maintenance/Defragment")
}

func TestCompact(t *testing.T) { synctest.Test(t, testCompact) }
func testCompact(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	r := newRig(t, testactions.Servers{Etcd: etcd})
	target := etcd.ClusterTarget()
	if got, _, _ := r.Action("etcd.compact").Input.Current(t.Context(), r.Cluster(), target); got != "4000" {
		t.Errorf("suggested revision %s", got)
	}
	testactions.WantContains(t, r.Previewed("etcd.compact", "4000", target), "revision 3000 (the last compaction) to revision 4000", "the last 1000 revisions are kept", "API server compacts etcd every 5 minutes")
	if o := r.Act("etcd.compact", "4000", target); o.Status != actions.Done || etcd.Compacted != 4000 {
		t.Fatalf("outcome %+v", o)
	}
	for input, want := range map[string]string{"4000": "already compacted", "5001": "in the future"} {
		if o := r.Act("etcd.compact", input, target); o.Status != actions.Refused || !strings.Contains(o.Message, want) {
			t.Errorf("at %s: %+v", input, o)
		}
	}
	other := target
	other.UID = "c2"
	if o := r.Act("etcd.compact", "4500", other); o.Status != actions.Conflict {
		t.Errorf("another cluster: %+v", o)
	}
	wantSent(t, etcd, "etcd-1 /etcdserverpb.KV/Compact")
}

func TestRecoverNospace(t *testing.T) { synctest.Test(t, testRecoverNospace) }
func testRecoverNospace(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	etcd.Nospace(2, 0x99) // 99 was removed since
	etcd.OnDefragment = func(context.Context) error {
		etcd.Change(func() { // another member notices too, while this runs
			if len(etcd.Alarms) == 2 {
				etcd.Alarms = append(etcd.Alarms, &pb.AlarmMember{MemberID: 3, Alarm: pb.AlarmType_NOSPACE})
			}
		})
		return nil
	}
	r := newRig(t, testactions.Servers{Etcd: etcd})
	target := etcd.ClusterTarget()
	if o := r.Act("etcd.disarm", "", target); o.Status != actions.Refused || !strings.Contains(o.Message, "is still too large") {
		t.Errorf("disarmed at the quota: %+v", o)
	}
	testactions.WantContains(t, r.Previewed("etcd.recover-nospace", "", target), "etcd is rejecting all writes", "If Kubernetes uses this etcd", "Compact at revision 5000", WriteCheckPrefix, "size 200 MiB, quota 201 MiB")
	o := r.Act("etcd.recover-nospace", "", target)
	if o.Status != actions.Done || len(etcd.Alarms) != 0 || len(etcd.Keys) != 0 {
		t.Fatalf("outcome %+v; alarms %v, keys %v", o, etcd.Alarms, etcd.Keys)
	}
	wantSent(t, etcd, "etcd-1 /etcdserverpb.KV/Compact",
		"etcd-2 /etcdserverpb.Maintenance/Defragment", "etcd-3 /etcdserverpb.Maintenance/Defragment",
		"etcd-1 /etcdserverpb.Maintenance/MoveLeader", "etcd-1 /etcdserverpb.Maintenance/Defragment",
		"etcd-2 /etcdserverpb.Maintenance/Alarm", "etcd-2 /etcdserverpb.Maintenance/Alarm", "etcd-2 /etcdserverpb.Maintenance/Alarm",
		"etcd-2 /etcdserverpb.KV/Txn", "etcd-2 /etcdserverpb.KV/Txn")
}

// If compacting and defragmenting free no space, the recovery ends before the alarm is disarmed.
func TestRecoveryThatFreesNothing(t *testing.T) { synctest.Test(t, testRecoveryThatFreesNothing) }
func testRecoveryThatFreesNothing(t *testing.T) {
	etcd := testactions.NewEtcd(t, 1)
	etcd.Nospace(1)
	etcd.Members[0].Use = 199 << 20
	r := newRig(t, testactions.Servers{Etcd: etcd})
	testactions.WantContains(t, r.Previewed("etcd.recover-nospace", "", etcd.ClusterTarget()), "may not free enough space", "the only member")
	o := r.Act("etcd.recover-nospace", "", etcd.ClusterTarget())
	if o.Status != actions.Refused || !strings.Contains(o.Message, "is still too large") || len(etcd.Alarms) != 1 {
		t.Fatalf("outcome %+v", o)
	}
}

func TestDisarm(t *testing.T) { synctest.Test(t, testDisarm) }
func testDisarm(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	etcd.Alarms = []*pb.AlarmMember{{MemberID: 0x99, Alarm: pb.AlarmType_NOSPACE}, {MemberID: 0, Alarm: pb.AlarmType_CORRUPT}}
	r := newRig(t, testactions.Servers{Etcd: etcd})
	target := etcd.ClusterTarget()
	preview, err := r.Preview(t.Context(), r.Action("etcd.disarm"), target, "")
	lines := testactions.Lines(preview)
	var refusal *actions.Refusal
	if !errors.As(err, &refusal) || refusal.Override != overrideCorrupt {
		t.Fatalf("CORRUPT: %v", err)
	}
	testactions.WantContains(t, strings.Join(lines, "\n"), "removed member 99", "CORRUPT alarm on an unspecified member")
	if o := r.Act("etcd.disarm", "", target); o.Status != actions.Refused {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd)
	c, err := r.Confirm(r.Action("etcd.disarm"), "", target)
	testactions.Must(t, err)
	c.Override(overrideCorrupt)
	if o := r.Run(t.Context(), c, nil)[0]; o.Status != actions.Done || len(etcd.Alarms) != 0 {
		t.Fatalf("outcome %+v; alarms %v", o, etcd.Alarms)
	}
	testactions.WantContains(t, r.JournalText(), `"fathom/override":"`+overrideCorrupt+`"`)
}

// The command line for a new member is meant to be copied into a shell, so the shell must take members' names
// literally.
func TestShellWord(t *testing.T) {
	for _, x := range []struct{ text, quote, want string }{
		{"--name=etcd-4", "", "--name=etcd-4"}, {"etcd-4", `"`, `"etcd-4"`}, {"a=https://10.0.0.1:2380,b=https://h%2:1", "", "a=https://10.0.0.1:2380,b=https://h%2:1"},
		{"$(reboot)", "", "'$(reboot)'"}, {"$(reboot)", `"`, "'$(reboot)'"}, {"it's; true", "", `'it'\''s; true'`}, {"https://[::1]:2380", "", "'https://[::1]:2380'"},
		{"a\nb", "", "'a\nb'"}, {"", `"`, `""`},
	} {
		if got := shellWord(x.text, x.quote); got != x.want {
			t.Errorf("%q is written %s, want %s", x.text, got, x.want)
		}
	}
}

func TestLeaseID(t *testing.T) {
	for uid, want := range map[string]int64{"0694d8a3c8b5e40f": 0x0694d8a3c8b5e40f, "ffffffffffffffff": -1, "0": 0, "xyz": 0, "": 0, "10000000000000000": 0} {
		if got, err := leaseID(actions.Target{UID: uid}); got != want || (err != nil) != (want == 0) {
			t.Errorf("lease %q is %d (%v), want %d", uid, got, err, want)
		}
	}
}

func TestMembership(t *testing.T) { synctest.Test(t, testMembership) }
func testMembership(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	r := newRig(t, testactions.Servers{Etcd: etcd})
	target := etcd.ClusterTarget()
	o := r.Act("etcd.add-learner", "etcd-4=http://10.0.0.4:2380", target)
	if o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	testactions.WantContains(t, o.Message, "etcd-4 was added as learner 4", "--name=etcd-4 ",
		"--initial-cluster=etcd-1=http://10.0.0.1:2380,etcd-2=http://10.0.0.2:2380,etcd-3=http://10.0.0.3:2380,etcd-4=http://10.0.0.4:2380 ",
		"--initial-cluster-state=existing", `ETCD_INITIAL_CLUSTER_STATE="existing"`)
	learner := actions.Target{Kind: "Member", Resource: "members", Member: 4, UID: "4", Name: "4"}
	if o := r.Act("members.promote", "", learner); o.Status != actions.Refused || !strings.Contains(o.Message, "never been started") {
		t.Errorf("promoted before it was started: %+v", o)
	}
	if o := r.Act("etcd.add-learner", "etcd-5=http://10.0.0.5:2380", target); o.Status != actions.Refused || !strings.Contains(o.Message, "one at a time") {
		t.Errorf("a second learner: %+v", o)
	}
	if o := r.Act("members.remove", "", learner); o.Status != actions.Done || len(etcd.Members) != 3 {
		t.Errorf("removing the learner: %+v", o)
	}
	for _, input := range []string{"https://10.0.0.4:2380", "etcd-4=10.0.0.4:2380", "etcd-4=https://10.0.0.4", "etcd-4=https://10.0.0.4:2380/x", "a b=https://10.0.0.4:2380", "etcd-4=https://"} {
		if _, err := r.Confirm(r.Action("etcd.add-learner"), input, target); err == nil {
			t.Errorf("%q was accepted", input)
		}
	}
	for input, want := range map[string]string{"etcd-4=http://10.0.0.2:2380": "already uses this peer URL", "etcd-2=http://10.0.0.4:2380": "another name"} {
		if o := r.Act("etcd.add-learner", input, target); o.Status != actions.Refused || !strings.Contains(o.Message, want) {
			t.Errorf("%s: %+v", input, o)
		}
	}
}

func TestPromote(t *testing.T) { synctest.Test(t, testPromote) }
func testPromote(t *testing.T) {
	etcd := testactions.NewEtcd(t, 4)
	etcd.Members[3].Learner = true
	r := newRig(t, testactions.Servers{Etcd: etcd})
	if o := r.Act("members.promote", "", etcd.Target(2)); o.Status != actions.Refused || !strings.Contains(o.Message, "not a learner") {
		t.Errorf("a voter: %+v", o)
	}
	// etcd would allow it at 0.99 of the leader's index.
	etcd.Change(func() {
		for _, m := range etcd.Members {
			m.Commit, m.Applied = 10_000_000, 10_000_000
		}
		etcd.Members[3].Applied = 9_900_000
	})
	if o := r.Act("members.promote", "", etcd.Target(4)); o.Status != actions.Refused || !strings.Contains(o.Message, "100,000 entries behind") {
		t.Errorf("a learner that lags: %+v", o)
	}
	etcd.Change(func() { etcd.Members[3].Applied = 9_999_990 })
	testactions.WantContains(t, r.Previewed("members.promote", "", etcd.Target(4)), "10 entries behind", "quorum will be 3 of 4 voters", "same failure tolerance as 3")
	if o := r.Act("members.promote", "", etcd.Target(4)); o.Status != actions.Done {
		t.Errorf("outcome %+v", o)
	}
	wantSent(t, etcd, "etcd-1 /etcdserverpb.Cluster/MemberPromote")
}

func TestRemove(t *testing.T) { synctest.Test(t, testRemove) }
func testRemove(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	r := newRig(t, testactions.Servers{Etcd: etcd})
	testactions.WantContains(t, r.Previewed("members.remove", "", etcd.Target(1)), "leaving 2 voters (quorum 2", "This member is the leader", "no failure can be tolerated")
	etcd.Members[2].Server.Stop()
	preview, err := r.Preview(t.Context(), r.Action("members.remove"), etcd.Target(2), "")
	lines := testactions.Lines(preview)
	var refusal *actions.Refusal
	if !errors.As(err, &refusal) || refusal.Override == "" || len(lines) == 0 {
		t.Fatalf("removing one of two healthy members: %v, %v", lines, err)
	}
	testactions.WantContains(t, refusal.Reason, "only 1 healthy")
	if o := r.Act("members.remove", "", etcd.Target(2)); o.Status != actions.Refused {
		t.Fatalf("outcome %+v", o)
	}
	wantSent(t, etcd)
	if o := r.Act("members.remove", "", etcd.Target(3)); o.Status != actions.Done { // the one that is down
		t.Fatalf("outcome %+v", o)
	}
	c, err := r.Confirm(r.Action("members.remove"), "", etcd.Target(1))
	testactions.Must(t, err)
	c.Override("lose the quorum")
	if o := r.Run(t.Context(), c, nil)[0]; o.Status != actions.Done {
		t.Fatalf("outcome %+v", o)
	}
	// The request is never sent to the member that is removed.
	wantSent(t, etcd, "etcd-1 /etcdserverpb.Cluster/MemberRemove", "etcd-2 /etcdserverpb.Cluster/MemberRemove")
	etcd.Change(func() { etcd.Leader = 2 })
	if o := r.Act("members.remove", "", etcd.Target(1)); o.Status != actions.Refused || !strings.Contains(o.Message, "only voting member") {
		t.Errorf("the last: %+v", o)
	}
}

func TestUpdatePeers(t *testing.T) { synctest.Test(t, testUpdatePeers) }
func testUpdatePeers(t *testing.T) {
	etcd := testactions.NewEtcd(t, 4)
	r := newRig(t, testactions.Servers{Etcd: etcd})
	const to = "http://10.0.1.2:2380"
	testactions.WantContains(t, r.Previewed("members.update-peers", to, etcd.Target(2)), "will be "+to, "currently http://10.0.0.2:2380")
	if o := r.Act("members.update-peers", to, etcd.Target(2)); o.Status != actions.Done || etcd.Members[1].Peers[0] != to {
		t.Fatalf("outcome %+v", o)
	}
	etcd.Change(func() { etcd.Members[3].Learner = true })
	if o := r.Act("members.update-peers", "http://10.0.1.4:2380", etcd.Target(4)); o.Status != actions.Refused || !strings.Contains(o.Message, "#21694") {
		t.Errorf("a learner at 3.6.8: %+v", o)
	}
	etcd.Change(func() {
		for i, v := range []string{"3.6.12", "3.5.31", "3.7.0", "3.6.13-rc.0"} {
			etcd.Members[i].Version = v
		}
	})
	etcd.Members[3].Server.Stop() // the learner itself: a wrong URL may be why
	if o := r.Act("members.update-peers", "http://10.0.1.4:2380", etcd.Target(4)); o.Status != actions.Done {
		t.Errorf("a learner where that is mended: %+v", o)
	}
	etcd.Members[2].Server.Stop()
	if o := r.Act("members.update-peers", "http://10.0.1.5:2380", etcd.Target(4)); o.Status != actions.Refused || !strings.Contains(o.Message, "cannot check the etcd version") {
		t.Errorf("a learner beside a member of an unknown version: %+v", o)
	}
}

// If the connection breaks after the request was executed, fathom checks the outcome, and sends nothing twice.
func TestCutConnections(t *testing.T) {
	for _, tc := range []struct {
		method, id, input string
		prepare           func(*testactions.Etcd) actions.Target
		want              string
	}{
		{"Compact", "etcd.compact", "4000", (*testactions.Etcd).ClusterTarget, "compacted at revision 4000"},
		{"MemberAdd", "etcd.add-learner", "etcd-9=http://10.0.0.9:2380", (*testactions.Etcd).ClusterTarget, "--initial-cluster-state=existing"},
		{"MemberRemove", "members.remove", "", func(f *testactions.Etcd) actions.Target { return f.Target(3) }, "no longer a member"},
		{"MemberPromote", "members.promote", "", func(f *testactions.Etcd) actions.Target { f.Members[3].Learner = true; return f.Target(4) }, "is a voting member"},
		{"MemberUpdate", "members.update-peers", "http://10.0.1.3:2380", func(f *testactions.Etcd) actions.Target { return f.Target(3) }, "10.0.1.3"},
		{"MoveLeader", "members.move-leader", "", func(f *testactions.Etcd) actions.Target { return f.Target(3) }, "is the leader"},
		{"Defragment", "members.defragment", "", func(f *testactions.Etcd) actions.Target { return f.Target(3) }, "shrank from 200 MiB to 50 MiB"},
		{"Alarm", "etcd.disarm", "", func(f *testactions.Etcd) actions.Target {
			f.Alarms = []*pb.AlarmMember{{MemberID: 0x99, Alarm: pb.AlarmType_NOSPACE}}
			return f.ClusterTarget()
		}, ": done; "},
	} {
		testclock.Run(t, tc.method, func(t *testing.T) {
			etcd := testactions.NewEtcd(t, 4)
			etcd.Cut = tc.method
			target := tc.prepare(etcd)
			r := newRig(t, testactions.Servers{Etcd: etcd})
			o := r.Act(tc.id, tc.input, target)
			said := o.Message
			for _, s := range o.Steps {
				said += "; " + s.Message
			}
			if o.Status != actions.Done || !strings.Contains(said, tc.want) || !strings.Contains(said, "fathom did not retry") {
				t.Errorf("outcome %+v", o)
			}
			if m := etcd.Mutations(); len(m) != 1 {
				t.Errorf("sent %v", m)
			}
		})
	}
}

// When etcd temporarily refuses membership changes, it uses a code that usually means a lost connection. It still
// counts as an answer.
func TestUnhealthyIsAnAnswer(t *testing.T) {
	v := actions.Judge(fmt.Errorf("add: %w", reconfiguration(rpctypes.ErrGRPCUnhealthy)))
	if v.Ambiguous || v.Status != actions.Failed || !strings.Contains(v.Message, "5 seconds") {
		t.Errorf("%+v", v)
	}
	if v := actions.Judge(fmt.Errorf("add: %w", reconfiguration(rpctypes.ErrGRPCTimeout))); !v.Ambiguous {
		t.Errorf("a time-out inside etcd: %+v", v)
	}
}

// A server that redirects has not executed the request. One whose answer is too long may have.
func TestRejectedAnswers(t *testing.T) {
	sent := func(a cluster.AnswerError) actions.Verdict {
		return actions.Judge(&url.Error{Op: "Delete", URL: "https://k/api", Err: &a})
	}
	if v := sent(cluster.AnswerError{Why: "k redirects", Redirect: true}); v.Ambiguous || v.Status != actions.Failed || v.Message != "k redirects" {
		t.Errorf("a redirect: %+v", v)
	}
	if v := sent(cluster.AnswerError{Why: "too long"}); !v.Ambiguous {
		t.Errorf("an endless answer: %+v", v)
	}
}

// Requests that etcd cannot decide without a quorum are not sent.
func TestWithoutQuorum(t *testing.T) { synctest.Test(t, testWithoutQuorum) }
func testWithoutQuorum(t *testing.T) {
	for _, a := range slices.DeleteFunc(All(), func(a actions.Action) bool { return !a.Applies("etcd") }) {
		etcd := testactions.NewEtcd(t, 3)
		etcd.Nospace(1)
		for _, m := range etcd.Members[1:] {
			m.Server.Stop()
		}
		etcd.Leader = 0
		r := newRig(t, testactions.Servers{Etcd: etcd})
		o := r.RunAll(a, testactions.InputOf(a), etcd.ClusterTarget())[0]
		if o.Status != actions.Refused && o.Status != actions.Failed {
			t.Errorf("%s: %+v", a.ID, o)
		}
		wantSent(t, etcd)
	}
}

func TestStepsNeedAJournal(t *testing.T) { synctest.Test(t, testStepsNeedAJournal) }
func testStepsNeedAJournal(t *testing.T) {
	etcd := testactions.NewEtcd(t, 3)
	r := newRig(t, testactions.Servers{Etcd: etcd})
	n := 0
	etcd.OnDefragment = func(context.Context) error { // the disk is full from here on
		n++
		return errors.Join(os.Remove(r.Journal.Path()), os.Mkdir(r.Journal.Path(), 0o700))
	}
	o := r.Act("etcd.defragment-all", "", etcd.ClusterTarget())
	if n != 1 || o.Status != actions.Stopped || !strings.Contains(o.Message, "NOT in the journal") {
		t.Errorf("%d defragmentations, outcome %+v", n, o)
	}
}

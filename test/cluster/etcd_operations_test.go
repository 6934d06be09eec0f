package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/internal/run"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
)

// TestEtcdOperations performs every operation on members of real clusters, and checks its effect with another
// client.
func TestEtcdOperations(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprintf("%d members", n), func(t *testing.T) {
			testOperations(t, n)
		})
	}
}

// etcdRig is a real etcd cluster with a runner, and a client that is independent of fathom.
type etcdRig struct {
	*testactions.Rig
	t   *testing.T
	c   *testcluster.Cluster
	cli *clientv3.Client
}

func startEtcd(t *testing.T, args ...string) *etcdRig {
	t.Helper()
	c := ownEtcd(t, args...)
	return &etcdRig{testsandbox.NewRunner(t, etcdOptions(t, c)), t, c, c.Etcd(t)}
}

// do performs an action that has to succeed. etcd refuses membership changes for five seconds after a member has
// connected.
func (e *etcdRig) do(id, input string, target actions.Target) actions.Outcome {
	e.t.Helper()
	var o actions.Outcome
	waitUntil(e.t, id, func(context.Context) bool {
		o = e.Act(id, input, target)
		e.t.Logf("%s: %s: %s", id, o.Status, o.Message)
		return o.Status != actions.Failed || !strings.Contains(o.Message, "unhealthy cluster") && !strings.Contains(o.Message, "in sync with leader")
	})
	if o.Status != actions.Done {
		e.t.Fatalf("%s: outcome %+v", id, o)
	}
	return o
}

func (e *etcdRig) members() []*pb.Member {
	e.t.Helper()
	list, err := e.cli.MemberList(e.t.Context())
	must(e.t, err)
	return list.Members
}

func (e *etcdRig) status(m *pb.Member) *clientv3.StatusResponse {
	e.t.Helper()
	st, err := e.cli.Status(e.t.Context(), m.ClientURLs[0])
	must(e.t, err)
	return st
}

func (e *etcdRig) leader() uint64 { return e.status(e.members()[0]).Leader }

func (e *etcdRig) whole() actions.Target {
	e.t.Helper()
	got, err := e.cli.Get(e.t.Context(), "x")
	must(e.t, err)
	return actions.Target{Kind: "Etcd", Resource: "etcd", Name: "etcd", UID: fmt.Sprintf("%x", got.Header.ClusterId),
		Detail: map[string]string{"revision": fmt.Sprint(got.Header.Revision)}}
}

func (e *etcdRig) targetOf(m *pb.Member) actions.Target {
	t := actions.Target{Kind: "Member", Resource: "members", Name: m.Name, Member: m.ID, UID: fmt.Sprintf("%x", m.ID)}
	if len(m.ClientURLs) > 0 {
		t.Detail = map[string]string{"dbSize": fmt.Sprint(e.status(m).DbSize)}
	}
	return t
}

func (e *etcdRig) follower() *pb.Member {
	lead := e.leader()
	ms := e.members()
	return ms[slices.IndexFunc(ms, func(m *pb.Member) bool { return m.ID != lead && !m.IsLearner })]
}

// fill writes n values of a given size under a prefix, and repeats that rounds times.
func (e *etcdRig) fill(prefix string, n, rounds, size int) error {
	value := strings.Repeat("v", size)
	for range rounds {
		for at := 0; at < n; {
			var ops []clientv3.Op
			for ; at < n && len(ops) < 64 && len(ops)*size < 1<<20; at++ {
				ops = append(ops, clientv3.OpPut(fmt.Sprintf("%s%05d", prefix, at), value))
			}
			if _, err := e.cli.Txn(e.t.Context()).Then(ops...).Commit(); err != nil {
				return err
			}
		}
	}
	return nil
}

func testOperations(t *testing.T, n int) {
	e := startEtcd(t, "--members", fmt.Sprint(n))
	must(t, e.fill("/fill/", 200, 20, 4096))

	to := e.follower()
	e.do("members.move-leader", "", e.targetOf(to))
	if got := e.leader(); got != to.ID {
		t.Errorf("another client says that %x leads, not %x", got, to.ID)
	}

	target := e.whole()
	rev := target.Detail["revision"] // all history but the newest, so that there is something to free
	t.Log(e.Previewed("etcd.compact", rev, target))
	e.do("etcd.compact", rev, target)
	at, err := strconv.ParseInt(rev, 10, 64)
	must(t, err)
	if _, err := e.cli.Get(t.Context(), "/fill/00000", clientv3.WithRev(at-1)); !errors.Is(err, rpctypes.ErrCompacted) {
		t.Errorf("the history before revision %d: %v", at, err)
	}
	if _, err := e.cli.Get(t.Context(), "/fill/00000", clientv3.WithRev(at)); err != nil {
		t.Errorf("the history from revision %d on: %v", at, err)
	}

	small := e.follower()
	before := e.status(small).DbSize
	e.do("members.defragment", "", e.targetOf(small))
	if after := e.status(small).DbSize; after >= before {
		t.Errorf("another client says that the database of %s went from %d to %d bytes", small.Name, before, after)
	}

	t.Log(e.Previewed("etcd.defragment-all", "", target))
	led := e.leader()
	o := e.do("etcd.defragment-all", "", target)
	if len(o.Steps) != n+1 || e.leader() == led {
		t.Errorf("%d steps; %x led before, and leads now: %v", len(o.Steps), led, e.leader() == led)
	}
	for _, m := range e.members() {
		if st := e.status(m); float64(st.DbSizeInUse) < 0.8*float64(st.DbSize) {
			t.Errorf("%s has %d bytes, of which %d are in use", m.Name, st.DbSize, st.DbSizeInUse)
		}
	}

	// A removed member has left an alarm behind.
	ghost := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 0x99, Alarm: pb.AlarmType_NOSPACE}
	_, err = pb.NewMaintenanceClient(e.cli.ActiveConnection()).Alarm(t.Context(), ghost)
	must(t, err)
	wantContains(t, e.Previewed("etcd.disarm", "", target), "removed member 99")
	e.do("etcd.disarm", "", target)
	if alarms, err := e.cli.AlarmList(t.Context()); err != nil || len(alarms.Alarms) != 0 {
		t.Errorf("alarms %v, %v", alarms, err)
	}

	testNewMember(t, e, n)
	if rep := e.Journalled(); len(rep.Open) != 0 {
		t.Errorf("journal %+v", rep)
	}
}

// testNewMember adds a learner, starts it with the printed command line, promotes it, changes its peer URL and removes
// it.
func testNewMember(t *testing.T, e *etcdRig, n int) {
	peer := fmt.Sprintf("https://127.0.0.1:%d", testcluster.FreePort(t))
	elsewhere := fmt.Sprintf("https://127.0.0.1:%d", testcluster.FreePort(t))
	name := fmt.Sprintf("etcd-%d", n+1)
	find := func() *pb.Member {
		ms := e.members()
		i := slices.IndexFunc(ms, func(m *pb.Member) bool {
			return slices.Contains(m.PeerURLs, peer) || slices.Contains(m.PeerURLs, elsewhere)
		})
		if i < 0 {
			return nil
		}
		return ms[i]
	}
	o := e.do("etcd.add-learner", name+"="+peer, e.whole())
	m := find()
	if m == nil || !m.IsLearner {
		t.Fatalf("another client sees the members %v", e.members())
	}
	if o := e.Act("members.promote", "", e.targetOf(m)); o.Status != actions.Refused {
		t.Errorf("promoted before it was started: %+v", o)
	}
	_, command, _ := strings.Cut(o.Message, "etcd --name")
	stop := e.c.JoinMember(t, "etcd --name"+command, "--listen-peer-urls="+peer+","+elsewhere)
	waitUntil(t, "the learner to be started and to follow", func(ctx context.Context) bool {
		if m = find(); m.Name != name || len(m.ClientURLs) == 0 {
			return false
		}
		st, err := e.cli.Status(ctx, m.ClientURLs[0])
		return err == nil && st.IsLearner && st.Leader != 0 && st.RaftAppliedIndex > 0
	})
	e.do("members.update-peers", elsewhere, e.targetOf(m))
	if m = find(); !m.IsLearner {
		t.Error("new peer URLs have promoted the learner, as in etcd#21694")
	}
	e.do("members.update-peers", peer, e.targetOf(m))
	e.do("members.promote", "", e.targetOf(m))
	if m = find(); m.IsLearner {
		t.Error("according to another client, it is still a learner")
	}
	e.do("members.update-peers", elsewhere, e.targetOf(m))
	if m = find(); !slices.Equal(m.PeerURLs, []string{elsewhere}) {
		t.Errorf("another client sees the peer URLs %v", m.PeerURLs)
	}
	waitUntil(t, "the member to follow at its new peer URL", func(ctx context.Context) bool {
		_, err := e.cli.Put(ctx, "/moved", "here")
		must(t, err)
		st, err := e.cli.Status(ctx, m.ClientURLs[0])
		return err == nil && st.Leader == e.leader()
	})
	t.Log(e.Previewed("members.remove", "", e.targetOf(m)))
	e.do("members.remove", "", e.targetOf(m))
	if find() != nil || len(e.members()) != n {
		t.Errorf("another client sees the members %v", e.members())
	}
	stop()
}

func TestEtcdNospace(t *testing.T) {
	e := startEtcd(t, "--members", "3", "--quota-bytes", fmt.Sprint(16<<20))
	if err := e.fill("/fill/", 64, 1000, 16384); !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatalf("filling it up: %v", err)
	}
	target := e.whole()
	if o := e.Act("etcd.disarm", "", target); o.Status != actions.Refused || !strings.Contains(o.Message, "is still too large") {
		t.Errorf("disarmed although the database is full: %+v", o)
	}
	t.Log(e.Previewed("etcd.recover-nospace", "", target))
	o := e.do("etcd.recover-nospace", "", target)
	for _, s := range o.Steps {
		t.Log(s.Message)
	}
	if alarms, err := e.cli.AlarmList(t.Context()); err != nil || len(alarms.Alarms) != 0 {
		t.Errorf("alarms %v, %v", alarms, err)
	}
	if _, err := e.cli.Put(t.Context(), "/after", "1"); err != nil {
		t.Errorf("a write afterwards: %v", err)
	}
	if got, err := e.cli.Get(t.Context(), etcdactions.WriteCheckPrefix, clientv3.WithPrefix()); err != nil || got.Count != 0 {
		t.Errorf("the key of the write check was not deleted: %v, %v", got, err)
	}
	for _, m := range e.members() {
		if st := e.status(m); st.DbSize > 8<<20 {
			t.Errorf("%s still has %d bytes", m.Name, st.DbSize)
		}
	}
}

// TestEtcdLostAnswers resets the stream of each request after etcd has answered. fathom then checks the outcome, and sends
// nothing twice.
func TestEtcdLostAnswers(t *testing.T) {
	e := startEtcd(t, "--members", "3")
	must(t, e.fill("/fill/", 100, 20, 4096))
	rec := testcluster.NewRecorder(t, e.c)
	through := testsandbox.NewRunner(t, testsandbox.Options(t, "", rec.EtcdEnv()...))
	through.VerifyFor = patience // it ends with the first clear finding
	mutates := func(r testcluster.Request) bool {
		return slices.Contains([]string{"MoveLeader", "Defragment", "Compact", "MemberAdd", "MemberRemove", "Alarm"}, filepath.Base(r.Path))
	}
	rec.Cut(mutates)
	lose := func(id, input string, target actions.Target) {
		t.Helper()
		mark := rec.Count()
		o := through.Act(id, input, target)
		said := o.Message
		for _, s := range o.Steps {
			said += "; " + s.Message
		}
		t.Log(said)
		sent := slices.DeleteFunc(rec.Since(mark), func(r testcluster.Request) bool { return !mutates(r) })
		if o.Status != actions.Done || !strings.Contains(said, "fathom did not retry") || len(sent) != 1 {
			t.Errorf("%s: outcome %+v; sent %v", id, o, sent)
		}
	}
	to := e.follower()
	lose("members.move-leader", "", e.targetOf(to))
	if e.leader() != to.ID {
		t.Error("the leader has not changed")
	}
	lose("etcd.compact", "35", e.whole())
	lose("members.defragment", "", e.targetOf(e.follower()))
	_, err := pb.NewMaintenanceClient(e.cli.ActiveConnection()).Alarm(t.Context(), &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 0x99, Alarm: pb.AlarmType_NOSPACE})
	must(t, err)
	lose("etcd.disarm", "", e.whole())
	peer := fmt.Sprintf("https://127.0.0.1:%d", testcluster.FreePort(t))
	// Wait until etcd accepts membership changes, five seconds after the last connection between members.
	e.do("etcd.add-learner", "etcd-9=https://127.0.0.1:9", e.whole())
	first := e.members()
	e.do("members.remove", "", e.targetOf(first[slices.IndexFunc(first, func(m *pb.Member) bool { return m.IsLearner })]))
	lose("etcd.add-learner", "etcd-4="+peer, e.whole())
	ms := e.members()
	i := slices.IndexFunc(ms, func(m *pb.Member) bool { return m.IsLearner })
	if i < 0 {
		t.Fatalf("no learner among %v", ms)
	}
	lose("members.remove", "", e.targetOf(ms[i]))
	if len(e.members()) != 3 {
		t.Errorf("members %v", e.members())
	}
}

// TestEtcdDefragmentationKilled kills a member while it is rewriting its database. The outcome is reported as unknown, and
// the member restarts with its old data.
func TestEtcdDefragmentationKilled(t *testing.T) {
	e := startEtcd(t, "--members", "3")
	must(t, e.fill("/big/", 192, 1, 1<<20))
	m := e.follower()
	number := strings.TrimPrefix(m.Name, "etcd-")
	root := e.c.HostRoot()
	if number != "1" {
		root = filepath.Join(e.c.Dir, "members", m.Name)
	}
	snap := filepath.Join(root, "var/lib/etcd/member/snap")
	out := make(chan actions.Outcome, 1)
	target, pid := e.targetOf(m), e.c.PID(t, m.Name)
	go func() { out <- e.Act("members.defragment", "", target) }()
	freezeOnceFileExists(t, pid, filepath.Join(snap, "db.tmp.*"))
	e.c.Run(t, "kill", m.Name)
	o := <-out
	t.Log(o.Message)
	if o.Status != actions.Unknown || !strings.Contains(o.Message, "fathom did not retry") {
		t.Errorf("outcome %+v", o)
	}
	e.c.Run(t, "restart", m.Name)
	waitUntil(t, "the member back, with its data", func(ctx context.Context) bool {
		st, err := e.cli.Status(ctx, m.ClientURLs[0])
		return err == nil && st.Leader != 0 && st.DbSizeInUse > 100<<20
	})
	if left, _ := filepath.Glob(filepath.Join(snap, "db.tmp.*")); len(left) > 0 {
		t.Logf("etcd has left %v behind", left)
		for _, f := range left {
			_ = os.Remove(f)
		}
	}
	waitUntil(t, "fathom's own connection to the member again", func(ctx context.Context) bool {
		_, err := e.Preview(ctx, e.Action("members.defragment"), e.targetOf(m), "")
		return err == nil
	})
	e.do("members.defragment", "", e.targetOf(m))
}

// freezeOnceFileExists polls faster than await, because a fast disk finishes a defragmentation within a second.
func freezeOnceFileExists(t *testing.T, pid int, pattern string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	for run.Sleep(ctx, time.Millisecond, nil) {
		found, err := filepath.Glob(pattern)
		must(t, err)

		if len(found) > 0 {
			must(t, syscall.Kill(pid, syscall.SIGSTOP))
			return
		}
	}

	t.Fatalf("never seen: %s", pattern)
}

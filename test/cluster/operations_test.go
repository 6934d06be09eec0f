package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/testcluster"
)

// Every operation on etcd is done by its key, on a cluster of etcd alone, and another client reads its effect back.
func TestOperations3Members(t *testing.T) { doEveryOperation(t, 3) }

// hand is somebody at the members' view of an etcd cluster, and a client that is not fathom's.
type hand struct {
	t    *testing.T
	c    *testcluster.Cluster
	term *testcluster.Terminal
	cli  *clientv3.Client
	env  []string
}

func openMembers(t *testing.T, w, h int, args ...string) *hand {
	t.Helper()
	c := ownEtcd(t, args...)
	env := testcluster.Without(c.Env(t), "KUBECONFIG=")
	term := testcluster.NewTerminal(t, w, h, env)
	x := &hand{t: t, c: c, term: term, cli: c.Etcd(t), env: env}
	term.Line(testcluster.Binary(t, "fathom") + " -c members; echo exit=$?")
	term.WaitFor("members", "etcd-1", "leader", "follower")
	return x
}

// to moves the cursor to a member, by its name as a filter.
func (x *hand) to(name string) {
	x.t.Helper()
	x.term.Type("/")
	x.term.WaitUntil("the filter line", func(s string) bool { return strings.HasPrefix(testcluster.LastLine(s), "/") })
	x.term.Keys("C-u")
	x.term.Type(name)
	x.term.Keys("Enter")
	x.term.WaitUntil("only "+name, func(s string) bool { return strings.Contains(s, "/"+name) && strings.Contains(s, "1 of ") })
}

// input gives a value to the dialog and goes on until it asks for it no more.
func (x *hand) input(prompt, value string) {
	x.t.Helper()
	x.term.WaitFor(prompt, "Enter: continue") // it says so once it takes keys
	if value != "" {
		x.term.Keys("C-u")
		x.term.Type(value)
	}
	x.term.Keys("Enter")
	x.term.WaitGone(prompt)
}

// again opens a dialog and answers it until what it leads to has been seen: etcd refuses changes of the membership for five seconds after
// a member has connected, and a learner is promoted when it has caught up. It returns the screen with the outcome.
func (x *hand) again(what string, open func(), phrase string, seen func() bool) (outcome string) {
	x.t.Helper()
	eventually(x.t, what, func() error {
		open()
		asks := func(s string) bool { return strings.Contains(s, "Type "+phrase+" to continue") }
		if s := x.term.WaitUntil("a question or a refusal", func(s string) bool { return asks(s) || strings.Contains(s, "Esc closes") }); asks(s) {
			x.term.Answer(phrase)
		}
		if outcome = x.term.Screen(); strings.Contains(outcome, "Esc closes") {
			dismiss(x.term)
		}
		if !seen() {
			return errors.New("not done; the screen:\n" + outcome)
		}
		return nil
	})
	return outcome
}

func (x *hand) members() []*pb.Member {
	x.t.Helper()
	list, err := x.cli.MemberList(x.t.Context())
	if err != nil {
		x.t.Fatal(err)
	}
	return list.Members
}

func (x *hand) find(match func(*pb.Member) bool) *pb.Member {
	x.t.Helper()
	ms := x.members()
	if i := slices.IndexFunc(ms, match); i >= 0 {
		return ms[i]
	}
	return nil
}

func (x *hand) status(m *pb.Member) *clientv3.StatusResponse {
	x.t.Helper()
	st, err := x.cli.Status(x.t.Context(), m.ClientURLs[0])
	if err != nil {
		x.t.Fatal(err)
	}
	return st
}

func (x *hand) alarm(member uint64) {
	x.t.Helper()
	_, err := pb.NewMaintenanceClient(x.cli.ActiveConnection()).Alarm(x.t.Context(), &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: member, Alarm: pb.AlarmType_NOSPACE})
	if err != nil {
		x.t.Fatal(err)
	}
}

func (x *hand) noAlarms() error {
	alarms, err := x.cli.AlarmList(x.t.Context())
	if err == nil && len(alarms.Alarms) > 0 {
		err = fmt.Errorf("alarms %v", alarms.Alarms)
	}
	return err
}

// fill leaves history and free space behind.
func (x *hand) fill(rounds int) error {
	value := strings.Repeat("v", 8192)
	for range rounds {
		var ops []clientv3.Op
		for i := range 64 {
			ops = append(ops, clientv3.OpPut(fmt.Sprintf("/fill/%03d", i), value))
		}
		if _, err := x.cli.Txn(x.t.Context()).Then(ops...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

func doEveryOperation(t *testing.T, n int) {
	x := openMembers(t, 120, 40, "--members", fmt.Sprint(n))
	term := x.term
	if err := x.fill(40); err != nil {
		t.Fatal(err)
	}

	// m: the leadership goes to a follower.
	lead := x.c.Run(t, "leader")
	to := "etcd-1"
	if lead == to {
		to = "etcd-2"
	}
	x.to(to)
	term.Type("m")
	term.WaitFor("Move leader", to, testcluster.AsksYes)
	term.Answer("y")
	eventually(t, "the leadership to move", func() error {
		if got := x.c.Run(t, "leader"); got != to {
			return errors.New(got + " leads")
		}
		return nil
	})
	term.Keys("Escape")
	term.WaitGone("/" + to)

	// c: compaction, by the revision that is suggested.
	term.Type("c")
	x.input("Compact up to revision", "35")
	x.term.Answer("etcd")
	eventually(t, "the history to be compacted", func() error {
		if _, err := x.cli.Get(t.Context(), "/fill/000", clientv3.WithRev(30)); !errors.Is(err, rpctypes.ErrCompacted) {
			return fmt.Errorf("reading revision 30: %v", err)
		}
		return nil
	})
	term.WaitFor("compacted at revision 35")

	// f: one member.
	follower := x.find(func(m *pb.Member) bool { return m.Name != to })
	before := x.status(follower).DbSize
	x.to(follower.Name)
	term.Type("f")
	term.WaitFor("Defragment member", follower.Name, testcluster.AsksYes)
	term.Answer("y")
	eventually(t, follower.Name+" to be smaller", func() error {
		if after := x.status(follower).DbSize; after >= before {
			return fmt.Errorf("from %d to %d bytes", before, after)
		}
		return nil
	})
	term.Keys("Escape")
	term.WaitGone("/" + follower.Name)

	// F: all of them; the steps stay on the screen.
	term.Type("F")
	term.WaitFor("Defragment all members", "one at a time", testcluster.AsksYes)
	term.Answer("y")
	dismiss(x.term, fmt.Sprintf(": %d steps completed", n+1), "is now the leader, replacing")
	if got := x.c.Run(t, "leader"); got == to {
		t.Errorf("%s still leads, though it was defragmented", got)
	}
	for _, m := range x.members() {
		if st := x.status(m); float64(st.DbSizeInUse) < 0.7*float64(st.DbSize) {
			t.Errorf("%s has %d bytes, %d in use", m.Name, st.DbSize, st.DbSizeInUse)
		}
	}

	// D: an alarm of a member that is no longer there.
	x.alarm(0x99)
	term.WaitFor("NOSPACE")
	term.Type("D")
	term.WaitFor("Disarm alarms", "on removed member 99", testcluster.AsksYes)
	term.Answer("y")
	dismiss(x.term, "is disarmed")
	if err := x.noAlarms(); err != nil {
		t.Error(err)
	}

	// a: one more member, started with the command line on the screen; p: promoted; e: moved; ctrl+d: removed.
	peer, elsewhere := fmt.Sprintf("https://127.0.0.1:%d", testcluster.FreePort(t)), fmt.Sprintf("https://127.0.0.1:%d", testcluster.FreePort(t))
	name := fmt.Sprintf("etcd-%d", n+1)
	isNew := func(m *pb.Member) bool {
		return slices.Contains(m.PeerURLs, peer) || slices.Contains(m.PeerURLs, elsewhere)
	}
	s := x.again("the member to be added", func() {
		term.Type("a")
		x.input("name and peer URLs", name+"="+peer)
		term.WaitFor("The start command")
	}, "y", func() bool { return x.find(isNew) != nil })
	if !strings.Contains(s, "--initial-cluster-state=existing") || !strings.Contains(s, "c copies") {
		t.Errorf("no command line to copy:\n%s", s)
	}
	stop := x.c.JoinMember(t, commandOnScreen(t, s), "--listen-peer-urls="+peer+","+elsewhere)
	term.WaitFor(name, "learner")
	x.to(name)
	x.again("the learner to be promoted", func() { term.Type("p") }, "y", func() bool { m := x.find(isNew); return m != nil && !m.IsLearner })
	x.again("the peer URLs to be changed", func() {
		term.Type("e")
		x.input("Peer URLs (comma-separated)", elsewhere)
		term.WaitFor("Change peer URLs")
	}, "y", func() bool { return slices.Equal(x.find(isNew).PeerURLs, []string{elsewhere}) })
	x.again("the member to be removed", func() {
		term.Keys("C-d")
		term.WaitFor("Remove member")
	}, name, func() bool { return x.find(isNew) == nil })
	stop()
	if got := len(x.members()); got != n {
		t.Errorf("%d members", got)
	}
	out, errs, code := testcluster.Fathom(t, x.env, "journal", "verify")
	if code != 0 || !strings.Contains(out, "records") {
		t.Errorf("journal verify: exit %d, %s%s", code, out, errs)
	}
}

// commandOnScreen puts the command line together again that the dialog shows in rows.
func commandOnScreen(t *testing.T, s string) string {
	t.Helper()
	var rows []string
	in := false
	for _, l := range strings.Split(s, "\n") {
		l = strings.Trim(l, " │") // of the dialog and of the pane beneath
		if strings.HasPrefix(l, "etcd --name=") {
			in = true
		}
		if in && strings.HasPrefix(l, "#") {
			break
		}
		if in {
			rows = append(rows, l)
		}
	}
	if len(rows) == 0 {
		t.Fatalf("no command line on the screen:\n%s", s)
	}
	out := rows[0]
	for _, r := range rows[1:] {
		if strings.HasPrefix(r, "--") {
			out = strings.TrimSuffix(strings.TrimSpace(out), "\\") + " "
		}
		out += r
	}
	return out
}

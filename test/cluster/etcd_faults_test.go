package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// testEtcdFaults breaks a real etcd cluster with three members in various ways. It checks what the members
// view and the findings show, whether fathom recovers by itself, and that keys work meanwhile. All faults use the
// same etcd, which is repaired after each.
func testEtcdFaults(t *testing.T) {
	hasLimits(t)
	f := &faults{T: t, c: ownLong(t, "--etcd-only")}
	f.cli = f.c.Etcd(t)
	for i := range 20 {
		if _, err := f.cli.Put(t.Context(), fmt.Sprintf("/config/key%d", i), "value"); err != nil {
			t.Fatal(err)
		}
	}
	f.open()
	f.whole()
	for _, x := range []struct {
		name string
		test func(*faults)
	}{
		{"nothing", func(*faults) {}},
		{"SIGKILL of a follower", killFollower},
		{"SIGKILL of the leader", killLeader},
		{"SIGSTOP of a follower", stopFollower},
		{"SIGSTOP of the leader", stopLeader},
		{"peer partition of the leader", partitionLeader},
		{"client black hole of a follower", blackHole},
		{"client black hole of all", blackHoleOfAll},
		{"quorum loss", quorumLoss},
		{"alarm NOSPACE", func(f *faults) { alarm(f, pb.AlarmType_NOSPACE) }},
		{"alarm CORRUPT", func(f *faults) { alarm(f, pb.AlarmType_CORRUPT) }},
		{"a learner that was never started", unstartedLearner},
		{"a learner that falls behind", laggingLearner},
		{"an expired certificate", expiredCertificate},
		{"restore to an older revision", olderRevision},
		{"auth with a limited user", limitedUser},
	} {
		t.Run(x.name, func(t *testing.T) {
			g := *f
			g.T = t
			x.test(&g)
			if x.name == "nothing" {
				g.keys(x.name)
			}
			g.whole()
		})
	}
	// The problems found by the other panes are over, and the live checks have never found any.
	f.command("consistency")
	f.wait("no promise was broken", func(s *pty.Screen) bool {
		return s.Contains("Live checks") && !s.Contains("violated") && s.Contains("no event is dropped")
	})
	f.end()
}

// faults is fathom in a terminal, with an etcd that is broken and repaired.
type faults struct {
	*testing.T
	c   *testcluster.Cluster
	cli *clientv3.Client
	x   *pty.Terminal
}

// open opens the members next to the findings, in a terminal that is wide enough for both.
func (f *faults) open() {
	f.Helper()
	x, err := pty.Start(testcluster.Binary(f, "fathom"), []string{"-c", "members", "-c", "findings"},
		pty.Options{Cols: 240, Rows: 60, Env: f.c.Env(f), Sync: true})
	if err != nil {
		f.Fatal(err)
	}
	f.x = x
	f.Cleanup(func() { _ = x.Close() })
}

// end quits fathom, which has to work whatever etcd does.
func (f *faults) end() {
	f.Helper()
	sent := time.Now()
	_ = f.x.Send("\x03")
	select {
	case <-f.x.Exited():
		f.Logf("ended %v after Ctrl-C", time.Since(sent).Round(time.Millisecond))
	case <-time.After(testcluster.Patience):
		f.Fatal("Ctrl-C did not end it")
	}
}

func (f *faults) wait(what string, ok func(*pty.Screen) bool) {
	f.Helper()
	began := time.Now()
	if _, err := f.x.Wait(testcluster.Patience, what, ok); err != nil {
		f.Fatal(err)
	}
	f.Logf("%s: after %v", what, time.Since(began).Round(10*time.Millisecond))
}

// see waits until all texts are on the screen.
func (f *faults) see(texts ...string) {
	f.Helper()
	f.wait(fmt.Sprintf("%q", texts), func(s *pty.Screen) bool {
		return !slices.ContainsFunc(texts, func(t string) bool { return !s.Contains(t) })
	})
}

// prompt opens the command line.
func (f *faults) prompt() {
	f.Helper()
	_ = f.x.Send(":")
	f.wait("a prompt", prompt)
}

// command types a command after ":".
func (f *faults) command(text string) {
	f.Helper()
	f.prompt()
	_ = f.x.Send(text + "\r")
	f.wait("no prompt", func(s *pty.Screen) bool { return !prompt(s) })
}

// whole waits until the cluster is healthy and the screen says so.
func (f *faults) whole() {
	f.Helper()
	eventually(f, "three members that answer and agree on a leader", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		leaders := map[uint64]bool{}
		for _, e := range f.cli.Endpoints() {
			s, err := f.cli.Status(ctx, e)
			if err != nil {
				return err
			}
			if s.Leader == 0 || len(s.Errors) > 0 {
				return fmt.Errorf("%s: leader %x, %v", e, s.Leader, s.Errors)
			}
			leaders[s.Leader] = true
		}
		if len(leaders) != 1 {
			return fmt.Errorf("%d leaders", len(leaders))
		}
		return nil
	})
	f.wait("all is well", func(s *pty.Screen) bool {
		return s.Contains("quorum 3/3") && !s.Contains("is unreachable") && !s.Contains("is cut off") && !s.Contains(" hangs") && !s.Contains("unreachable") && !s.Contains("permission denied")
	})
}

// keys checks that keys are answered, and measures how soon: j and k move the cursor between the members.
func (f *faults) keys(name string) {
	f.Helper()
	cursor := func(s *pty.Screen) string {
		_, h := s.Size()
		for y := range h {
			if row, ok := strings.CutPrefix(s.Row(y), "│▸ "); ok {
				return strings.Fields(row)[0]
			}
		}
		return ""
	}
	_ = f.x.Send("g")
	f.prompt() // the cursor may have been on the first row already; it is when the next key shows
	_ = f.x.Send("\x1b")
	f.wait("no prompt", func(s *pty.Screen) bool { return !prompt(s) && !s.Synchronized })
	const presses = 16
	const middle, most = 50 * time.Millisecond, 250 * time.Millisecond
	var medians, slowest []time.Duration
	for range timedRuns() {
		var took []time.Duration
		for i := range presses {
			if *timed {
				<-time.After(time.Duration(23+i*37%61) * time.Millisecond) // at no fixed phase of what happens every second
			}
			var before string
			f.x.Look(func(s *pty.Screen) { before = cursor(s) })
			sent := time.Now()
			_ = f.x.Send([]string{"j", "k"}[i%2])
			at, err := f.x.Wait(testcluster.Patience, "the cursor on another row than "+before, func(s *pty.Screen) bool { return !s.Synchronized && cursor(s) != "" && cursor(s) != before })
			if err != nil {
				f.Fatal(err)
			}
			took = append(took, max(0, at.Sub(sent)))
		}
		medians = append(medians, median(took))
		slowest = append(slowest, slices.Max(took))
	}

	limit(f, "the median key during "+name, median(medians), middle)
	limit(f, "the slowest key during "+name, median(slowest), most)
}

func (f *faults) leader() string { f.Helper(); return f.c.Run(f, "leader") }

func (f *faults) follower() string {
	f.Helper()
	if f.leader() == "etcd-2" {
		return "etcd-3"
	}
	return "etcd-2"
}

// otherLeader waits until the screen shows a different leader.
func (f *faults) otherLeader(old string) {
	f.Helper()
	f.wait("another leader than "+old, func(s *pty.Screen) bool {
		return !s.Contains("leader "+old) && (s.Contains("leader etcd-1") || s.Contains("leader etcd-2") || s.Contains("leader etcd-3"))
	})
}

// down is a fault that makes a member stop responding.
func down(f *faults, how, back, member string, see ...string) {
	f.Helper()
	was := f.leader()
	f.c.Run(f, how, member)
	f.see(append([]string{"quorum 2/3"}, see...)...)
	if member == was {
		f.otherLeader(was)
	}
	f.keys(how + " " + member)
	f.c.Run(f, back, member)
}

func kill(f *faults, member string) {
	down(f, "kill", "restart", member, member+" is unreachable: its process is stopped")
}
func freeze(f *faults, member string) { down(f, "stop", "cont", member, member+" hangs") }

func killFollower(f *faults) { kill(f, f.follower()) }
func killLeader(f *faults)   { kill(f, f.leader()) }
func stopFollower(f *faults) { freeze(f, f.follower()) }
func stopLeader(f *faults)   { freeze(f, f.leader()) }

// blackHole accepts the connections of clients and answers none, while the member still takes part in Raft.
func blackHole(f *faults) {
	member := f.follower()
	down(f, "blackhole", "heal", member, member+" is connected to its peers, but not reachable")
}

func partitionLeader(f *faults) {
	cut := f.leader()
	f.c.Run(f, "partition", cut)
	f.see(cut+" is running, but is cut off", "✗ cut", "quorum 2/3")
	f.otherLeader(cut)
	f.keys("partition of the leader")
	f.c.Run(f, "heal", cut)
}

// blackHoleOfAll makes all members stop responding. Keys still work, the last known data stays, and another fathom can
// be ended.
func blackHoleOfAll(f *faults) {
	for _, m := range []string{"etcd-1", "etcd-2", "etcd-3"} {
		f.c.Run(f, "blackhole", m)
	}
	f.see("stale", "etcd-1", "etcd-2", "etcd-3", "no answer")
	f.keys("black holes")
	other := *f
	other.open()
	if _, err := other.x.WaitText(testcluster.Patience, "members"); err != nil {
		f.Fatal(err)
	}
	other.end()
	for _, m := range []string{"etcd-1", "etcd-2", "etcd-3"} {
		f.c.Run(f, "heal", m)
	}
}

// quorumLoss stops the majority. The remaining member can be read, nothing can be changed, and the screen says why.
// Everything recovers by itself.
func quorumLoss(f *faults) {
	f.c.Run(f, "kill", "etcd-2")
	f.c.Run(f, "kill", "etcd-3")
	defer f.c.Run(f, "restart", "etcd-3")
	defer f.c.Run(f, "restart", "etcd-2")
	f.see("no quorum", "etcd-2 is unreachable", "etcd-3 is unreachable")
	f.keys("quorum loss")
	f.command("keys /config")
	f.see("key19")
	f.command("members")
	f.see("▸ etcd-1")
	f.keys("quorum loss, later")
	// The dialog of an operation that needs a quorum says why it is not possible, and offers no button.
	_ = f.x.Send("m")
	f.wait("why the leader cannot be moved", func(s *pty.Screen) bool {
		return s.Contains("etcd has no quorum") && !s.Contains(testcluster.AsksYes)
	})
	_ = f.x.Send("\x1b")
	f.wait("the dialog closed", func(s *pty.Screen) bool { return !s.Contains("Esc closes") })
}

// alarm raises an alarm in the same way as etcd, and disarms it.
func alarm(f *faults, which pb.AlarmType) {
	ctx, cancel := context.WithTimeout(context.Background(), testcluster.Patience)
	defer cancel()
	s, err := f.cli.Status(ctx, f.cli.Endpoints()[0])
	if err != nil {
		f.Fatal(err)
	}
	raise := func(action pb.AlarmRequest_AlarmAction) {
		f.Helper()
		if _, err := pb.NewMaintenanceClient(f.cli.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{Action: action, MemberID: s.Header.MemberId, Alarm: which}); err != nil {
			f.Fatal(err)
		}
	}
	raise(pb.AlarmRequest_ACTIVATE)
	f.see("alarm " + which.String())
	f.keys("alarm " + which.String())
	raise(pb.AlarmRequest_DEACTIVATE)
	f.wait("the alarm is gone", func(s *pty.Screen) bool { return !s.Contains("alarm " + which.String()) })
}

func expiredCertificate(f *faults) {
	member := f.follower()
	f.c.Run(f, "expire", member)
	f.see("quorum 2/3", "expired")
	f.keys("an expired certificate")
	f.c.Run(f, "renew", member)
}

func olderRevision(f *faults) {
	f.c.Run(f, "keep")
	f.whole()
	ctx, cancel := context.WithTimeout(context.Background(), testcluster.Patience)
	defer cancel()
	var rev int64
	for i := range 50 {
		r, err := f.cli.Put(ctx, "/later", fmt.Sprint(i))
		if err != nil {
			f.Fatal(err)
		}
		rev = r.Header.Revision
	}
	f.see(fmt.Sprintf("revision %d", rev)) // of the member under the cursor
	f.c.Run(f, "rewind")
	f.see("decreased from")
	f.keys("a restore to an older revision")
}

// limitedUser enables authentication, so that fathom's certificate belongs to a user who can only read a few keys.
func limitedUser(f *faults) {
	ctx, cancel := context.WithTimeout(context.Background(), testcluster.Patience)
	defer cancel()
	const us = "kube-etcd-healthcheck-client" // the common name of the certificate
	check := func(err error) {
		f.Helper()
		if err != nil {
			f.Fatal(err)
		}
	}
	_, err := f.cli.RoleAdd(ctx, "reader")
	check(err)
	_, err = f.cli.RoleGrantPermission(ctx, "reader", "/config/", clientv3.GetPrefixRangeEnd("/config/"), clientv3.PermissionType(clientv3.PermRead))
	check(err)
	_, err = f.cli.RoleAdd(ctx, "root")
	check(err)
	_, err = f.cli.UserAdd(ctx, "root", "secret")
	check(err)
	_, err = f.cli.UserGrantRole(ctx, "root", "root")
	check(err)
	_, err = f.cli.UserAddWithOptions(ctx, us, "", &clientv3.UserAddOptions{NoPassword: true})
	check(err)
	_, err = f.cli.UserGrantRole(ctx, us, "reader")
	check(err)
	_, err = f.cli.AuthEnable(ctx)
	check(err)
	root := f.c.EtcdAs(f, "root", "secret")
	defer func() {
		eventually(f, "authentication is turned off", func() error {
			op, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			_, err := root.AuthDisable(op)
			return err
		})
	}()
	written, err := root.Put(ctx, "/config/key0", "value")
	check(err)

	// Only a status that was read with authentication has this revision. TestEtcdStatusDenied has a client that may not read it.
	f.see("quorum 3/3", fmt.Sprintf("revision %d", written.Header.Revision))
	f.keys("auth with a limited user")
	f.command("keys /config")
	f.see("key19")
	f.command("keys /other")
	f.see(`cannot read keys under "/other/"`)
	f.command("members")
}

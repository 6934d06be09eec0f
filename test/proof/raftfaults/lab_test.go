//go:build proof && linux

package raftfaults

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/internal/run"
)

// lab is an etcd cluster with mutual TLS. It fails the test if something cannot be staged.
// The test is the first process of a PID namespace, so that everything it starts ends with it.
type lab struct {
	*testing.T
	etcd       string // the server's binary
	dir        string // on a tmpfs
	turnFile   string
	members    []*member
	authority  tls.Certificate
	tls        *tls.Config
	background *run.Group
	busy       []*exec.Cmd
	delays     int // how many were staged
}

// startLab returns when every member serves.
func startLab(t *testing.T, j job) *lab {
	l := &lab{T: t, etcd: j.Etcd, turnFile: j.TurnFile, dir: "/run/lab"}
	for n := 1; n <= j.Plan.Members; n++ {
		l.members = append(l.members, &member{lab: l, name: fmt.Sprint("m", n), address: fmt.Sprint("192.0.2.1", n), flags: j.Plan.flags()})
	}

	l.buildNetwork()
	l.must(os.MkdirAll(l.path("home"), 0o700))
	l.createAuthority()
	l.background = run.NewGroup(context.Background(), func(p run.Panic) { t.Errorf("panic in %s: %v", p.Name, p.Value) })
	t.Cleanup(l.background.Stop)

	for _, m := range l.members {
		l.issue(m.name+"-server", m.address, year)
		l.issue(m.name+"-peer", m.address, year)
		m.dial()
	}
	l.inTurn("start", func() {
		for _, m := range l.members {
			l.must(m.start())
		}
		l.awaitHealthy()
	})

	return l
}

// startLoad runs busy processes in the members' session, so that they compete with them. Each ends by itself after eight minutes.
func (l *lab) startLoad(processes int) {
	for range processes {
		busy := exec.Command("timeout", "8m", "sh", "-c", "while :; do :; done")
		l.must(busy.Start())
		l.busy = append(l.busy, busy)
	}
}

func (l *lab) stopLoad() {
	for _, busy := range l.busy {
		_ = busy.Process.Signal(syscall.SIGTERM) // it may have ended
		_ = busy.Wait()
	}
	l.busy = nil
}

func (l *lab) path(name string) string { return filepath.Join(l.dir, name) }

func (l *lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// inTurn lets one lab at a time do a kind of work. Dozens of new processes would starve every lab's members, which is a fault
// of its own.
func (l *lab) inTurn(kind string, work func()) {
	turn, err := os.OpenFile(l.turnFile+"-"+kind, os.O_CREATE|os.O_RDWR, 0o600)
	l.must(err)
	defer turn.Close()

	l.must(syscall.Flock(int(turn.Fd()), syscall.LOCK_EX))
	work()
}

func (l *lab) mountTmpfs(dir string) { l.must(syscall.Mount("tmpfs", dir, "tmpfs", 0, "")) }

func (l *lab) command(name string, args ...string) {
	l.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		l.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

func (l *lab) commandOn(namespace string, args ...string) {
	l.Helper()
	l.command("ip", append([]string{"netns", "exec", namespace}, args...)...)
}

// retry returns nil as soon as try does, or its last error after 90 s.
func retry(ctx context.Context, try func() error) error {
	deadline := time.Now().Add(90 * time.Second)
	for {
		err := try()
		if err == nil || time.Now().After(deadline) || !run.Sleep(ctx, 300*time.Millisecond, nil) {
			return err
		}
	}
}

func (l *lab) await(what string, try func() error) {
	l.Helper()
	if err := retry(l.Context(), try); err != nil {
		l.Fatalf("waiting for %s: %v", what, err)
	}
}

func (l *lab) awaitHealthy() {
	l.Helper()
	for _, m := range l.members {
		l.await(m.name+" to serve", m.read)
	}
}

// others returns the members except those given.
func (l *lab) others(except ...*member) []*member {
	return slices.DeleteFunc(slices.Clone(l.members), func(m *member) bool { return slices.Contains(except, m) })
}

// awaitLeader returns the candidate that says that it leads.
func (l *lab) awaitLeader(candidates []*member) (leader *member) {
	l.Helper()
	l.await("a leader", func() error {
		for _, m := range candidates {
			status, err := m.status()
			if err == nil && status.Leader == status.Header.MemberId {
				leader = m
				return nil
			}
		}
		return fmt.Errorf("none of %v leads", candidates)
	})
	return leader
}

func (l *lab) moveLeader(to *member) {
	l.await("the leadership of "+to.name, func() error {
		_, err := call(pb.NewMaintenanceClient(l.awaitLeader(l.members).conn).MoveLeader, &pb.MoveLeaderRequest{TargetID: to.id()})
		return err
	})
}

// rejoinAsLearner removes a member, wipes its data, and adds it again.
func (l *lab) rejoinAsLearner(m *member) {
	id, cluster := m.id(), pb.NewClusterClient(l.others(m)[0].conn)

	// etcd refuses changes until its peers have been connected for five seconds.
	l.await("the removal of "+m.name, func() error {
		_, err := call(cluster.MemberRemove, &pb.MemberRemoveRequest{ID: id})
		return err
	})
	m.stop(syscall.SIGKILL)
	l.must(os.RemoveAll(m.dataDir()))

	l.await("the addition of "+m.name, func() error {
		_, err := call(cluster.MemberAdd, &pb.MemberAddRequest{PeerURLs: []string{m.peerURL()}, IsLearner: true})
		return err
	})
	for _, peer := range l.others(m) {
		l.await(peer.name+" to learn of it", peer.read)
	}
	l.must(m.start("--initial-cluster-state=existing"))
}

// heartbeats is the prefix of the keys that keep changing.
const heartbeats = "/app/heartbeats/"

// write puts 200 bytes at each interval. Like a client with several endpoints, it stays with a member until that fails,
// or belongs to another cluster.
func (l *lab) write(ctx context.Context, via []*member, interval time.Duration) {
	ticks := time.NewTicker(interval)
	defer ticks.Stop()

	var clusterID uint64
	for n, failures := 0, 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
		}

		put := &pb.PutRequest{Key: fmt.Append(nil, heartbeats, n%20), Value: make([]byte, 200)}
		written, err := call(pb.NewKVClient(via[failures%len(via)].conn).Put, put)

		clusterID = cmp.Or(clusterID, written.GetHeader().GetClusterId())
		if err != nil || written.Header.ClusterId != clusterID {
			failures++
		}
	}
}

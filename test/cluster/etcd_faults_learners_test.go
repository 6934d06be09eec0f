package cluster

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

func unstartedLearner(f *faults) {
	ctx, cancel := context.WithTimeout(context.Background(), testcluster.Patience)
	defer cancel()
	var id uint64
	eventually(f, "the learner is added", func() error { // "unhealthy cluster" while peers are connected for less than 5 s
		r, err := f.cli.MemberAddAsLearner(ctx, []string{"https://127.0.0.1:1"})
		if err == nil {
			id = r.Member.ID
		}
		return err
	})
	f.see(fmt.Sprintf("%x", id), "unstarted")
	f.keys("a learner that was never started")
	if _, err := f.cli.MemberRemove(ctx, id); err != nil {
		f.Fatal(err)
	}
	f.wait("the learner is gone", func(s *pty.Screen) bool { return !s.Contains("unstarted") })
}

// laggingLearner cuts off a running learner that has caught up from its peers, while clients can still reach it.
func laggingLearner(f *faults) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*testcluster.Patience)
	defer cancel()
	gate := testcluster.NewGate(f)
	peer := fmt.Sprintf("https://127.0.0.1:%d", gate.Port)
	var added *clientv3.MemberAddResponse
	eventually(f, "the learner is added", func() (err error) { // "unhealthy cluster" while peers are connected for less than 5 s
		added, err = f.cli.MemberAddAsLearner(ctx, []string{peer})
		return err
	})
	initial := "etcd-4=" + peer
	for _, m := range added.Members {
		if m.Name != "" {
			initial += "," + m.Name + "=" + m.PeerURLs[0]
		}
	}
	const pki = "/etc/kubernetes/pki/etcd"
	stop := f.c.JoinMember(f, "etcd --name=etcd-4 --initial-cluster-state=existing --initial-cluster="+initial+" --initial-advertise-peer-urls="+peer+
		" --cert-file="+pki+"/server.crt --key-file="+pki+"/server.key --client-cert-auth --trusted-ca-file="+pki+"/ca.crt"+
		" --peer-cert-file="+pki+"/peer.crt --peer-key-file="+pki+"/peer.key --peer-client-cert-auth --peer-trusted-ca-file="+pki+"/ca.crt",
		fmt.Sprintf("--listen-peer-urls=https://127.0.0.1:%d", gate.Behind))

	// The numbers of entries that the learner and the leader have applied, according to the independent client.
	behind := func() (int, error) {
		list, err := f.cli.MemberList(ctx)
		if err != nil {
			return 0, err
		}
		var url string
		for _, m := range list.Members {
			if m.ID == added.Member.ID && len(m.ClientURLs) > 0 {
				url = m.ClientURLs[0]
			}
		}
		if url == "" {
			return 0, errors.New("it has told no client URL")
		}
		op, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		voter, err := f.cli.Status(op, f.cli.Endpoints()[0])
		if err != nil {
			return 0, err
		}
		learner, err := f.cli.Status(op, url)
		if err != nil {
			return 0, err
		}
		if !learner.IsLearner {
			return 0, errors.New("it is no learner")
		}
		return int(voter.RaftIndex) - int(learner.RaftAppliedIndex), nil
	}
	caughtUp := func() {
		f.Helper()
		eventually(f, "the learner has what the leader has", func() error {
			n, err := behind()
			if err == nil && n > 0 {
				err = fmt.Errorf("it is %d entries behind", n)
			}
			return err
		})
	}
	// found is what an expression finds in a row of the screen; nil: nothing.
	found := func(s *pty.Screen, row *regexp.Regexp) []string {
		_, h := s.Size()
		for y := range h {
			if cells := row.FindStringSubmatch(s.Row(y)); cells != nil {
				return cells
			}
		}
		return nil
	}
	number := func(s *pty.Screen, row *regexp.Regexp) int {
		if cells := found(s, row); cells != nil {
			n, _ := strconv.Atoi(strings.ReplaceAll(cells[1], ",", ""))
			return n
		}
		return -1
	}
	lag := func(s *pty.Screen) int { return number(s, learnerRow) }
	caughtUp()
	f.wait("a learner without lag, of which no linearizable read is asked", func(s *pty.Screen) bool { return lag(s) == 0 && found(s, learnerFailed) == nil })

	f.c.Run(f, "partition", "joined")
	gate.Close()
	f.write(ctx, lagEntries)
	if n, err := behind(); err != nil || n < lagEntries {
		f.Fatalf("the learner is %d entries behind, %v: it is not cut off", n, err)
	}
	f.wait("the learner's lag", func(s *pty.Screen) bool { return lag(s) >= lagEntries })
	f.keys("a learner that falls behind")
	// The finding takes half a minute, because the learner might be about to catch up.
	f.wait("that it is not catching up", func(s *pty.Screen) bool {
		return number(s, learnerFound) >= lagEntries && lag(s) >= lagEntries && s.Contains("quorum 3/3")
	})

	f.c.Run(f, "heal", "joined")
	gate.Open()
	caughtUp()
	f.wait("the finding is over", func(s *pty.Screen) bool { return lag(s) == 0 && !s.Contains("entries behind") })
	eventually(f, "the learner is removed", func() error {
		_, err := f.cli.MemberRemove(ctx, added.Member.ID)
		return err
	})
	stop()
	// Only check its row, because the history of the leadership may still mention it.
	f.wait("the learner is gone", func(s *pty.Screen) bool { return found(s, regexp.MustCompile(`^.[▸ ] etcd-4 `)) == nil })
}

// lagEntries is enough for a finding, which needs 1000.
const lagEntries = 1500

var (
	// In the members view, the lag is before the size of the database, with an arrow for its trend.
	learnerRow    = regexp.MustCompile(`etcd-4 .* learner .* (\d+)\D? +[\d.]+ [KM]iB`)
	learnerFailed = regexp.MustCompile(`etcd-4 .* learner .*failed`)
	learnerFound  = regexp.MustCompile(`etcd-4 is ([\d,]+) entries behind and not catching up`)
)

// write writes entries in batches.
func (f *faults) write(ctx context.Context, entries int) {
	f.Helper()
	const writers = 10
	errs := make(chan error, writers)
	for range writers {
		go func() {
			var err error
			for i := 0; i < entries/writers && err == nil; i++ {
				_, err = f.cli.Put(ctx, "/behind", fmt.Sprint(i))
			}
			errs <- err
		}()
	}
	for range writers {
		if err := <-errs; err != nil {
			f.Fatal(err)
		}
	}
}

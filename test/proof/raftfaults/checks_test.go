//go:build proof && linux

package raftfaults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A check asks etcd itself whether a fault has taken hold. It is repeated until it returns nil, and may run beside the test's
// goroutine, so it must not fail the test.
type check func() error

func all(checks ...check) check {
	return func() error {
		for _, c := range checks {
			if err := c(); err != nil {
				return err
			}
		}
		return nil
	}
}

func statusIs(m *member, what string, ok func(*pb.StatusResponse) bool) check {
	return func() error {
		answer, err := m.status()
		if err == nil && !ok(answer) {
			return fmt.Errorf("expected %s from %s: %v", what, m, answer)
		}
		return err
	}
}

func hasNoLeader(m *member) check {
	return statusIs(m, "no leader", func(s *pb.StatusResponse) bool { return s.Leader == 0 })
}

func refusesConnections(m *member) check {
	return func() error {
		if _, err := m.status(); !strings.Contains(fmt.Sprint(err), "connection refused") {
			return fmt.Errorf("%s does not refuse connections: %v", m, err)
		}
		return nil
	}
}

func isSilent(m *member) check {
	return func() error {
		if _, err := m.status(); status.Code(err) != codes.DeadlineExceeded {
			return fmt.Errorf("a request to %s does not time out: %v", m, err)
		}
		return nil
	}
}

// isOftenSlow passes when three answers have taken at least that long. A single one could be due to a busy machine.
func isOftenSlow(m *member, least time.Duration) check {
	slow := 0
	return func() error {
		sent := time.Now()
		if _, err := m.status(); err == nil && time.Since(sent) >= least {
			slow++
		}
		if slow < 3 {
			return fmt.Errorf("only %d answers of %s took %v", slow, m, least)
		}
		return nil
	}
}

// metricRises passes when a series has risen by an amount since the check was made.
func metricRises(m *member, series string, by float64) check {
	var before float64
	m.lab.await(series, func() (err error) {
		before, err = m.metric(series)
		return err
	})

	return func() error {
		now, err := m.metric(series)
		if err == nil && now-before < by {
			return fmt.Errorf("%s of %s went from %g to %g, not up by %g", series, m, before, now, by)
		}
		return err
	}
}

// The checks of links ask the peer's port, as etcd's own prober does. etcd_network_active_peers cannot tell: it stays at 1
// for minutes if packets vanish silently.

func linkIsCut(from, to *member) check {
	return func() error {
		_, err := from.probe(to)
		if !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, syscall.EHOSTUNREACH) {
			return fmt.Errorf("the link from %s to %s is not cut: %v", from, to, err)
		}
		return nil
	}
}

func linkTakes(from, to *member, least time.Duration) check {
	return func() error {
		took, err := from.probe(to)
		if err == nil && took < least {
			return fmt.Errorf("a round trip from %s to %s takes only %v", from, to, took)
		}
		return err
	}
}

func linkWorks(from, to *member) check { return linkTakes(from, to, 0) }

// isLostTo passes when a sound peer cannot reach a member, and serves without it.
func isLostTo(peer, m *member) check { return all(linkIsCut(peer, m), peer.read) }

// isStuck passes when a member has not applied what a peer had applied two seconds earlier. It reads the metrics, because
// Status waits for the database from etcd 3.6 on.
func isStuck(m, peer *member) check {
	const applied = "etcd_server_proposals_applied_total"

	return func() error {
		ahead, err := peer.metric(applied)
		if err != nil {
			return err
		}

		time.Sleep(2 * time.Second)
		own, err := m.metric(applied)
		if err == nil && own >= ahead {
			return fmt.Errorf("%s has applied %g entries, %s %g", m, own, peer, ahead)
		}
		return err
	}
}

func lacksRevisions(m, peer *member, missing int) check {
	return func() error {
		sound, err := peer.status()
		if err != nil {
			return err
		}

		return statusIs(m, "a lower revision at the same index", func(s *pb.StatusResponse) bool {
			return s.RaftAppliedIndex == sound.RaftAppliedIndex && sound.Header.Revision-s.Header.Revision == int64(missing)
		})()
	}
}

func clockIsOff(m *member, by time.Duration) check {
	return func() error {
		response, err := m.http.Head(m.clientURL() + "/metrics")
		if err != nil {
			return err
		}
		defer response.Body.Close()

		date, err := http.ParseTime(response.Header.Get("Date"))
		if err == nil && (time.Until(date)-by).Abs() > 2*time.Second {
			return fmt.Errorf("the clock of %s is off by %v", m, time.Until(date))
		}
		return err
	}
}

// restartsTwice passes when the member has reported three different start times.
func restartsTwice(m *member) check {
	starts := map[float64]bool{}
	return func() error {
		if start, err := m.metric("process_start_time_seconds"); err == nil {
			starts[start] = true
		}
		if len(starts) < 3 {
			return errors.New(m.name + " has not restarted twice")
		}
		return nil
	}
}

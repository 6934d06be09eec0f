//go:build proof && linux

package raftfaults

import (
	"context"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// A control is load or routine work, after which nothing is wrong.
type control struct {
	name string
	do   func(*stage)
}

var (
	onlyLoad       = control{"only-load", func(*stage) {}}
	rollingRestart = control{"rolling-restart", restartInTurn}
)

var routines = []control{
	{"restart", restart},
	{"defragmentation", defragmentAll},
	{"transfer", func(s *stage) { s.moveLeader(s.others(s.awaitLeader(s.members))[0]) }},
	{"busy-writer", writeBurst},
	{"replacement", replace},
}

func restart(s *stage) {
	s.withStopped(s.target, func() {
		s.target.stop(syscall.SIGTERM)
		time.Sleep(5 * time.Second)
		s.must(s.target.start())
	})
}

func restartInTurn(s *stage) {
	for _, m := range s.members {
		s.withStopped(m, func() {
			m.stop(syscall.SIGTERM)
			s.must(m.start())
		})
	}
}

// withStopped notes that a member does not serve from now until it does again, and fathom has had time to notice that.
func (l *lab) withStopped(m *member, stopAndStart func()) {
	m.isStopped.Store(true)
	defer m.isStopped.Store(false)

	stopAndStart()
	l.await(m.name+" to serve", m.read)
	time.Sleep(notice)
}

func defragmentAll(s *stage) {
	for _, m := range s.members {
		_, err := call(pb.NewMaintenanceClient(m.conn).Defragment, &pb.DefragmentRequest{})
		s.must(err)
	}
}

// writeBurst is 200 writes a second for 20 seconds, as in a large rollout.
func writeBurst(s *stage) {
	wrote := metricRises(s.third, "etcd_mvcc_put_total", 1000)

	ctx, cancel := context.WithTimeout(s.Context(), 20*time.Second)
	defer cancel()
	s.write(ctx, []*member{s.target}, 5*time.Millisecond)
	s.await("the writes", wrote)
}

func replace(s *stage) {
	s.withStopped(s.target, func() {
		s.rejoinAsLearner(s.target)
		promote.do(s)
	})
}

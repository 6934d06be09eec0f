package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/cluster"
)

// poll requests the status of one member every second until ctx ends. All members are polled at the same time, except
// that the leader comes slightly before the others.
func (w *Watcher) poll(ctx context.Context, c *conn) {
	for next := w.started; w.until(ctx, next.Add(w.model.behind(c, w.delayAt(next)))); {
		c.asking <- struct{}{}
		hasResponded := w.askStatus(ctx, c, w.awaitLate)
		<-c.asking

		if hasResponded && w.model.wantsList(c, time.Now(), w.timing.list) {
			w.list(ctx, c, w.timing.pollTimeout)
		}
		for now := time.Now(); !next.After(now); {
			if next.Sub(w.started) < w.timing.warmUp {
				next = next.Add(w.timing.poll / 4)
			} else {
				next = next.Add(w.timing.poll)
			}
		}
	}
}

// delayAt returns how much later than the leader the others are polled at a time. In every other round it is nothing,
// because a busy cluster's revisions can only be compared if its members are asked at once.
func (w *Watcher) delayAt(t time.Time) time.Duration {
	return t.Sub(w.started) / w.timing.poll % 2 * w.timing.behind
}

// awaiter runs a request with a deadline: [Watcher.awaitLate], or [Watcher.awaitOnce].
type awaiter func(ctx context.Context, deadline time.Duration, overdue func(waited time.Duration), request func(context.Context))

// askStatus records a member's status, and reports whether the member has responded, if only to deny it. The caller holds c.asking.
func (w *Watcher) askStatus(ctx context.Context, c *conn, await awaiter) bool {
	c.member.LogIn(ctx)

	fail := func(err error, waited time.Duration) {
		if failureOf(err) == NoConnection || !c.member.IsConnected() {
			w.model.disconnected(c, time.Now())
		}
		w.model.failed(c, time.Now(), cmp.Or(w.etcd.Forward().Failure(c.member.Endpoint), Explain(err, waited)), failureOf(err))
		w.changed()
	}

	var st *pb.StatusResponse
	var err error
	asked := time.Now()

	await(ctx, w.deadline(c, w.timing.pollTimeout, &c.statusTimes),
		func(waited time.Duration) { fail(context.DeadlineExceeded, waited) },
		func(ctx context.Context) { st, err = c.member.Maintenance().Status(ctx, &pb.StatusRequest{}) })

	switch {
	case ctx.Err() != nil:
		return false
	case err != nil:
		fail(err, time.Since(asked))
	default:
		w.model.answered(c, asked, time.Now(), st)
		w.changed()
	}

	return err == nil || IsDenied(err)
}

func failureOf(err error) Failure {
	switch {
	case IsDenied(err):
		return Forbidden
	case cluster.IsTimeout(err):
		return TimedOut
	}
	return NoConnection
}

// list reads the member list from this member. The read is serializable, so that it works without a leader.
func (w *Watcher) list(ctx context.Context, c *conn, least time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, w.deadline(c, least, &c.statusTimes))
	defer cancel()
	r, err := c.member.Cluster().MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		r = nil // use another member's list, and ask this one again later
	}
	w.model.listed(c, time.Now(), r.GetMembers())
	w.changed()
}

// ProbeKey does not exist. etcdctl endpoint health reads it too, so roles often have access to it.
const ProbeKey = "health"

// probe repeatedly makes a small read, either from the member's own store or with a confirmation from the leader. Both
// are needed, because a member with a leader may still not answer linearizable reads (etcd issue 22214).
func (w *Watcher) probe(ctx context.Context, c *conn, serializable bool) {
	for ok := w.until(ctx, w.started.Add(w.timing.behind)); ok; ok = w.rest(ctx, w.timing.probe, w.timing.calmProbe, w.timing.behind) {
		if serializable || !w.model.isLearner(c) { // a learner does not serve linearizable reads (server/etcdserver/api/v3rpc/util.go)
			w.askRead(ctx, c, serializable, w.awaitLate)
		}
	}
}

func (w *Watcher) askRead(ctx context.Context, c *conn, serializable bool, await awaiter) {
	c.member.LogIn(ctx)

	record := func(err error, waited time.Duration) {
		w.model.probed(c, serializable, probeOf(err, waited))
		w.changed()
	}

	times := &c.linearizableTimes
	if serializable {
		times = &c.statusTimes
	}

	var err error
	asked := time.Now()

	await(ctx, w.deadline(c, w.timing.probeTimeout, times),
		func(waited time.Duration) { record(context.DeadlineExceeded, waited) },
		func(ctx context.Context) {
			_, err = c.member.KV().Range(ctx, &pb.RangeRequest{Key: []byte(ProbeKey), CountOnly: true, Serializable: serializable})
		})

	if ctx.Err() == nil {
		record(err, time.Since(asked))
	}
}

func probeOf(err error, waited time.Duration) ReadProbe {
	p := ReadProbe{At: time.Now(), RTT: waited}

	// "Permission denied" counts as an answer too, because it comes after the read index
	// (server/etcdserver/v3_server.go, Range). etcdctl endpoint health does the same.
	switch {
	case cluster.IsAccountRejected(err):
		return ReadProbe{} // nothing was sent, so this says nothing about the member
	case err != nil && !IsDenied(err):
		p.Err = Explain(err, waited)
	}
	return p
}

// IsDenied reports whether a call was refused because authentication is enabled and this user lacks permission.
func IsDenied(err error) bool {
	return cluster.IsDenied(err) || errors.Is(rpctypes.Error(err), rpctypes.ErrUserNotFound)
}

// Explain describes the error of a call.
func Explain(err error, timeout time.Duration) string {
	switch {
	case cluster.IsTimeout(err):
		return fmt.Sprintf("timed out after %s", timeout.Round(100*time.Millisecond))
	case cluster.IsAccountRejected(err), cluster.IsAccountRequired(err), cluster.IsTokenRejected(err):
		return cluster.Explain(err)
	}
	if e, ok := rpctypes.Error(err).(rpctypes.EtcdError); ok {
		return e.Error()
	}
	return cluster.Explain(err)
}

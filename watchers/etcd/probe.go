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
	"fathom/internal/run"
)

// poll requests the status of one member every second until ctx ends. All members are polled at the same time, except
// that the leader comes slightly before the others.
func (w *Watcher) poll(ctx context.Context, c *conn) {
	for next := w.started; w.until(ctx, next.Add(w.model.behind(c, w.timing.behind))); {
		c.member.LogIn(ctx)
		asked := time.Now()
		st, err := w.status(ctx, c)
		if ctx.Err() != nil {
			return
		}
		now := time.Now()
		if err != nil {
			w.model.failed(c, now, cmp.Or(w.etcd.Forward().Failure(c.member.Endpoint), Explain(err, w.timing.pollTimeout)), IsDenied(err))
		} else {
			w.model.answered(c, asked, now, st)
		}
		w.changed()
		if (err == nil || IsDenied(err)) && w.model.wantsList(c, now, w.timing.list) {
			w.list(ctx, c)
		}
		for now = time.Now(); !next.After(now); {
			next = next.Add(w.timing.poll)
		}
	}
}

// until waits for a point in time. It returns false if ctx ended first.
func (w *Watcher) until(ctx context.Context, t time.Time) bool {
	return run.Sleep(ctx, time.Until(t), nil)
}

func (w *Watcher) status(ctx context.Context, c *conn) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, w.timing.pollTimeout)
	defer cancel()
	return c.member.Maintenance().Status(ctx, &pb.StatusRequest{})
}

// list reads the member list from this member. The read is serializable, so that it works without a leader.
func (w *Watcher) list(ctx context.Context, c *conn) {
	ctx, cancel := context.WithTimeout(ctx, w.timing.pollTimeout)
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
			p := w.read(ctx, c, serializable)
			if ctx.Err() != nil {
				return
			}
			w.model.probed(c, serializable, p)
			w.changed()
		}
	}
}

func (w *Watcher) read(ctx context.Context, c *conn, serializable bool) ReadProbe {
	c.member.LogIn(ctx)
	ctx, cancel := context.WithTimeout(ctx, w.timing.probeTimeout)
	defer cancel()
	asked := time.Now()
	_, err := c.member.KV().Range(ctx, &pb.RangeRequest{Key: []byte(ProbeKey), CountOnly: true, Serializable: serializable})
	p := ReadProbe{At: time.Now()}
	p.RTT = p.At.Sub(asked)
	// "Permission denied" counts as an answer too, because it comes after the read index
	// (server/etcdserver/v3_server.go, Range). etcdctl endpoint health does the same.
	switch {
	case cluster.IsAccountRejected(err):
		return ReadProbe{} // nothing was sent, so this says nothing about the member
	case err != nil && !IsDenied(err):
		p.Err = Explain(err, w.timing.probeTimeout)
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
		return fmt.Sprintf("timed out after %s", timeout)
	case cluster.IsAccountRejected(err), cluster.IsAccountRequired(err):
		return cluster.Explain(err)
	}
	if e, ok := rpctypes.Error(err).(rpctypes.EtcdError); ok {
		return e.Error()
	}
	return cluster.Explain(err)
}

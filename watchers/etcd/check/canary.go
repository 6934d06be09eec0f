package check

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
	"fathom/internal/run"
)

// canary keeps a watch on one member. It uses the gRPC protocol directly, because etcd's client hides some of what has
// to be checked.
type canary struct {
	checker *Checker
	member  *cluster.Member
	group   *run.Group

	// Guarded by the checker's mutex.
	LiveMember
	counts      [numRules]uint64
	delay, late samples
}

// resumable is how long a watch may have been interrupted and still continue where it stopped. After a longer time it
// starts over, so that it does not receive too much at once.
const resumable = time.Minute

// maxMessage is the maximum size of an answer, in bytes. etcd splits larger ones into fragments of its maximum request
// size, 1.5 MiB by default.
const maxMessage = 16 << 20

func (a *canary) run(ctx context.Context) {
	var s *stream
	round := -1
	for ctx.Err() == nil {
		now, err := a.choose(ctx)
		if err == nil {
			if s == nil || now != round || time.Since(s.word) > resumable {
				s, round = newStream(a.ID, a.Name, &a.counts), now
			}
			err = a.follow(ctx, s, round)
		}
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, rpctypes.ErrCompacted) || errors.Is(err, errWentBack) {
			s = nil
		}
		run.Sleep(ctx, a.failed(err), nil)
	}
}

// errNarrowed ends a watch that received too much data.
var errNarrowed = errors.New("too many events: the watch was narrowed")

// errWentBack ends a watch on a member whose revision has decreased, so that earlier events can no longer be compared.
// The etcd.Watcher reports that as a finding.
var errWentBack = errors.New("the member's revision decreased")

// failed records why there is no watch, and returns when to try again.
func (a *canary) failed(err error) time.Duration {
	c := a.checker
	if errors.Is(err, errNarrowed) || errors.Is(err, errWentBack) {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.Watching {
		a.Since = time.Now()
	}
	a.Watching, a.Why = false, why(err)
	a.Denied = cluster.IsDenied(err)
	c.gen++
	if a.Denied {
		return c.timing.denied
	}
	return c.timing.retry
}

// choose decides what to watch, once for all members, and returns the round of that decision.
func (a *canary) choose(ctx context.Context) (round int, err error) {
	c := a.checker
	c.mu.Lock()
	chosen, round := c.reach.chosen, c.reach.round
	c.mu.Unlock()
	if chosen {
		return round, nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.timing.hung)
	defer cancel()
	p := c.etcd.Prefix() + leases
	r, err := a.member.KV().Range(ctx, &pb.RangeRequest{
		Key: []byte(p), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(p)), CountOnly: true, Serializable: true})
	if err != nil {
		return 0, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.reach.chosen {
		c.reach.chosen, c.reach.kubernetes = true, r.Count > 0
		if r.Count == 0 {
			c.reach.scope = byAll
		}
	}
	return c.reach.round, nil
}

// follow watches until that fails.
func (a *canary) follow(ctx context.Context, s *stream, round int) error {
	c := a.checker
	// With WithRequireLeader, a member that is cut off ends the watch instead of staying silent (kubernetes issue
	// 89488).
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	w, err := pb.NewWatchClient(a.member.Client().ActiveConnection()).Watch(ctx, grpc.MaxCallRecvMsgSize(maxMessage))
	if err != nil {
		return err
	}
	c.mu.Lock()
	key, end := c.reach.rangeOf(c.etcd.Prefix())
	c.mu.Unlock()
	create := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end), PrevKv: true, ProgressNotify: true, Fragment: true}
	if s.last > 0 || s.progress > 0 {
		create.StartRevision = s.next()
	}
	s.start = create.StartRevision
	if err := w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
		return err
	}
	answers := make(chan *pb.WatchResponse, 16)
	ended := make(chan error, 1)
	a.group.Go("etcd: canary's ears on "+a.member.Endpoint, func(context.Context) {
		for {
			r, err := w.Recv()
			if err != nil {
				ended <- err
				return
			}
			select {
			case answers <- r:
			case <-ctx.Done():
				return
			}
		}
	})
	return a.listen(ctx, s, round, w, answers, ended)
}

// listen processes the answers, and regularly requests the progress.
func (a *canary) listen(ctx context.Context, s *stream, round int, w pb.Watch_WatchClient, answers <-chan *pb.WatchResponse, ended <-chan error) error {
	c := a.checker
	ask := time.NewTicker(c.timing.progress)
	defer ask.Stop()
	patience := time.NewTimer(c.timing.hung) // for the creation of the watch, and later for each progress
	defer patience.Stop()
	created := false    // the watch exists, so its progress can be requested
	var asked time.Time // when the pending request was sent
	var known int64     // the member's revision before that
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-ended:
			return err
		case <-patience.C:
			return fmt.Errorf("no response from the member within %s", c.timing.hung)
		case <-ask.C:
			if !created || !asked.IsZero() {
				continue
			}
			if known = a.revision(s.created); known < s.start {
				continue // etcd reports no progress for a watch that begins after the latest revision (server/storage/mvcc/watchable_store.go, progressIfSync)
			}
			asked = time.Now()
			if err := w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}); err != nil {
				return err
			}
			patience.Reset(c.timing.hung)
		case r := <-answers:
			now := time.Now()
			var rtt time.Duration
			switch {
			case !asked.IsZero() && isReply(r):
				patience.Stop()
				rtt = now.Sub(asked)
				c.mu.Lock()
				behind := s.behind(now, known, r.GetHeader().GetRevision())
				c.mu.Unlock()
				c.add(a, behind)
				asked = time.Time{}
			case r.Created:
				created = true
				patience.Stop()
			case len(r.Events) > 0 && !asked.IsZero():
				patience.Reset(c.timing.hung) // the member responds; the progress comes after the events
			}
			if err := a.took(ctx, s, round, now, rtt, r); err != nil {
				return err
			}
		}
	}
}

// isReply reports whether an answer is the reply to a progress request, which has the watch ID -1
// (server/etcdserver/api/v3rpc/watch.go). Progress that a member reports by itself (--watch-progress-notify-interval)
// has the ID of the watch, and may have been sent before its status was read.
func isReply(r *pb.WatchResponse) bool {
	return r.WatchId == clientv3.InvalidWatchID && len(r.Events) == 0 && !r.Created && !r.Canceled
}

// revision returns the revision in the member's latest status since the watch began, or 0 if there was none.
func (a *canary) revision(since time.Time) int64 {
	s := a.checker.watcher.Snapshot()
	if i, ok := s.Find(fmt.Sprintf("%x", a.ID)); ok && s.Members[i].LastSeen.After(since) {
		return s.Members[i].Revision
	}
	return 0
}

// took processes one answer.
func (a *canary) took(ctx context.Context, s *stream, round int, now time.Time, rtt time.Duration, r *pb.WatchResponse) error {
	c := a.checker
	if id := r.GetHeader().GetMemberId(); id != 0 && id != a.ID {
		return fmt.Errorf("a different member (%x) responded", id)
	}
	if r.Created && r.GetHeader().GetRevision() < s.next()-1 {
		return errWentBack
	}
	c.mu.Lock()
	breaches, suspects := s.take(now, r)
	a.Events += uint64(len(r.Events))
	if r.Created && !a.Watching {
		a.Watching, a.Denied, a.Why, a.Since = true, false, "", now
	}
	if rtt > 0 {
		a.Progress = rtt
	}
	for _, e := range r.Events {
		if d, ok := sinceWrite(e, now); ok && e.Kv.ModRevision > s.began {
			a.delay.add(now, d)
		}
		if late := c.firsts.lateness(e.Kv.ModRevision, now); e.Kv.ModRevision > s.began {
			a.late.add(now, late)
		}
	}
	narrowed := c.reach.round != round
	if n := len(r.Events); n > 0 && !narrowed {
		narrowed = c.reach.spend(now, n, proto.Size(r), string(r.Events[n-1].Kv.Key))
	}
	c.gen++
	c.mu.Unlock()
	for _, q := range suspects {
		if a.guilty(ctx, q) {
			breaches = append(breaches, q.breach)
		}
	}
	c.add(a, breaches)
	switch {
	case r.Canceled && r.CompactRevision > 0:
		return rpctypes.ErrCompacted
	case r.Canceled:
		return fmt.Errorf("the member closed the watch: %s", r.CancelReason)
	case narrowed:
		return errNarrowed
	}
	return nil
}

// guilty reports whether the value before a change still exists, in which case it should have been sent with the event.
func (a *canary) guilty(ctx context.Context, q suspect) bool {
	ctx, cancel := context.WithTimeout(ctx, a.checker.timing.hung)
	defer cancel()
	r, err := a.member.KV().Range(ctx, &pb.RangeRequest{
		Key: []byte(q.key), Revision: q.rev - 1, Serializable: true, KeysOnly: true})
	return err == nil && len(r.Kvs) > 0
}

package etcd

import (
	"context"
	"fmt"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/kube/impact"
	"fathom/keymap"
)

// compactTimeout is for a physical compaction, which answers after the old revisions have been deleted. For a million
// revisions that takes seconds.
const compactTimeout = 5 * time.Minute

// keepRevisions is how many revisions to keep by default. If there are fewer than twice as many, half of them are kept.
const keepRevisions = 1000

func compact() actions.Action {
	return actions.Action{
		ID: "etcd.compact", Title: "Compact history", Verb: "compact", Etcd: true, Resources: []string{"etcd"},
		Key:  keymap.Key{Keys: "c", Help: "compact the history"},
		Risk: actions.Critical, Exclusive: true, Timeout: compactTimeout,
		Input: &actions.Input{
			Prompt:  "Compact up to revision",
			Example: "4000",
			Current: proposeRevision,
			Whole:   true,
			Check: func(_ actions.Target, s string) error {
				_, err := parseRevision(s)
				return err
			},
		},
		Preview: previewCompact, Do: doCompact, Verify: verifyCompact,
	}
}

func parseRevision(s string) (int64, error) {
	rev, err := strconv.ParseInt(s, 10, 64)
	if err != nil || rev < 1 {
		return 0, fmt.Errorf("invalid revision %q: must be a positive integer", s)
	}
	return rev, nil
}

// compaction contains what a compaction needs.
type compaction struct {
	at        *member // the member that receives the request
	rev       int64
	now       int64 // the latest revision
	compacted int64 // history before this revision has already been deleted; 0 if none has, as far as is known
}

// readHistoryRange returns a compaction without its revision.
func readHistoryRange(ctx context.Context, c *cluster.Cluster, t actions.Target) (compaction, error) {
	q, err := lookAt(ctx, c, t)
	if err != nil {
		return compaction{}, err
	}
	p := compaction{at: q.sender(0), now: q.revision()}
	if q.leader() == nil {
		return p, errNoLeader
	}
	p.compacted, err = readCompacted(ctx, p.at.conn)
	return p, err
}

// proposeRevision returns a revision within the history that is left.
func proposeRevision(ctx context.Context, c *cluster.Cluster, t actions.Target) (value, note string, err error) {
	p, err := readHistoryRange(ctx, c, t)
	if err != nil {
		return "", "", err
	}
	if p.compacted >= p.now {
		return "", "", actions.Refuse("nothing to compact: no key has changed since the compaction at revision %d", p.compacted)
	}

	kept := min(keepRevisions, (p.now-p.compacted)/2)
	return strconv.FormatInt(p.now-kept, 10), fmt.Sprintf("The history has revisions %d to %d.", max(1, p.compacted), p.now), nil
}

func planCompact(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (compaction, error) {
	rev, err := parseRevision(input)
	if err != nil {
		return compaction{}, actions.Unsent(err)
	}
	p, err := readHistoryRange(ctx, c, t)
	p.rev = rev
	switch {
	case err != nil:
		return p, err
	case rev > p.now:
		return p, actions.Refuse("revision %d is in the future: the current revision is %d", rev, p.now)
	case rev <= p.compacted:
		return p, actions.Refuse("already compacted at revision %d: nothing to compact at %d", p.compacted, rev)
	}
	return p, nil
}

func previewCompact(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (impact.Notes, error) {
	p, err := planCompact(ctx, c, t, input)
	if err != nil {
		return nil, err
	}
	oldest := "the first revision"
	if p.compacted > 0 {
		oldest = fmt.Sprintf("revision %d (the last compaction)", p.compacted)
	}
	return impact.Notes{
		impact.Loss.Says(fmt.Sprintf("All key history from %s to revision %d will be deleted. Overwritten and deleted values will no longer be readable. Current values are unaffected. The current revision is %d, so the last %d revisions are kept.",
			oldest, p.rev, p.now, p.now-p.rev)),
		impact.Warning.Says("Watches and paginated lists at older revisions will fail with \"compacted\". Their clients will list again, which adds load."),
		impact.Info.Says("To shrink the database file, defragment the members. In a Kubernetes cluster, the API server compacts etcd every 5 minutes."),
	}, nil
}

func doCompact(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	p, err := planCompact(ctx, c, r.Target, r.Input)
	if err != nil {
		return "", err
	}
	if err := p.send(ctx); err != nil {
		return "", err
	}
	return fmt.Sprintf("compacted at revision %d", p.rev), nil
}

// send requests a physical compaction. The answer comes once the member that was asked has deleted the old revisions;
// the other members do so at their own pace.
func (p compaction) send(ctx context.Context) error {
	_, err := p.at.conn.KV().Compact(ctx, &pb.CompactionRequest{Revision: p.rev, Physical: true})
	if err != nil {
		return fmt.Errorf("error compacting at revision %d via %s: %w", p.rev, p.at, rpctypes.Error(err))
	}
	return nil
}

func verifyCompact(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	rev, _ := parseRevision(r.Input) // it was checked before
	return settleCompaction(ctx, c, r.Target, rev)
}

func settleCompaction(ctx context.Context, c *cluster.Cluster, t actions.Target, rev int64) (actions.Status, string, error) {
	return settleOn(ctx, c, t, func(ctx context.Context, q *quorum) (actions.Status, string, error) {
		m := q.sender(0)
		if m == nil {
			return actions.Unknown, "no member is reachable", nil
		}
		at, err := readCompacted(ctx, m.conn)
		switch {
		case err != nil:
			return actions.Unknown, "", err
		case at >= rev:
			return actions.Done, fmt.Sprintf("compacted at revision %d", at), nil
		}
		return actions.Unknown, fmt.Sprintf("the oldest available revision is %d", max(1, at)), nil
	})
}

// readCompacted may ask for any key, because only root can compact.
func readCompacted(ctx context.Context, m *cluster.Member) (int64, error) {
	return actions.Read(ctx, "the compact revision", func(ctx context.Context) (int64, error) { return m.Compacted(ctx, "/") })
}

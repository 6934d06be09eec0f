package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
	"fathom/keymap"
)

// WriteCheckPrefix is the prefix of a key that the recovery from NOSPACE writes to check that etcd accepts writes
// again. The next step deletes it. Kubernetes has no keys under this prefix.
const WriteCheckPrefix = "/fathom/write-check/"

// recoverNospace recovers from a full database as etcd's documentation describes (op-guide/maintenance, "space quota"):
// compact, defragment every member, disarm the alarms, and check that a write succeeds. The API server cannot do this,
// because its own compaction starts with a write.
func recoverNospace(wait time.Duration) actions.Action {
	return actions.Action{
		ID: "etcd.recover-nospace", Title: "Recover from NOSPACE", Verb: "recover-nospace", Etcd: true, Resources: []string{"etcd"},
		Key:  keymap.Key{Keys: "n", Help: "recover from NOSPACE"},
		Risk: actions.Critical, Exclusive: true, Preview: previewNospace,
		Steps: func(ctx context.Context, c *cluster.Cluster, r actions.Request) ([]actions.Step, error) {
			p, err := planNospace(ctx, c, r.Target)
			if err != nil {
				return nil, err
			}
			return p.steps(r, wait), nil
		},
	}
}

// recovery contains what the recovery from NOSPACE has found out.
type recovery struct {
	q         *quorum
	rev       int64 // the latest revision; everything before it is compacted
	compacted int64 // history before this revision has already been deleted
}

func planNospace(ctx context.Context, c *cluster.Cluster, t actions.Target) (recovery, error) {
	q, err := lookAt(ctx, c, t)
	if err != nil {
		return recovery{}, err
	}
	p := recovery{q: q, rev: q.revision()}
	if len(q.raised(pb.AlarmType_NOSPACE)) == 0 {
		return p, &actions.Refusal{Reason: "no reachable member has a NOSPACE alarm. To stay under the quota, compact (c) and defragment (F)"}
	}
	if err := q.mayPauseAll("NOSPACE recovery must defragment every member"); err != nil {
		return p, err
	}
	p.compacted, err = readCompacted(ctx, q.sender(0).conn)
	return p, err
}

func previewNospace(ctx context.Context, c *cluster.Cluster, t actions.Target, _ string) (impact.Notes, error) {
	p, err := planNospace(ctx, c, t)
	if err != nil {
		return nil, err
	}
	q := p.q
	notes := impact.Notes{impact.Critical.Says("A database has reached its quota, so etcd is rejecting all writes; reads and deletes still work. If Kubernetes uses this etcd, its API server cannot recover on its own, because its compaction requires a write.")}
	var takes time.Duration
	full := false
	for _, m := range q.order() {
		takes += defragTakes(m.DBSizeInUse)
		quota := "quota unknown (requires etcd 3.6 or metrics)"
		if m.Quota > 0 {
			quota = "quota " + bytes(m.Quota)
		}
		notes = append(notes, impact.Plan.Says(fmt.Sprintf("%s: size %s, %s, in use %s.", m, bytes(m.DBSize), quota, bytes(m.DBSizeInUse))))
		staysFull := m.Quota > 0 && float64(m.DBSizeInUse) > roomBelow*float64(m.Quota)
		full = full || staysFull
	}
	if full {
		notes = append(notes, impact.Warning.Says("Compaction may not free enough space. In that case recovery stops before disarming, and you must delete keys (still allowed) or raise --quota-backend-bytes."))
	}
	if p.rev > p.compacted {
		notes = append(notes, impact.Plan.Says(fmt.Sprintf("1. Compact at revision %d (current): all history is deleted, current values are kept, and lagging watches restart.", p.rev)))
	} else {
		notes = append(notes, impact.Plan.Says("1. There is no history left to compact."))
	}
	notes = append(notes,
		impact.Plan.Says(fmt.Sprintf("2. Defragment %s. Members will be unavailable one at a time. This takes %s in total.", q.inWords(), about(takes))),
		impact.Plan.Says("3. Disarm NOSPACE, if every database is below 90 % of its quota by then."),
		impact.Plan.Says(fmt.Sprintf("4. Write and delete a test key under %s to verify that etcd accepts writes.", WriteCheckPrefix)),
		impact.Routine.Says("Recovery stops at the first failed step. Afterwards, check what filled the database (:space)."))
	return append(notes, q.pauseLines()...), nil
}

func (p recovery) steps(r actions.Request, wait time.Duration) []actions.Step {
	var steps []actions.Step
	if p.rev > p.compacted {
		steps = append(steps, compactAll(r.Target, p.rev))
	}
	steps = append(steps, p.q.rolling(wait)...)
	// While this runs, clients keep writing and may raise the alarm on another member too. Check all members, not only
	// those that have an alarm now.
	known := map[uint64]bool{}
	for _, m := range p.q.voters() {
		known[m.MemberID] = true
		steps = append(steps, p.q.disarm(cluster.Alarm{Member: m.MemberID, Kind: pb.AlarmType_NOSPACE}, r.Target))
	}
	for _, a := range p.q.raised(pb.AlarmType_NOSPACE) {
		if !known[a.Member] {
			steps = append(steps, p.q.disarm(a, r.Target))
		}
	}
	key := WriteCheckPrefix + r.AuditID
	return append(steps, writeCheck(r.Target, key), deleteCheck(r.Target, key))
}

// compactAll compacts, and waits until every member has deleted the old revisions. Otherwise the defragmentation would
// copy them, and their space would only be freed by the next one.
func compactAll(t actions.Target, rev int64) actions.Step {
	return actions.Step{
		Title: "Compact at revision " + strconv.FormatInt(rev, 10), Verb: "compact", Timeout: compactTimeout,
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			p, err := planCompact(ctx, c, t, strconv.FormatInt(rev, 10))
			if err != nil {
				return "", err
			}
			if err := p.send(ctx); err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
				return "", err
			}
			const atMost = 2 * time.Minute
			ctx, cancel := context.WithTimeout(ctx, atMost)
			defer cancel()
			done := untilSteady(ctx, tryEvery, func(ctx context.Context) (sum int64, ok bool) {
				q, err := lookAt(ctx, c, t)
				if err != nil || len(q.unreachable()) > 0 {
					return 0, false
				}
				for _, m := range q.members {
					sum += m.DBSizeInUse
				}
				return sum, true
			})
			if !done {
				return fmt.Sprintf("compacted at revision %d; cleanup is still running on some members", rev), nil
			}
			return fmt.Sprintf("compacted at revision %d", rev), nil
		},
		Verify: func(ctx context.Context, c *cluster.Cluster, _ actions.Request) (actions.Status, string, error) {
			return settleCompaction(ctx, c, t, rev)
		},
	}
}

// untilSteady calls look at an interval until the size has not shrunk in three consecutive calls. It returns false if
// ctx has ended before. A result that does not include all members (ok is false) is ignored, because it would be
// smaller than all that follow.
func untilSteady(ctx context.Context, every time.Duration, look func(context.Context) (sum int64, ok bool)) bool {
	const steady = 3
	for same, last := 0, int64(-1); same < steady; {
		if !run.Sleep(ctx, every, nil) {
			return false
		}
		sum, ok := look(ctx)
		if !ok {
			continue
		}
		if same++; last < 0 || sum < last {
			same, last = 0, sum
		}
	}
	return true
}

func writeCheck(t actions.Target, key string) actions.Step {
	// Write the key only if it does not exist, so that no existing key is changed.
	return checkStep(t, "Write "+key, "write", key, 0, "etcd accepts writes again", &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{
		Key: []byte(key), Value: []byte("written by fathom to test whether etcd accepts writes; may be deleted"),
	}}})
}

func deleteCheck(t actions.Target, key string) actions.Step {
	return checkStep(t, "Delete the test key", "delete", key, 1, "etcd accepts writes again; test key deleted",
		&pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key)}}})
}

// checkStep performs op if the key's version is the given one: 0 if it does not exist, 1 if it has just been created.
func checkStep(t actions.Target, title, verb, key string, version int64, done string, op *pb.RequestOp) actions.Step {
	return actions.Step{
		Title: title, Verb: "txn",
		Do: func(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
			q, err := lookAt(ctx, c, t)
			if err != nil {
				return "", err
			}
			at := q.sender(0)
			if at == nil {
				return "", actions.Refuse("cannot run the write test: no voting member is reachable")
			}
			resp, err := at.conn.KV().Txn(ctx, &pb.TxnRequest{
				Compare: []*pb.Compare{{
					Key: []byte(key), Target: pb.Compare_VERSION, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_Version{Version: version},
				}},
				Success: []*pb.RequestOp{op},
			})
			switch {
			case err != nil:
				return "", fmt.Errorf("%s %s: %w", verb, key, rpctypes.Error(err))
			case !resp.Succeeded:
				return "", &actions.ConflictError{Reason: fmt.Sprintf("another client is writing %s: nothing was changed", key)}
			}
			return done, nil
		},
		Verify: func(ctx context.Context, c *cluster.Cluster, _ actions.Request) (actions.Status, string, error) {
			return settleOn(ctx, c, t, func(ctx context.Context, q *quorum) (actions.Status, string, error) {
				at := q.sender(0)
				if at == nil {
					return actions.Unknown, "no voting member is reachable", nil
				}
				resp, err := at.conn.Client().Get(ctx, key)
				switch {
				case err != nil:
					return actions.Unknown, "", err
				case resp.Count > 0 && version == 0:
					return actions.Done, key + " exists", nil
				case resp.Count > 0:
					return actions.Unknown, key + " still exists", nil
				case version == 0:
					return actions.Unknown, key + " does not exist", nil
				}
				return actions.Done, key + " no longer exists", nil
			})
		},
	}
}

package etcd

import (
	"context"
	"fmt"
	"strconv"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	"fathom/cluster"
)

// verifyKey reads a key linearizably until it is clear what happened to a write whose answer was lost. It calls judge
// if the key has changed.
func verifyKey(ctx context.Context, c *cluster.Cluster, t actions.Target, judge func(rev int64, kv *mvccpb.KeyValue) (actions.Status, string)) (actions.Status, string, error) {
	rev, err := seen(t)
	if err != nil {
		return actions.Unknown, "", err
	}
	return actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		kv, _, err := readKey(ctx, c, t.Name)
		switch {
		case err != nil:
			return actions.Unknown, "", err
		case rev == 0 && kv == nil:
			return actions.Unknown, fmt.Sprintf("%s does not exist", t), nil
		case kv != nil && kv.ModRevision == rev:
			return actions.Unknown, fmt.Sprintf("%s is as it was, at revision %d", t, rev), nil
		}
		status, text := judge(rev, kv)
		return status, text, nil
	})
}

// once reports whether a key has been written exactly once since it was seen. If the value is not ours then, our write
// did not happen.
func once(t actions.Target, rev int64, kv *mvccpb.KeyValue) bool {
	version, err := strconv.ParseInt(t.Detail[detailVersion], 10, 64)
	return err == nil && kv.CreateRevision <= rev && kv.Version == version+1
}

func verifyPutKey(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	return verifyKey(ctx, c, r.Target, func(_ int64, kv *mvccpb.KeyValue) (actions.Status, string) {
		switch {
		case string(kv.Value) == r.Input:
			return actions.Done, fmt.Sprintf("%s holds this value, since revision %d", r.Target, kv.ModRevision)
		case kv.Version == 1:
			return actions.Failed, fmt.Sprintf("%s was created by somebody else, at revision %d, with another value", r.Target, kv.CreateRevision)
		}
		return actions.Unknown, fmt.Sprintf("%s was created at revision %d and changed since; whether this was its first value is unknown", r.Target, kv.CreateRevision)
	})
}

func verifyEditKey(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	return verifyKey(ctx, c, r.Target, func(rev int64, kv *mvccpb.KeyValue) (actions.Status, string) {
		switch {
		case kv == nil:
			return actions.Unknown, fmt.Sprintf("%s is gone; whether it was written before it was deleted is unknown", r.Target)
		case string(kv.Value) == r.Input:
			return actions.Done, fmt.Sprintf("%s holds this value, since revision %d", r.Target, kv.ModRevision)
		case once(r.Target, rev, kv):
			return actions.Failed, fmt.Sprintf("%s was written by somebody else, at revision %d, with another value", r.Target, kv.ModRevision)
		}
		return actions.Unknown, fmt.Sprintf("%s was written more than once since revision %d, the last time at revision %d with another value", r.Target, rev, kv.ModRevision)
	})
}

func verifyDeleteKey(ctx context.Context, c *cluster.Cluster, r actions.Request) (actions.Status, string, error) {
	return verifyKey(ctx, c, r.Target, func(rev int64, kv *mvccpb.KeyValue) (actions.Status, string) {
		switch {
		case kv == nil:
			return actions.Done, fmt.Sprintf("%s is gone", r.Target)
		case kv.CreateRevision > rev:
			return actions.Unknown, fmt.Sprintf("%s was deleted and created again, at revision %d", r.Target, kv.CreateRevision)
		}
		return actions.Failed, fmt.Sprintf("%s was written by somebody else, at revision %d, and still exists", r.Target, kv.ModRevision)
	})
}

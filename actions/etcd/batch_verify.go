package etcd

import (
	gobytes "bytes"
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
)

// verify reads one key of a transaction whose answer was lost, because that is made as a whole or not at all.
func (t *transaction) verify(ctx context.Context, c *cluster.Cluster) (actions.Status, string, error) {
	write := t.writes[0]
	made := t.before.after(t.writes)

	status, finding, err := actions.Settle(ctx, func(ctx context.Context) (actions.Status, string, error) {
		kv, err := readKey(ctx, c, write.key)
		if err != nil {
			return actions.Unknown, "", err
		}

		status, finding := write.judge(kv)
		switch {
		case status == actions.Done && made.done < made.total:
			return actions.Stopped, made.describeEnd(), nil
		case status == actions.Done && !t.isOnlyWrite():
			return actions.Done, made.String(), nil
		case t.before.hasBegun():
			return status, finding + "; before that, " + t.before.describeEnd(), nil
		default:
			return status, finding, nil
		}
	})

	if finding == "" && !t.isOnlyWrite() { // etcd cannot be read
		inDoubt := max(made.done-t.before.done, 1)
		finding = fmt.Sprintf("%s, with %s more in the last transaction; %s", t.before.describe(), figure.Count(inDoubt), t.before.advise())
	}
	return status, finding, err
}

// judge says whether a write was made, given its key's present state. kv is nil if there is no such key.
func (w batchWrite) judge(kv *mvccpb.KeyValue) (actions.Status, string) {
	key := keyTarget(w.key)

	switch {
	case kv == nil && w.was == nil:
		return actions.Unknown, fmt.Sprintf("%s does not exist", key)
	case kv == nil && w.is == nil:
		return actions.Done, fmt.Sprintf("%s no longer exists", key)
	case kv == nil:
		return actions.Unknown, fmt.Sprintf("%s was deleted; the result of this write is unknown", key)
	case kv.ModRevision == w.was.GetModRevision(), w.comparesContent && hasSameContent(kv, w.was):
		return actions.Unknown, fmt.Sprintf("%s is unchanged at revision %d", key, kv.ModRevision)
	case w.is == nil && kv.CreateRevision > w.was.ModRevision:
		return actions.Unknown, fmt.Sprintf("%s was deleted, then re-created at revision %d", key, kv.CreateRevision)
	case w.is == nil:
		return actions.Failed, fmt.Sprintf("%s was written by another client at revision %d, and still exists", key, kv.ModRevision)
	default:
		return w.judgePut(kv)
	}
}

// judgePut is for a key that was written since it was read. If that happened only once, and with another value, this put
// was not made and no longer can be.
func (w batchWrite) judgePut(kv *mvccpb.KeyValue) (actions.Status, string) {
	key := keyTarget(w.key)
	hasValue := gobytes.Equal(kv.Value, w.is.value)
	hasLease := w.keepsLease() || kv.Lease == w.is.lease
	isWrittenOnce := kv.Version == w.was.GetVersion()+1

	differs := "value"
	if hasValue {
		differs = "lease"
	}

	switch {
	case hasValue && hasLease:
		return actions.Done, fmt.Sprintf("%s has the new value as of revision %d", key, kv.ModRevision)
	case w.was == nil && isWrittenOnce:
		return actions.Failed, fmt.Sprintf("%s was created by another client at revision %d, with a different %s", key, kv.CreateRevision, differs)
	case w.was == nil:
		return actions.Unknown, fmt.Sprintf("%s was created at revision %d and has since been modified; the result of this write is unknown", key, kv.CreateRevision)
	case isWrittenOnce && kv.CreateRevision <= w.was.ModRevision:
		return actions.Failed, fmt.Sprintf("%s was written by another client at revision %d, with a different %s", key, kv.ModRevision, differs)
	default:
		return actions.Unknown, fmt.Sprintf("%s was written several times since revision %d, last at revision %d with a different %s", key, w.was.ModRevision, kv.ModRevision, differs)
	}
}

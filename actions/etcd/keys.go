package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/kube/impact"
	"fathom/keymap"
)

// A target for a key has Kind "Key" and Resource "keys". Its Name and UID are the key, and its ResourceVersion is the
// mod revision at which the key was seen, in decimal, or "0" for a key that must not exist yet. Detail["value"] is the
// initial value for the dialog, if it asks for one.
const (
	detailValue = "value"
	detailNoun  = "noun"  // see [subject]
	detailShown = "shown" // see [AsConfirmed]
	absent      = "0"     // the ResourceVersion of a key that must not exist
)

// compactRevKey is where API servers coordinate compactions. It is outside of their prefix (apiserver,
// pkg/storage/etcd3/compact.go).
const compactRevKey = "compact_rev_key"

// The actions on a key. Views ask for the value in an editor.
const (
	IDPutKey    = "keys.put"
	IDEditKey   = "keys.edit"
	IDDeleteKey = "keys.delete"
)

// errSameValue refuses an edit that would change nothing.
var errSameValue = actions.Refuse("the value has not changed: nothing to write")

func putKey() actions.Action {
	return onSeenKey(planPut, actions.Action{
		ID: IDPutKey, Title: "Create key", Key: keymap.Key{Keys: "a", Help: "create a key"},
		Input: &actions.Input{Prompt: "Value (one line; press e later to edit)", Initial: valueOf, Check: anyValue, Exact: true, Hidden: true},
	})
}

func editKey() actions.Action {
	return onSeenKey(planEdit, actions.Action{
		ID: IDEditKey, Title: "Write key", Key: keymap.Key{Keys: "e", Help: "edit the value", Hint: true},
		Input: &actions.Input{Prompt: "New value", Initial: valueOf, Check: anyValue, Exact: true, Hidden: true},
	})
}

func deleteKey() actions.Action {
	return onSeenKey(planDeletion, actions.Action{
		ID: IDDeleteKey, Title: "Delete key", Key: keymap.Key{Keys: "ctrl+d ctrl+k", Help: "delete keys or a prefix"},
	})
}

func keyTarget(key string) actions.Target {
	return actions.Target{Kind: "Key", Resource: "keys", Name: key, UID: key}
}

func valueOf(t actions.Target) string { return t.Detail[detailValue] }

// anyValue accepts every value. etcd stores any bytes, and refuses values that are too large itself
// (--max-request-bytes).
func anyValue(actions.Target, string) error { return nil }

// riskOfWrite returns the risk of writing a key. Keys of Kubernetes are critical.
func riskOfWrite(c *cluster.Cluster, t actions.Target) actions.Risk {
	if ofKubernetes(c, t.Name) {
		return actions.Critical
	}
	return actions.Reversible
}

// ofKubernetes reports whether a key belongs to the API server.
func ofKubernetes(c *cluster.Cluster, key string) bool {
	if c.Etcd() == nil {
		return false
	}
	prefix := strings.TrimSuffix(c.Etcd().Prefix(), "/")
	return key == compactRevKey || key == prefix || strings.HasPrefix(key, prefix+"/")
}

// beneath explains why it is dangerous to write to etcd behind the API server's back.
func beneath(c *cluster.Cluster, t actions.Target, deleting bool) impact.Notes {
	switch {
	case t.Name == compactRevKey:
		return impact.Notes{impact.Warning.Says("The API servers use this key to coordinate compaction every 5 minutes. Changing or deleting the key causes one compaction to be repeated or skipped.")}
	case !ofKubernetes(c, t.Name):
		return nil
	}
	notes := impact.Notes{impact.Warning.Says("This key belongs to Kubernetes. Changing it bypasses the API server: no admission, validation, authorization or audit logging.")}
	if deleting {
		return append(notes, impact.Warning.Says("Finalizers and graceful termination are skipped, and dependents are garbage-collected later, if at all. "+
			"The object disappears from controllers and API server caches. Use kubectl delete instead if possible."))
	}
	return append(notes, impact.Warning.Says("API servers will serve the new value immediately, with its revision as resourceVersion. "+
		"An undecodable value breaks every list request for that kind, which stalls controllers."))
}

// oneKey makes the batch of one write for a target and an input. The notes of its plan describe the write.
type oneKey func(t actions.Target, input string) *Batch

// complete adds to an action what all actions on one key share.
func (batchFor oneKey) complete(a actions.Action) actions.Action {
	a = writingKeys(a)
	a.RiskOf = riskOfWrite
	a.Try = batchFor.preview
	a.Do = batchFor.do

	return a
}

func (batchFor oneKey) preview(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (actions.Preview, error) {
	p, _, err := batchFor(t, input).examine(ctx, c)
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		return p, actions.Refuse("denied by etcd: %v", err)
	}

	return p, err
}

func (batchFor oneKey) do(ctx context.Context, c *cluster.Cluster, r actions.Request) (string, error) {
	message, err := batchFor(r.Target, r.Input).do(ctx, c, r)
	if errors.Is(err, errSameValue) {
		return fmt.Sprintf("%s already has this value: nothing was sent", r.Target), nil
	}

	return message, err
}

// AsConfirmed returns the target of a deletion whose confirmation shows the value. The key then has to be as that shows it, and
// not as it was at the target's revision.
func AsConfirmed(t actions.Target) actions.Target {
	t.Detail = map[string]string{detailShown: "true"}
	return t
}

// seenKeyPlanner plans the write to a key. kv is nil if there is no such key.
type seenKeyPlanner func(t actions.Target, kv *mvccpb.KeyValue, value []byte) (batchPlan, error)

// onSeenKey completes an action that requires its key to be as it was at the mod revision in its target.
func onSeenKey(plan seenKeyPlanner, a actions.Action) actions.Action {
	batchFor := oneKey(func(t actions.Target, input string) *Batch {
		return &Batch{subject: subject{name: t.Name}, isForOneVersion: t.Detail[detailShown] == "", plan: plan.asSeen(t, input)}
	})

	a = batchFor.complete(a)

	// After a refusal, the dialog does not ask for confirmation.
	a.Try = func(ctx context.Context, c *cluster.Cluster, t actions.Target, input string) (actions.Preview, error) {
		p, err := batchFor.preview(ctx, c, t, input)
		if conflict, ok := errors.AsType[*actions.ConflictError](err); ok {
			return p, &actions.Refusal{Reason: conflict.Reason}
		}

		return p, err
	}

	return a
}

// asSeen returns a conflict if the key was created or deleted since the user saw it. One that has changed is stale.
func (decide seenKeyPlanner) asSeen(t actions.Target, input string) planner {
	return func(ctx context.Context, space *keySpace) (batchPlan, error) {
		seen, err := strconv.ParseInt(t.ResourceVersion, 10, 64)
		if err != nil || seen < 0 {
			return batchPlan{}, fmt.Errorf("%s: invalid mod revision %q: reload the key", t, t.ResourceVersion)
		}

		found, err := space.named(ctx, []string{t.Name})
		if err != nil {
			return batchPlan{}, err
		}

		kv := found[t.Name]
		change, advice := describeConflict(t.Name, seen, kv)
		conflict := &actions.ConflictError{Reason: change + "; nothing was sent" + advice}
		if existed := seen != 0; existed != (kv != nil) {
			return batchPlan{}, conflict
		}

		plan, err := decide(t, kv, []byte(input))
		isPinned := t.Detail[detailShown] == ""
		if isPinned && change != "" && !space.isAsShown(ctx, kv, seen) {
			plan.stale = []string{t.Name}
			plan.whyStale = conflict
		}

		return plan, err
	}
}

func planPut(t actions.Target, kv *mvccpb.KeyValue, value []byte) (batchPlan, error) {
	if kv != nil {
		return batchPlan{}, &actions.ConflictError{Reason: t.String() + " already exists; nothing was sent. Edit the key instead"}
	}

	return batchPlan{
		writes: []batchWrite{{key: t.Name, is: &keyState{value: value}}},
		notes:  impact.Notes{impact.Plan.Says(fmt.Sprintf("%s will be created in etcd with no lease (value size: %s).", t, valueSize(value)))},
	}, nil
}

func planEdit(t actions.Target, kv *mvccpb.KeyValue, value []byte) (batchPlan, error) {
	if kv == nil {
		return batchPlan{}, &actions.ConflictError{Reason: t.String() + " does not exist; nothing was sent. Create the key instead"}
	}
	if string(kv.Value) == string(value) {
		return batchPlan{}, errSameValue
	}

	// Without its lease, an Event, for example, would stay for ever.
	write := batchWrite{key: t.Name, was: kv, is: &keyState{value: value, lease: kv.Lease}}

	return batchPlan{writes: []batchWrite{write}, notes: impact.Notes{
		impact.Plan.Says(fmt.Sprintf("The value of %s will be replaced: size %s before, %s after.", t, valueSize(kv.Value), valueSize(value))),
		impact.Routine.Says(fmt.Sprintf("Your edit is based on revision %s. The key has been written %s. A later change is overwritten only if you include the key.", t.ResourceVersion, times(kv.Version))),
		write.leaseNote(),
	}}, nil
}

func planDeletion(t actions.Target, kv *mvccpb.KeyValue, _ []byte) (batchPlan, error) {
	if kv == nil {
		return batchPlan{}, &actions.ConflictError{Reason: t.String() + " does not exist; nothing was sent"}
	}

	return batchPlan{writes: []batchWrite{{key: t.Name, was: kv}}, notes: impact.Notes{
		impact.Plan.Says(fmt.Sprintf("%s will be deleted (%s). The key was created at revision %d and written %s, last at revision %d.",
			t, valueSize(kv.Value), kv.CreateRevision, times(kv.Version), kv.ModRevision)),
		impact.Routine.Says("fathom asks again if the key changes in the meantime. Its history stays readable until the next compaction."),
	}}, nil
}

// leaseNote is for a write that is no deletion.
func (w batchWrite) leaseNote() impact.Note {
	switch {
	case w.is.lease == 0 && w.was.GetLease() == 0:
		return impact.Routine.Says("The key has no lease.")
	case w.is.lease == 0:
		return impact.Plan.Says(fmt.Sprintf("The key will be detached from lease %x.", w.was.Lease))
	case w.keepsLease():
		return impact.Plan.Says(fmt.Sprintf("The key keeps lease %x and will be deleted when the lease expires.", w.is.lease))
	default:
		return impact.Plan.Says(fmt.Sprintf("The key gets lease %x and will be deleted when the lease expires.", w.is.lease))
	}
}

func valueSize(value []byte) string { return bytes(int64(len(value))) }

func times(n int64) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

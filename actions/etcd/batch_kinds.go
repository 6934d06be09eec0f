package etcd

import (
	gobytes "bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/internal/xslices"
	"fathom/watchers/etcd/codec"
)

// The actions of a [Batch], besides [IDDeleteKey].
const (
	IDCopyKeys   = "keys.copy"
	IDMoveKeys   = "keys.move"
	IDImportKeys = "keys.import"
	IDRestoreKey = "keys.restore"
	IDLeaseKeys  = "keys.lease"
	IDPutLeased  = "keys.put-leased"
)

// Stem returns what a copy replaces in the names of some spans: the one span's key, or else the level that all are under.
func Stem(spans []Span) string {
	if len(spans) == 0 {
		return ""
	}

	isLevel := func(prefix string) bool { return prefix == "" || strings.HasSuffix(prefix, codec.Separator) }

	stem := spans[0].Key
	for _, span := range spans[1:] {
		for !strings.HasPrefix(span.Key, stem) || !isLevel(stem) {
			stem = stem[:len(stem)-1]
		}
	}

	return stem
}

// readSelected returns the keys in some spans, and notes those that have changed since they were shown.
func (p *batchPlan) readSelected(ctx context.Context, space *keySpace, spans []Span) ([]*mvccpb.KeyValue, error) {
	shownAt := map[string]int64{}
	for _, span := range spans {
		if !span.IsPrefix {
			shownAt[span.Key] = span.ShownAt
		}
	}

	kvs, err := space.within(ctx, spans)
	written := xslices.Filter(kvs, func(kv *mvccpb.KeyValue) bool {
		shown := shownAt[string(kv.Key)]
		return shown != 0 && kv.ModRevision > shown
	})

	isAsShown := make([]bool, len(written))
	run.Each(ctx, run.MostAtOnce, written, func(i int, kv *mvccpb.KeyValue) { isAsShown[i] = space.isAsShown(ctx, kv, shownAt[string(kv.Key)]) })

	for i, kv := range written {
		if !isAsShown[i] {
			p.stale = append(p.stale, string(kv.Key))
		}
	}
	return kvs, err
}

// DeleteKeys returns the batch that deletes keys and prefixes.
func DeleteKeys(spans []Span) *Batch {
	return &Batch{id: IDDeleteKey, title: "Delete keys", subject: subjectOf(spans), plan: func(ctx context.Context, space *keySpace) (plan batchPlan, err error) {
		kvs, err := plan.readSelected(ctx, space, spans)
		for _, kv := range kvs {
			plan.writes = append(plan.writes, batchWrite{key: string(kv.Key), was: kv})
		}

		return plan, err
	}}
}

// CopyKeys returns the batch that copies keys to names in which to replaces the [Stem]. A copy shares the lease of its original.
func CopyKeys(spans []Span, to string) *Batch {
	return &Batch{id: IDCopyKeys, title: "Copy keys", subject: subjectOf(spans), plan: renaming{spans: spans, to: to}.plan}
}

// MoveKeys is like [CopyKeys], and deletes the originals.
func MoveKeys(spans []Span, to string) *Batch {
	return &Batch{id: IDMoveKeys, title: "Move keys", subject: subjectOf(spans), plan: renaming{spans: spans, to: to, isMove: true}.plan}
}

type renaming struct {
	spans  []Span
	to     string
	isMove bool
}

func (t renaming) plan(ctx context.Context, space *keySpace) (plan batchPlan, err error) {
	originals, err := plan.readSelected(ctx, space, t.spans)
	if err != nil {
		return plan, err
	}

	stem, isOriginal := Stem(t.spans), map[string]bool{}
	names := make([]string, len(originals))
	for i, kv := range originals {
		names[i] = t.to + strings.TrimPrefix(string(kv.Key), stem)
		isOriginal[string(kv.Key)] = true
	}

	for _, name := range names {
		if name == "" || isOriginal[name] {
			return plan, actions.Refuse("the new name %q is empty or is among the selected keys: enter another", name)
		}
	}

	existing, err := space.named(ctx, names)
	if err != nil {
		return plan, err
	}

	var leased, unmasked, overwritten []string
	for i, kv := range originals {
		is := &keyState{value: kv.Value, lease: kv.Lease, isSecret: space.masks(string(kv.Key), kv.Value)}
		if is.isSecret && !space.masks(names[i], kv.Value) {
			unmasked = append(unmasked, names[i])
		}
		if was := existing[names[i]]; was != nil && !gobytes.Equal(was.Value, kv.Value) {
			overwritten = append(overwritten, names[i])
		}
		if kv.Lease != 0 {
			leased = append(leased, names[i])
		}

		plan.writes = append(plan.writes, batchWrite{key: names[i], was: existing[names[i]], is: is, from: kv, beginsMove: t.isMove})
		if t.isMove {
			plan.writes = append(plan.writes, batchWrite{key: string(kv.Key), was: kv})
		}
	}

	plan.note(impact.Warning, "A different value will be overwritten in %s: %s.", overwritten)
	plan.note(impact.Plan, "The lease of the original is kept for %s: %s.", leased)
	plan.note(impact.Warning, "The new name does not show that the value is secret, so fathom will no longer mask %s: %s.", unmasked)
	return plan, nil
}

// masks reports whether a value is masked because of its key's name.
func (s *keySpace) masks(key string, value []byte) bool {
	return codec.IsSecretKey(key, s.cluster.Etcd().Prefix()) || mask.SecretAt(key, value)
}

// ImportKeys returns the batch that gives keys the values in a file. It deletes no key.
func ImportKeys(kvs []*mvccpb.KeyValue) *Batch {
	spans := make([]Span, len(kvs))
	for i, kv := range kvs {
		spans[i].Key = string(kv.Key)
	}

	return &Batch{id: IDImportKeys, title: "Import keys", subject: subjectOf(spans), plan: values(kvs).plan}
}

// RestoreKey returns the batch that gives a key the value of an earlier version.
func RestoreKey(version *mvccpb.KeyValue) *Batch {
	return &Batch{id: IDRestoreKey, title: "Restore key", subject: subject{name: string(version.GetKey())}, plan: values{version}.plan}
}

// values are wanted for their keys. A key that exists keeps its lease, and a new one gets its old lease if that still exists.
type values []*mvccpb.KeyValue

func (v values) plan(ctx context.Context, space *keySpace) (plan batchPlan, err error) {
	if len(v) > maxBatchKeys {
		return plan, space.hold(nil, len(v))
	}

	var names []string
	var leases []int64
	for _, kv := range v {
		names, leases = append(names, string(kv.Key)), append(leases, kv.Lease)
	}

	existing, err := space.named(ctx, names)
	if err != nil {
		return plan, err
	}
	alive, err := space.aliveLeases(ctx, leases)
	if err != nil {
		return plan, err
	}

	var emptied, unleased []string
	for i, kv := range v {
		was, is := existing[names[i]], &keyState{value: kv.Value}

		switch {
		case was != nil && gobytes.Equal(was.Value, kv.Value):
			plan.same = append(plan.same, names[i])
			continue
		case was != nil:
			is.lease = was.Lease
		case alive[kv.Lease]:
			is.lease = kv.Lease
		default:
			unleased = append(unleased, names[i])
		}

		if was != nil && len(kv.Value) == 0 { // as in the output of etcdctl get --keys-only
			emptied = append(emptied, names[i])
		}

		plan.writes = append(plan.writes, batchWrite{key: names[i], was: was, is: is})
	}

	plan.note(impact.Warning, "The value will be emptied for %s: %s.", emptied)
	plan.note(impact.Plan, "The value is already the same for %s: %s.", slices.Clone(plan.same))
	plan.note(impact.Warning, "The lease no longer exists for %s, which will never expire: %s.", unleased)
	return plan, nil
}

// Lease is one to attach keys to. The zero value is none.
type Lease struct {
	ID  int64         // of one that exists
	TTL time.Duration // of a new one
}

// LeaseKeys returns the batch that attaches keys to a lease, or detaches them.
func LeaseKeys(spans []Span, lease Lease) *Batch {
	return &Batch{id: IDLeaseKeys, title: "Set lease", subject: subjectOf(spans), grant: lease.TTL, plan: func(ctx context.Context, space *keySpace) (plan batchPlan, err error) {
		kvs, err := plan.readSelected(ctx, space, spans)
		if err != nil {
			return plan, err
		}

		for _, kv := range kvs {
			if lease.TTL > 0 || kv.Lease != lease.ID {
				plan.writes = append(plan.writes, batchWrite{key: string(kv.Key), was: kv, is: lease.stateWith(kv.Value), from: kv})
			} else {
				plan.same = append(plan.same, string(kv.Key))
			}
		}

		plan.notes, err = lease.describe(ctx, space)
		return plan, err
	}}
}

// CreateKey returns the batch that creates a key with a lease.
func CreateKey(key, value string, lease Lease) *Batch {
	return &Batch{id: IDPutLeased, title: "Create key", subject: subject{name: key}, grant: lease.TTL, isForOneVersion: true, plan: func(ctx context.Context, space *keySpace) (plan batchPlan, err error) {
		existing, err := space.named(ctx, []string{key})
		if err != nil {
			return plan, err
		}
		if len(existing) > 0 {
			return plan, actions.Refuse("Key %s already exists: set its lease instead", key)
		}

		plan.writes = []batchWrite{{key: key, is: lease.stateWith([]byte(value))}}
		plan.notes, err = lease.describe(ctx, space)
		return plan, err
	}}
}

func (l Lease) stateWith(value []byte) *keyState {
	return &keyState{value: value, lease: l.ID, isNewLease: l.TTL > 0}
}

func (l Lease) describe(ctx context.Context, space *keySpace) (impact.Notes, error) {
	switch alive, err := space.aliveLeases(ctx, []int64{l.ID}); {
	case err != nil:
		return nil, err
	case !alive[l.ID]:
		return nil, actions.Refuse("lease %x does not exist; see :etcd leases", uint64(l.ID))
	case l.TTL > 0:
		return impact.Notes{impact.Plan.Says(fmt.Sprintf("A new lease expires after %s. fathom does not renew it.", l.TTL))}, nil
	case l.ID != 0:
		return impact.Notes{impact.Plan.Says(fmt.Sprintf("The lease will be %x.", uint64(l.ID)))}, nil
	default:
		return impact.Notes{impact.Warning.Says("Without a lease, a lock or a registration stays until it is deleted.")}, nil
	}
}

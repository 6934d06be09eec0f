package etcd

import (
	gobytes "bytes"
	"crypto/sha256"
	"iter"
	"slices"
	"strconv"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	"fathom/internal/kube/impact"
)

// batchWrite gives a key a new state.
type batchWrite struct {
	key string
	was *mvccpb.KeyValue // nil if the key is created
	is  *keyState        // nil if the key is deleted

	from       *mvccpb.KeyValue // the key whose value it gets, or nil
	readAt     int64            // the revision at which was and from were read
	wasSecret  bool             // the old value is masked under the name that it came from
	beginsMove bool             // the next write takes the value from its original

	// These are set by [batchRecord.keep].
	kept *actions.BatchKey // nil if undo cannot revert the write
	loss writeLoss

	// These are set while the batch runs.
	isIncluded      bool // by the user's choice, whatever the selected key has
	conflicts       int  // how often etcd has rejected it
	comparesContent bool // and not the mod revision, because its key is being rewritten with the same value
}

type keyState struct {
	value      []byte
	lease      int64
	isNewLease bool // see Batch.grant
	isSecret   bool // the value is masked under the name that it comes from
}

func (w batchWrite) verb() string {
	switch {
	case w.is == nil:
		return "deleted"
	case w.was == nil:
		return "created"
	default:
		return "changed"
	}
}

// keepsLease reports whether a key exists before and after the write, with the same lease or without one.
func (w batchWrite) keepsLease() bool {
	return w.was != nil && w.is != nil && w.is.lease == w.was.Lease && !w.is.isNewLease
}

// makesExpire reports whether a key that exists will be deleted with a lease that it did not have.
func (w batchWrite) makesExpire() bool {
	if w.was == nil || w.is == nil {
		return false
	}

	isLeased := w.is.isNewLease || w.is.lease != 0
	return isLeased && !w.keepsLease()
}

// effects returns the actions on a single key that the write amounts to, for the user's rules.
func (w batchWrite) effects() []actions.RuleEffect {
	edit := actions.RuleEffect{Action: IDEditKey, On: keyTarget(w.key)}
	deletion := actions.RuleEffect{Action: IDDeleteKey, On: keyTarget(w.key)}

	switch {
	case w.is == nil:
		return []actions.RuleEffect{deletion}
	case w.was == nil:
		return []actions.RuleEffect{{Action: IDPutKey, On: keyTarget(w.key)}}
	case w.makesExpire():
		return []actions.RuleEffect{deletion, edit}
	default:
		return []actions.RuleEffect{edit}
	}
}

// hasSameContent reports whether two versions of a key differ in no more than their revisions. nil is an absent key.
func hasSameContent(a, b *mvccpb.KeyValue) bool {
	if a == nil || b == nil {
		return a == b
	}

	return a.Lease == b.Lease && gobytes.Equal(a.Value, b.Value)
}

// versionOf is equal for two versions of a key if [hasSameContent] is true.
func versionOf(kv *mvccpb.KeyValue) string {
	if kv == nil {
		return ""
	}

	digest := sha256.Sum256(kv.Value)
	return string(digest[:16]) + strconv.FormatInt(kv.Lease, 16)
}

func keyFact(key, part, version string) impact.Fact {
	return impact.Fact{Of: impact.Object{Kind: "Key", Name: key}, Part: part, Version: version}
}

// selectionFact is new for a key that the confirmation did not have at all.
func selectionFact(key string) impact.Fact { return keyFact(key, "selected", "") }

// stateFact is new if the write would replace another value or lease.
func (w batchWrite) stateFact() impact.Fact { return keyFact(w.key, w.verb(), versionOf(w.was)) }

// keyChange is the writes for one selected key: one, or the two of a move. etcd gets them in one transaction. kine gets them in
// their order, in which a value always has a key.
type keyChange []batchWrite

// changesOf yields parts of writes, and not copies.
func changesOf(writes []batchWrite) iter.Seq[keyChange] {
	return func(yield func(keyChange) bool) {
		for len(writes) > 0 {
			length := 1
			if writes[0].beginsMove && len(writes) > 1 {
				length = 2
			}

			if !yield(keyChange(writes[:length:length])) {
				return
			}
			writes = writes[length:]
		}
	}
}

// name returns the selected key, which for a copy is the original.
func (c keyChange) name() string {
	if c[0].from != nil {
		return string(c[0].from.Key)
	}

	return c[0].key
}

// sourceFact is new if the change would copy another value or lease.
func (c keyChange) sourceFact() impact.Fact { return keyFact(c.name(), "source", versionOf(c[0].from)) }

// rebased returns the change for the present versions of its keys, or nil if the key that it applies to is gone.
func (c keyChange) rebased(space *keySpace, now keyVersions) keyChange {
	c = slices.Clone(c)

	for i := range c {
		w := &c[i]
		w.was = now.of(*w)
		w.comparesContent = false

		if w.is == nil {
			if w.was == nil {
				return nil
			}
			continue
		}

		w.is = new(*w.is)
		source, isRead := now.byKey[c.name()]

		switch {
		case w.from == nil && w.was != nil: // an edited or imported key keeps its lease
			w.is.lease = w.was.Lease
		case w.from == nil || !isRead:
		case source == nil:
			return nil
		default:
			w.takeFrom(space, source, now.revision)
		}
	}

	return c
}

func (w *batchWrite) takeFrom(space *keySpace, source *mvccpb.KeyValue, revision int64) {
	w.from = source
	w.readAt = revision
	w.is.value = source.Value

	if w.beginsMove {
		w.is.lease = source.Lease
		w.is.isSecret = space.masks(string(source.Key), source.Value)
	}
}

package etcd

import (
	gobytes "bytes"
	"crypto/sha256"
	"encoding/json"
	"strconv"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/mask"
)

// maxRecordBytes is below the limit of the journal.
const maxRecordBytes = 3 << 20

// batchRecord decides what undo can restore of a batch, and what it cannot.
type batchRecord struct {
	cluster *cluster.Cluster
	secrets *mask.Masker

	// isOneKey means that the batch has one write. Only then can the user be asked to re-enter a masked value.
	isOneKey   bool
	isTooLarge bool // nothing is kept
}

// recordOf calls [batchRecord.keep] for all writes.
func recordOf(c *cluster.Cluster, writes []batchWrite) *batchRecord {
	r := &batchRecord{cluster: c, secrets: &mask.Masker{}, isOneKey: len(writes) == 1}

	size := 0
	for _, w := range writes {
		size += len(w.key) + len(w.was.GetValue())
		if w.is != nil {
			size += len(w.is.value)
		}
	}

	r.isTooLarge = size > maxRecordBytes && !r.isOneKey // for which keepValue has a limit and a reason
	if !r.isTooLarge {
		r.learn(writes)
	}
	for change := range changesOf(writes) {
		r.keep(change)
	}

	encoded, _ := json.Marshal(keptOf(writes)) // it has only bytes, texts and numbers
	r.isTooLarge = r.isTooLarge || len(encoded) > maxRecordBytes

	return r
}

func keptOf(writes []batchWrite) (all []*actions.BatchKey) {
	for _, w := range writes {
		if w.kept != nil {
			all = append(all, w.kept)
		}
	}

	return all
}

// holderOf returns the write after which a key has the old value of c[i], or nil. An equal value in another change does not
// count: that may be skipped, interrupted or undone without this one.
func (c keyChange) holderOf(i int) *batchWrite {
	if c[i].was == nil {
		return nil
	}

	for j := range c[:i+1] {
		if c[j].is != nil && gobytes.Equal(c[j].is.value, c[i].was.Value) {
			return &c[j]
		}
	}
	return nil
}

// keep gives each write of a change its entry in the record, and its loss.
func (r *batchRecord) keep(change keyChange) {
	for i := range change {
		w, holder := &change[i], change.holderOf(i)

		w.kept = nil
		w.loss = writeLoss{dropsValue: w.was != nil && holder == nil, isKubernetes: ofKubernetes(r.cluster, w.key)}
		if !r.isTooLarge {
			r.keepWrite(w, holder)
		}
	}
}

// keepWrite leaves kept nil if undo can do nothing with a write. holder may be nil.
func (r *batchRecord) keepWrite(w, holder *batchWrite) {
	if mask.Holds(w.key) {
		w.loss.isUnstored = true
		w.loss.why = "the key's name has a secret, which fathom does not store"
		return
	}

	kept := &actions.BatchKey{Name: []byte(w.key), WasLease: w.was.GetLease(), WasRevision: w.was.GetModRevision(), WasVersion: w.was.GetVersion(), IsMoved: w.beginsMove}
	if w.is != nil {
		kept.Is, _ = r.keepValue(w.key, w.is.value, w.is.isSecret)
		kept.IsLease = w.is.lease
	}
	if w.was != nil {
		isHeldAsSecret := holder != nil && holder.is.isSecret
		kept.Was, w.loss.why = r.keepValue(w.key, w.was.Value, w.wasSecret || isHeldAsSecret)
	}

	hasFrom := w.is != nil && w.from != nil && !mask.Holds(string(w.from.Key))
	if hasFrom && (w.beginsMove || kept.Is.Masked) {
		kept.From = w.from.Key
		kept.FromRevision = w.readAt
	}

	switch {
	case kept.Was == nil || !kept.Was.Masked:
	case holder != nil && !mask.Holds(holder.key):
		kept.WasAt = []byte(holder.key)
	default:
		w.loss.isUnstored = true
	}

	// A move's copy is needed even so, because it has the value of its original.
	canBeTyped := r.isOneKey && w.loss.why == ""
	if !w.loss.isUnstored || canBeTyped || w.beginsMove {
		w.kept = kept
	}
}

func (r *batchRecord) keepValue(key string, value []byte, isSecret bool) (kept *actions.KeyValue, whyNot string) {
	kept, whyNot = keepValue(r.cluster, key, value)
	kept = maskRepeated(kept, r.secrets)

	isTextUnused := kept.Masked && !r.isOneKey
	if isSecret || isTextUnused {
		return onlySize(value), whyNot
	}
	return kept, whyNot
}

func (r *batchRecord) isPossibleFor(target actions.Target) bool {
	return !r.isTooLarge && !mask.Holds(target.Name)
}

// undo returns the record of some writes.
func (r *batchRecord) undo(target actions.Target, writes []batchWrite, made progress) *actions.Undo {
	here := r.cluster.Recognition()
	undo := &actions.Undo{Target: target, Digests: actions.Digests{}, Batch: &actions.KeyBatch{
		Keys: keptOf(writes), EtcdID: strconv.FormatUint(here.EtcdID, 16), KubeUID: here.Etcd.UID, Done: made.done, Total: made.total,
	}}

	for _, w := range writes {
		if w.kept != nil && w.is != nil && w.kept.Is.Masked {
			undo.Digests[w.key] = sha256.Sum256(w.is.value)
		}
	}
	if Secrets(undo) != nil {
		undo.Lost = []string{valueField}
	}

	return undo
}

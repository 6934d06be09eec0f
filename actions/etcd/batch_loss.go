package etcd

import (
	"fmt"
	"slices"
	"strconv"

	"fathom/actions"
	"fathom/internal/figure"
	"fathom/internal/kube/impact"
	"fathom/internal/mask"
	"fathom/watchers/etcd/codec"
)

// writeLoss is what a write does that undo may be unable to revert.
type writeLoss struct {
	dropsValue   bool   // its change leaves the old value in no key
	isUnstored   bool   // the record lacks the key's name, or a part of its old value
	why          string // why the user cannot enter that again, or ""
	isKubernetes bool
}

// tooLargeFact stands for a batch without an undo record.
var tooLargeFact = impact.Fact{Part: "no undo record"}

// deletesLeased reports whether undo can restore a key only while its lease exists.
func (w batchWrite) deletesLeased() bool { return w.is == nil && w.was.Lease != 0 && w.loss.dropsValue }

// removesKey reports whether a key is deleted, now or with its new lease.
func (w batchWrite) removesKey() bool { return w.is == nil || w.makesExpire() }

// lossFacts has a fact for each reason for which the write requires typing the name.
func (w batchWrite) lossFacts() (facts impact.Facts) {
	if w.loss.isUnstored {
		facts = append(facts, keyFact(w.key, "unstored", versionOf(w.was)))
	}
	if w.deletesLeased() {
		facts = append(facts, keyFact(w.key, "leased", strconv.FormatInt(w.was.Lease, 16)))
	}
	if w.makesExpire() {
		facts = append(facts, keyFact(w.key, "expiring", ""))
	}
	if w.loss.isKubernetes {
		facts = append(facts, impact.Fact{Part: "bypasses the API server", Version: strconv.FormatBool(w.removesKey())})
	}

	return facts
}

func effectsOf(writes []batchWrite) (all []actions.RuleEffect) {
	for _, w := range writes {
		all = append(all, w.effects()...)
	}

	return all
}

// keysWhere returns the keys of the writes that meet a condition.
func keysWhere(writes []batchWrite, meets func(batchWrite) bool) (keys []string) {
	for _, w := range writes {
		if meets(w) {
			keys = append(keys, w.key)
		}
	}

	return keys
}

// loss is the safety check of the writes from which the record was made.
func (r *batchRecord) loss(writes []batchWrite) (loss actions.Loss) {
	add := func(format string, meets func(batchWrite) bool) {
		if keys := keysWhere(writes, meets); len(keys) > 0 {
			loss.Lines = append(loss.Lines, fmt.Sprintf(format, figure.Plural(len(keys), "key"), figure.Some(keys, mostSampled)))
		}
	}

	switch {
	case r.isTooLarge:
		loss = lossWithoutRecord(writes)
	case r.isOneKey:
		loss = r.lossOfOneKey(writes[0])
	default:
		add("Undo cannot restore %s, because fathom stores neither masked nor very large values: %s.", func(w batchWrite) bool { return w.loss.isUnstored })
		add("Undo cannot restore %s once the lease has expired: %s.", batchWrite.deletesLeased)
	}
	add("etcd deletes %s when the lease expires, which cannot be undone: %s.", batchWrite.makesExpire)

	bypasses := map[bool]bool{} // by whether it is a deletion
	for _, w := range writes {
		loss.Facts = append(loss.Facts, w.lossFacts()...)

		if w.loss.isKubernetes && !bypasses[w.removesKey()] {
			bypasses[w.removesKey()] = true
			loss.MustName = true
			loss.Notes = append(loss.Notes, beneath(r.cluster, keyTarget(w.key), w.removesKey())...)
		}
	}

	loss.Effects = effectsOf(writes)
	return loss
}

func lossWithoutRecord(writes []batchWrite) actions.Loss {
	text := "This cannot be undone: its keys and values exceed " + bytes(maxRecordBytes) + "."
	if dropped := keysWhere(writes, func(w batchWrite) bool { return w.loss.dropsValue }); len(dropped) > 0 {
		text += " " + figure.Plural(len(dropped), "value") + " will be lost at the next compaction; export them first."
	}

	return actions.Loss{Lines: []string{text}, Facts: impact.Facts{tooLargeFact}}
}

func (r *batchRecord) lossOfOneKey(w batchWrite) (loss actions.Loss) {
	if w.was == nil {
		return loss
	}

	switch {
	case !w.loss.isUnstored:
	case w.kept == nil:
		loss.Lines = []string{"The current value will be lost at the next compaction. Undo cannot restore it, because " + w.loss.why + "."}
	case !r.keepsAllSecrets(w) || mask.AllMasked(w.kept.Was.Text):
		loss.Lines = []string{"A masked value will be lost at the next compaction: fathom does not store it, so undo cannot restore it."}
	default:
		loss.Notes = impact.Notes{impact.Warning.Says("Undo cannot restore the value unless you enter its masked parts again.")}
	}

	if w.deletesLeased() {
		loss.Lines = append(loss.Lines, fmt.Sprintf("Undo cannot restore the key once lease %x has expired.", w.was.Lease))
	}

	return loss
}

// keepsAllSecrets reports whether the user can still find the old value's secrets in the new one.
func (r *batchRecord) keepsAllSecrets(w batchWrite) bool {
	if w.is == nil {
		return false
	}

	options := codec.Options{Prefix: r.cluster.Etcd().Prefix()}
	remaining := codec.Secrets(w.key, w.is.value, options)
	isGone := func(secret string) bool { return !slices.Contains(remaining, secret) }

	return len(remaining) > 0 && !slices.ContainsFunc(codec.Secrets(w.key, w.was.Value, options), isGone)
}

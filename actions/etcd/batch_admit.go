package etcd

import (
	"context"
	"slices"

	"fathom/actions"
	"fathom/internal/kube/impact"
)

// This file decides what becomes of a key that is no longer as its confirmation showed it.

// busyName is a key as [actions.Busy] names it.
func busyName(key string) string { return keyTarget(key).String() }

// newKeysName stands for all keys that appear after a confirmation.
func (b *Batch) newKeysName() string { return "new keys under " + b.name }

// outdating collects the changes for which the user has to be asked again.
type outdating struct{ names, news []string }

func (o *outdating) add(name, news string) {
	o.names = append(o.names, name)
	o.news = append(o.news, news)
}

// outdated returns nil if nothing was collected.
func (r *batchRun) outdated(found outdating) error {
	if len(found.news) == 0 {
		return nil
	}

	var offered []actions.Choice
	if r.noun != "" {
		offered = append(offered, actions.Skip)
	}
	if !r.record.isTooLarge {
		offered = append(offered, actions.Include)
	}

	done := ""
	if r.made.hasBegun() {
		done = r.made.describe()
	}

	return actions.OutdatedBy(actions.BusyParts(found.names, offered...), done, found.news...)
}

// skipsChanged is always true for an undo, which overwrites no other client's write.
func (r *batchRun) skipsChanged() bool { return r.isUndo || r.request.Busy().Choice == actions.Skip }

// hasChosen reports whether it is settled what becomes of at least some keys that change.
func (r *batchRun) hasChosen() bool { return r.isUndo || r.request.Busy().Choice != actions.Undecided }

func (r *batchRun) isFresh(facts ...impact.Fact) bool { return len(r.request.Fresh(facts)) > 0 }

// admit compares a plan with its confirmation, and queues the writes that this or the user's choice covers.
func (r *batchRun) admit(plan batchPlan) error {
	if r.record.isTooLarge && r.isFresh(tooLargeFact) {
		return actions.Outdated("The keys and values now exceed " + bytes(maxRecordBytes) + ", so the change cannot be undone.")
	}

	var found outdating
	for _, key := range plan.stale {
		if r.isFresh(staleFact(key)) && !r.skipsChanged() { // it must not drop out silently
			found.add(busyName(key), busyName(key)+" was written meanwhile.")
		}
	}

	for change := range changesOf(plan.writes) {
		changed := r.compare(change)

		switch {
		case len(changed.names) == 0:
			r.pending = append(r.pending, change...)
		case r.skipsChanged():
			r.skipped.add(skipChanged, change.name())
		case r.includes(changed.names):
			r.pending = append(r.pending, r.include(change)...)
		default:
			found.names = append(found.names, changed.names...)
			found.news = append(found.news, changed.news...)
		}
	}

	return r.outdated(found)
}

// compare returns what the confirmation did not show of a change.
func (r *batchRun) compare(change keyChange) (changed outdating) {
	name := change.name()

	isNew := r.isFresh(selectionFact(name))
	if isNew && !r.request.Busy().Includes(busyName(name)) {
		changed.add(r.newKeysName(), busyName(name)+" was created meanwhile.")
	}

	if len(changed.names) == 0 && r.isFresh(change.sourceFact()) {
		changed.add(busyName(name), busyName(name)+" was written meanwhile.")
	}

	for _, w := range change {
		// The choice for new keys does not reach a key that their copies would overwrite.
		isPartOfNew := isNew && (w.key == name || w.was == nil)

		switch {
		case isPartOfNew && len(changed.names) > 0:
		case slices.Contains(changed.names, busyName(w.key)):
		case r.isFresh(w.stateFact()), r.isFresh(w.lossFacts()...):
			changed.add(busyName(w.key), busyName(w.key)+" was written meanwhile.")
		}
	}

	return changed
}

func (r *batchRun) includes(names []string) bool {
	isLeft := func(name string) bool { return !r.request.Busy().Includes(name) }
	return !slices.ContainsFunc(names, isLeft)
}

// include returns the writes for a change that the user has included, or none if they would lose something that was not shown.
func (r *batchRun) include(change keyChange) keyChange {
	losesUnshown := func(w batchWrite) bool { return r.isFresh(w.lossFacts()...) }
	if r.record.isTooLarge || slices.ContainsFunc(change, losesUnshown) {
		r.skipped.add(skipUnrestorable, change.name())
		return nil
	}

	for i := range change {
		change[i].isIncluded = true
	}
	return change
}

// resolve returns what to send in place of a change whose keys were written after they were read. It returns nil if the change
// is dropped, and adds to found if the user has to be asked again.
func (r *batchRun) resolve(ctx context.Context, change keyChange, now keyVersions, found *outdating) keyChange {
	var changed outdating
	for _, w := range change {
		if kv := now.of(w); !hasSameContent(w.was, kv) {
			what, _ := describeConflict(w.key, w.was.GetModRevision(), kv)
			changed.add(busyName(w.key), what+".")
		}
	}

	if len(changed.names) == 0 {
		return r.retry(change.withRevisionsOf(r.space, now))
	}

	rebased := change.rebased(r.space, now)
	isAdmitted := func(name string) bool { return change[0].isIncluded && name == busyName(change.name()) }
	isIncluded := r.includes(slices.DeleteFunc(slices.Clone(changed.names), isAdmitted))

	switch {
	case r.made.isHalfMoved && r.hasChosen():
		r.skipped.add(skipHalfMoved, change.name())
	case r.isUndo:
		r.skipped.add(skipChanged, change.name())
	case rebased == nil && !r.made.isHalfMoved: // another client has deleted the key
	case r.skipsChanged():
		r.skipped.add(skipChanged, change.name())
	case isIncluded && r.request.CheckRules(ctx, actions.Loss{Effects: effectsOf(rebased)}) != nil:
		r.skipped.add(skipForbidden, change.name())
	case isIncluded:
		r.record.learn(rebased)
		r.record.keep(rebased)
		return r.retry(r.include(rebased))
	default:
		found.names = append(found.names, changed.names...)
		found.news = append(found.news, changed.news...)
	}

	return nil
}

// mostConflicts is how often a change is sent while other clients write its keys.
const mostConflicts = 8

func (r *batchRun) retry(change keyChange) keyChange {
	for i := range change {
		change[i].conflicts++
	}

	if len(change) > 0 && change[0].conflicts >= mostConflicts {
		r.skipped.add(skipTooBusy, change.name())
		return nil
	}
	return change
}

// withRevisionsOf is for keys that were rewritten with their values and leases. Over a slow link, that may happen during every
// round trip, so etcd is asked to compare the content instead.
func (c keyChange) withRevisionsOf(space *keySpace, now keyVersions) keyChange {
	const largestCompared = 64 << 10

	for i := range c {
		w, kv := &c[i], now.of(c[i])
		if kv.GetModRevision() == w.was.GetModRevision() {
			continue
		}

		w.was = kv
		w.comparesContent = !space.isKine() && len(kv.Value) <= largestCompared
		if w.kept != nil {
			w.kept.WasRevision = kv.ModRevision
			w.kept.WasVersion = kv.Version
		}
	}

	return c
}

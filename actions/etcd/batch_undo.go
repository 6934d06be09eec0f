package etcd

import (
	"fmt"
	"slices"

	"fathom/actions"
	"fathom/internal/kube/impact"
	"fathom/internal/mask"
)

// Secrets returns the old value of a key, masked, if the user has to complete it for [Back].
func Secrets(u *actions.Undo) map[string]string {
	kept := u.OneKey()
	if kept == nil || kept.Was == nil || !kept.Was.Masked {
		return nil
	}

	return map[string]string{valueField: kept.Was.Text}
}

func subjectOfUndo(u *actions.Undo) subject {
	s := subject{name: u.Target.Name, noun: u.Target.Detail[detailNoun]}
	if u.Batch != nil && len(u.Batch.Keys) > 0 {
		s.first = string(u.Batch.Keys[0].Name)
	}

	return s
}

// Back returns the action that undoes a change of keys, with its target and its input. secrets is [Secrets] in
// plaintext. It returns a *Refusal if that is missing.
func Back(u *actions.Undo, secrets map[string]string) (actions.Action, actions.Target, string, error) {
	undoes := actions.Undone{Action: u.Action, AuditID: u.AuditID}

	kept := u.OneKey()
	if kept == nil {
		batch := &Batch{id: "undo.keys", title: "Undo", subject: subjectOfUndo(u), undoes: undoes, isUndo: true, plan: planUndo(u, undoState.planAll)}
		return batch.Action(), batch.Target(), "", nil
	}

	target := keyTarget(string(kept.Name))
	value := string(kept.Was.Bytes())
	if Secrets(u) != nil {
		given, ok := secrets[valueField]
		if !ok || mask.Marked(given) {
			return actions.Action{}, target, "", actions.Refuse("fathom does not store secret values. To undo this, re-enter the masked value of %s.", target)
		}
		value = given
	}

	// The user's rules for what the undo does apply to it.
	id, amountsTo := "undo.edit", editKey()
	switch {
	case kept.Was == nil:
		id, amountsTo = "undo.delete", deleteKey()
	case kept.Is == nil:
		id, amountsTo = "undo.put", putKey()
		target.ResourceVersion = absent
	}

	batchFor := oneKey(func(t actions.Target, input string) *Batch {
		plan := planUndo(u, func(s undoState) (batchPlan, error) { return s.planOne(kept, []byte(input)) })
		return &Batch{subject: subject{name: t.Name}, isForOneVersion: true, plan: plan}
	})

	return batchFor.complete(actions.Action{
		ID: id, Title: "Undo", Undoes: undoes, Input: amountsTo.Input, AmountsTo: func(string) *actions.Action { return &amountsTo },
	}), target, value, nil
}

// planOne only ever overwrites what the change has written, so nothing else can be overwritten while its confirmation is open.
func (s undoState) planOne(kept *actions.BatchKey, value []byte) (batchPlan, error) {
	key := keyTarget(string(kept.Name))

	mayBeUnsent := kept.Revision == 0 && s.isUntouched(kept)
	switch why := s.changedSince(kept); {
	case mayBeUnsent:
		return batchPlan{}, actions.Refuse("%s is already in its previous state", key)
	case why != "":
		return batchPlan{}, &actions.ConflictError{Reason: fmt.Sprintf("%s %s: nothing was sent", key, s.describeChange(kept, why))}
	case !s.alive[kept.WasLease]: // without it, a lock or a registration would stay for ever
		return batchPlan{}, actions.Refuse("cannot undo: %s belonged to lease %x, which has expired", key, kept.WasLease)
	}

	write := s.revert(kept, value)
	plan := batchPlan{writes: []batchWrite{write}}
	switch {
	case write.is == nil:
		plan.notes = impact.Notes{impact.Plan.Says(key.String() + " will be deleted.")}
	case write.was == nil:
		plan.notes = impact.Notes{impact.Plan.Says(fmt.Sprintf("%s will be re-created (%s).", key, valueSize(value))), write.leaseNote()}
	default:
		plan.notes = impact.Notes{impact.Plan.Says(fmt.Sprintf("%s will get its previous value (%s).", key, valueSize(value))), write.leaseNote()}
	}

	s.notePresumed(&plan)
	return plan, nil
}

// describeChange completes a sentence about a key, for a result of [undoState.changedSince].
func (s undoState) describeChange(kept *actions.BatchKey, why string) string {
	switch kv := s.now[string(kept.Name)]; why {
	case skipDeleted:
		return "was deleted since this change"
	case skipRecreated:
		return fmt.Sprintf("was created again since this change, at revision %d", kv.CreateRevision)
	case skipUnproven:
		return fmt.Sprintf("has a masked value that another client may have written, at revision %d", kv.ModRevision)
	default:
		return fmt.Sprintf("was written since this change, at revision %d", kv.ModRevision)
	}
}

// revert returns the write that gives a key its old state, with this value.
func (s undoState) revert(kept *actions.BatchKey, value []byte) batchWrite {
	write := batchWrite{key: string(kept.Name), was: s.now[string(kept.Name)]}
	write.wasSecret = isWhollyMasked(kept.Is)
	if kept.Was != nil {
		write.is = &keyState{value: value, lease: kept.WasLease, isSecret: isWhollyMasked(kept.Was)}
	}

	return write
}

// isWhollyMasked is true of a value that may not look like a secret under its present name. It accepts nil.
func isWhollyMasked(v *actions.KeyValue) bool { return v != nil && v.Masked && mask.AllMasked(v.Text) }

// planAll takes back the writes that were made and still stand. It leaves all other keys as they are.
func (s undoState) planAll() (plan batchPlan, err error) {
	isOriginal := map[string]bool{}
	for _, kept := range s.record.Batch.Keys {
		if kept.IsMoved {
			isOriginal[string(kept.From)] = true
		}
	}

	for _, kept := range slices.Backward(s.record.Batch.Keys) {
		switch {
		case kept.IsMoved:
			s.planMoveBack(&plan, kept)
		case !isOriginal[string(kept.Name)]:
			plan.add(s.reversalOf(kept))
		}
	}

	s.notePresumed(&plan)
	return plan, nil
}

// reversal is what undo does with one key. Without a write and a reason, the key is already as before.
type reversal struct {
	key    string
	write  *batchWrite
	whyNot string
}

func (p *batchPlan) add(r reversal) {
	p.skipped.add(r.whyNot, r.key)
	if r.write != nil {
		p.writes = append(p.writes, *r.write)
	}
}

// reversalOf accepts nil.
func (s undoState) reversalOf(kept *actions.BatchKey) reversal {
	if kept == nil || s.isUntouched(kept) {
		return reversal{}
	}

	r := reversal{key: string(kept.Name)}
	value, whyUnknown := s.oldValue(kept)

	switch whyChanged := s.changedSince(kept); {
	case whyChanged != "":
		r.whyNot = whyChanged
	case whyUnknown != "":
		r.whyNot = whyUnknown
	case !s.alive[kept.WasLease]:
		r.whyNot = skipExpired
	default:
		r.write = new(s.revert(kept, value))
		r.write.from = s.now[string(kept.WasAt)]
	}

	return r
}

// planMoveBack takes a value from its copy only in one change with giving it to the original.
func (s undoState) planMoveBack(plan *batchPlan, copied *actions.BatchKey) {
	removal := s.reversalOf(copied)
	restore := s.reversalOf(s.byName[string(copied.From)])
	original := s.now[string(copied.From)]

	// An interrupted move or undo leaves the value in both keys. Rewriting the original proves that it still has the value.
	if removal.write != nil && hasSameContent(original, removal.write.was) {
		is := &keyState{value: original.Value, lease: original.Lease, isSecret: copied.Is.Masked}
		restore = reversal{write: &batchWrite{key: string(copied.From), was: original, is: is}}
	}

	switch isMovedBack := original != nil && s.isUntouched(copied); {
	case isMovedBack && restore.write == nil:
		return
	case removal.write != nil && restore.write == nil:
		removal = reversal{key: removal.key, whyNot: skipWithoutHome}
	case removal.write != nil:
		restore.write.beginsMove = true
		restore.write.from = removal.write.was
	}

	plan.add(restore)
	plan.add(removal)
}

func (s undoState) notePresumed(plan *batchPlan) {
	isPresumed := func(w batchWrite) bool { return s.evidence[s.byName[w.key]] == presumed }

	plan.note(impact.Warning, "The change was interrupted, and fathom cannot prove that it wrote the masked value of %s. "+
		"Each was written exactly once since, so undo takes it for its own: %s.", keysWhere(plan.writes, isPresumed))
}

package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
)

// batchRun sends the writes of one request. Before each transaction, the undo record on disk has all its writes as they are
// sent, so the run can be killed at any point.
type batchRun struct {
	*Batch
	request actions.Request
	space   *keySpace
	record  *batchRecord

	sent     []batchWrite // known to be made
	pending  []batchWrite // in the order of sending
	skipped  skips
	made     progress
	revision int64 // of the last transaction that was made

	transactions int  // that were made
	isRecorded   bool // the record on disk has pending as it is now
	recordIsDue  time.Time
}

func (b *Batch) do(ctx context.Context, c *cluster.Cluster, request actions.Request) (string, error) {
	plan, space, err := b.read(ctx, c, request.Busy())
	if err != nil {
		return "", err
	}

	r := &batchRun{Batch: b, request: request, space: space, record: recordOf(c, plan.writes), skipped: plan.skipped}
	if err := r.admit(plan); err != nil {
		return "", err
	}
	if err := request.CheckRules(ctx, actions.Loss{Effects: effectsOf(r.pending)}); err != nil {
		return "", err
	}
	if err := r.grantLease(ctx); err != nil {
		return "", err
	}

	r.made = progress{verb: b.verb(), total: progress{}.after(r.pending).done}
	if err := r.sendAll(ctx); err != nil {
		return "", err
	}

	return r.result()
}

func (r *batchRun) sendAll(ctx context.Context) error {
	// In the end, the record has only what was written or is in doubt, or else undo would re-create a key that another client
	// has deleted.
	var doubtful []batchWrite
	defer func() {
		r.pending = doubtful
		if r.made.canBeUndone {
			r.request.KeepAfter(r.undo())
		}
	}()

	for len(r.pending) > 0 {
		if r.request.Stopping() || ctx.Err() != nil {
			return &actions.StoppedError{Reason: "stopped: " + r.made.describeEnd()}
		}
		if err := r.keepRecord(); err != nil {
			return err
		}

		txn := &transaction{writes: r.space.firstTransaction(r.pending), before: r.made}
		r.request.Tell(r.made.String(), 0, 0) // the numbers would be shown as bytes
		r.request.NoteVerifier(txn.verify)

		if now, hasChanged := r.rereadOriginal(ctx, txn); hasChanged {
			if err := r.noteConflict(ctx, txn, now); err != nil {
				return err
			}
			continue
		}

		resp, err := txn.commit(ctx, r.space)

		switch {
		case err != nil && actions.Judge(err).Ambiguous:
			doubtful = txn.writes
		case err != nil:
			err = r.noteRefusal(txn, err)
		case resp.Succeeded:
			r.noteMade(txn, resp.GetHeader().GetRevision())
		default:
			err = r.noteConflict(ctx, txn, txn.versionsIn(resp))
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// keepRecord writes the undo record if it lacks a pending write. It also saves the progress, in at most a tenth of the time.
func (r *batchRun) keepRecord() error {
	began := time.Now()
	isCurrent := r.isRecorded && began.Before(r.recordIsDue)
	if isCurrent || !r.record.isPossibleFor(r.Target()) {
		return nil
	}

	if undo := r.undo(); len(undo.Batch.Keys) > 0 {
		err := r.request.Keep(undo)

		switch {
		case err == nil:
			r.made.canBeUndone = true
		case !r.made.hasBegun():
			return err
		case !r.isRecorded:
			return &actions.StoppedError{Reason: "stopped, because the undo record cannot be written: " + r.made.describeEnd()}
		}
	}

	r.isRecorded = true
	r.recordIsDue = began.Add(10 * time.Since(began))

	return nil
}

// undo returns the record of what was sent and what is pending.
func (r *batchRun) undo() *actions.Undo {
	number := r.transactions
	for rest := r.pending; len(rest) > 0; number++ {
		txn := r.space.firstTransaction(rest)
		for _, w := range txn {
			if w.kept != nil {
				w.kept.Transaction = number
			}
		}
		rest = rest[len(txn):]
	}

	return r.record.undo(r.Target(), slices.Concat(r.sent, r.pending), r.made)
}

func (r *batchRun) noteMade(txn *transaction, revision int64) {
	for _, w := range txn.writes {
		if w.kept != nil {
			w.kept.Revision = revision
		}
	}

	r.sent = append(r.sent, txn.writes...)
	r.pending = r.pending[len(txn.writes):]
	r.made = r.made.after(txn.writes)
	r.revision = revision
	r.transactions++
}

// noteRefusal goes on with smaller transactions if that can help.
func (r *batchRun) noteRefusal(txn *transaction, err error) error {
	isTooLarge := r.space.limit.shrink(extentOf(txn.writes), err)
	isOneChange := progress{}.after(txn.writes).done <= 1

	switch {
	case isTooLarge && !isOneChange:
		r.isRecorded = false
	case isTooLarge && r.isUndo: // the other keys can still go back
		r.skipped.add(skipTooLarge, keyChange(txn.writes).name())
		r.replace(txn, nil)
	default:
		return fmt.Errorf("%w; %s", err, r.made.describeEnd())
	}

	return nil
}

// rereadOriginal is for a move on kine, whose copy cannot require that the original is unchanged. If keys are known to be
// busy, it would otherwise copy an old value, and then fail to delete the original.
func (r *batchRun) rereadOriginal(ctx context.Context, txn *transaction) (now keyVersions, hasChanged bool) {
	if !r.space.isKine() || !txn.writes[0].beginsMove || !r.hasChosen() {
		return now, false
	}

	original := r.pending[1]
	now, err := r.space.readLatest(ctx, original.key)

	return now, err == nil && now.of(original).GetModRevision() != original.was.GetModRevision()
}

// noteConflict queues a rejected transaction's writes again, as far as their keys allow. Those with a conflict go first, while
// what was read of them is fresh.
func (r *batchRun) noteConflict(ctx context.Context, txn *transaction, now keyVersions) error {
	isWritten := func(w batchWrite) bool { return now.of(w).GetModRevision() != w.was.GetModRevision() }

	outcome := "; etcd rejected the write, and " + r.made.describeEnd()
	if !slices.ContainsFunc(r.wholeChangesOf(txn), isWritten) {
		return &actions.ConflictError{Reason: "A key was modified concurrently" + outcome}
	}
	if w := txn.writes[0]; r.isForOneVersion && !r.mayGoOn(w, now) {
		change, advice := describeConflict(w.key, w.was.GetModRevision(), now.of(w))
		return &actions.ConflictError{Reason: change + outcome + advice}
	}

	var retried, others []batchWrite
	var found outdating

	for change := range changesOf(r.wholeChangesOf(txn)) {
		if slices.ContainsFunc(change, isWritten) {
			retried = append(retried, r.resolve(ctx, change, now, &found)...)
		} else {
			others = append(others, change...)
		}
	}

	if err := r.outdated(found); err != nil {
		return err
	}

	r.replace(txn, append(retried, others...))
	return nil
}

// wholeChangesOf returns the writes of a transaction. On kine, it adds the deletion that follows a copy.
func (r *batchRun) wholeChangesOf(txn *transaction) []batchWrite {
	if last := txn.writes[len(txn.writes)-1]; last.beginsMove {
		return r.pending[:len(txn.writes)+1]
	}

	return txn.writes
}

// mayGoOn reports whether a batch for one version of a key can be sent to the present one.
func (r *batchRun) mayGoOn(w batchWrite, now keyVersions) bool {
	kv := now.of(w)
	isIncluded := kv != nil && r.request.Busy().Includes(busyName(w.key))

	return isIncluded || hasSameContent(w.was, kv)
}

// replace puts other writes in the place of a transaction that was not made.
func (r *batchRun) replace(txn *transaction, writes []batchWrite) {
	old := r.wholeChangesOf(txn)
	r.made.total += progress{}.after(writes).done - progress{}.after(old).done
	r.made.isHalfMoved = r.made.isHalfMoved && len(writes) > 0

	r.pending = r.pending[len(old)-len(writes):] // there are never more than before
	copy(r.pending, writes)
	r.isRecorded = false
}

// result names the skipped keys in further lines, which stay on screen.
func (r *batchRun) result() (string, error) {
	const mostNamed = 20

	skipped := r.skipped.sentences("Skipped", mostNamed)
	if len(r.sent) == 0 {
		return "", &actions.ConflictError{Reason: strings.Join(append([]string{"No key was left to change."}, skipped...), " ")}
	}

	message := describeResult(r.sent, r.revision)
	if len(skipped) > 0 {
		message += "; skipped " + figure.Plural(r.skipped.count(), "key") + "\n" + strings.Join(skipped, "\n")
	}
	return message, nil
}

// grantLease leaves nothing behind if the batch fails, because a lease without keys expires.
func (r *batchRun) grantLease(ctx context.Context) error {
	if r.grant == 0 || len(r.pending) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, actions.WriteTimeout)
	defer cancel()

	lease, err := r.space.member.Lease().LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(r.grant / time.Second)})
	if err != nil {
		return actions.Settled(fmt.Errorf("grant a lease through %s: %w", r.space.member.Endpoint, rpctypes.Error(err)))
	}

	for _, w := range r.pending {
		w.is.lease = lease.ID
		if w.kept != nil {
			w.kept.IsLease = lease.ID
		}
	}
	return nil
}

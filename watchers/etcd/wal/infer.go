package wal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// ErrNoHistory means that the log proves nothing about the revisions before a checkpoint.
var ErrNoHistory = errors.New("the WAL has no earlier revisions")

// Infer returns the history before a checkpoint, as far back as the log proves each write and its revision. A key that was
// written in that time is [Unknown] before its first write, unless that created it.
func (l *Log) Infer(ctx context.Context, end Checkpoint) (*History, error) {
	attempts, err := l.traceAttempts(ctx, end)
	if err != nil {
		return nil, err
	}

	return l.inferFromRuns(splitRuns(attempts), end)
}

// splitRuns cuts the attempts at each incomprehensible one.
func splitRuns(attempts []attempt) (runs [][]attempt) {
	start := 0
	for i := range attempts {
		if attempts[i].outcome == incomprehensible {
			runs = append(runs, attempts[start:i])
			start = i + 1
		}
	}

	return append(runs, attempts[start:])
}

// inferFromRuns finds the run that contains the checkpoint. It tries the newest first: each run has taken revisions from the
// checkpoint, so an earlier one can seem to reach it.
func (l *Log) inferFromRuns(runs [][]attempt, end Checkpoint) (*History, error) {
	var ofNewest error
	for _, run := range slices.Backward(runs) {
		history, err := l.inferFromRun(run, end)
		if err == nil {
			return history, nil
		}
		ofNewest = cmp.Or(ofNewest, err)
	}

	return nil, ofNewest
}

func (l *Log) inferFromRun(attempts []attempt, end Checkpoint) (*History, error) {
	from, writes := numberWrites(attempts, end.Revision)
	if from == 0 || from >= end.Revision {
		return nil, ErrNoHistory
	}
	if last := from + int64(len(writes)); last < end.Revision {
		return nil, fmt.Errorf("%w: it ends at revision %d, before %d", ErrMismatch, last, end.Revision)
	}

	h := newHistory(l, from)
	for _, w := range writes[:end.Revision-from] {
		h.addAttempt(w)
	}
	h.ExactFrom = h.To

	for name, revision := range end.Keys {
		if h.byName[name] != nil {
			continue
		}
		if revision > from {
			return nil, fmt.Errorf("%w at revision %d", ErrMismatch, revision)
		}

		h.key(name).Versions = []Version{{Revision: revision, Place: InBase}}
	}

	if err := h.confirm(end); err != nil {
		return nil, err
	}
	return h, nil
}

// numberWrites returns the attempts that made the revisions after from, one each, until a revision is reached or the log ends.
//
// Each write adds one revision. So between two attempts whose revisions are known, the count says whether the uncertain ones
// succeeded. Where it does not decide that, or does not add up, everything earlier is dropped. After the last
// known revision, all are taken to have succeeded: the checkpoint refutes that if it is wrong.
func numberWrites(attempts []attempt, until int64) (from int64, writes []*attempt) {
	var pending []*attempt // since the last known revision

	for i := range attempts {
		a := &attempts[i]
		reached := from + int64(len(writes))

		switch {
		case from != 0 && reached >= until:
			return from, writes

		case a.revision == 0:
			pending = append(pending, a)

		case a.outcome == uncertain && (from == 0 || a.revision <= reached): // it failed, or nothing tells

		default:
			between, decided := settle(pending, a.revision-reached-1)
			passesCheckpoint := a.revision > until && reached+int64(len(pending)) >= until

			switch {
			case from != 0 && decided:
				writes = append(append(writes, between...), a)
			case from != 0 && passesCheckpoint: // the doubt may lie beyond it, as at the end of the log
				return from, append(writes, pending...)
			default:
				from, writes = a.revision, writes[:0]
			}
			pending = pending[:0]
		}
	}

	return from, append(writes, pending...)
}

// settle returns the attempts that succeeded, if their number leaves no choice.
func settle(attempts []*attempt, count int64) ([]*attempt, bool) {
	if int64(len(attempts)) == count {
		return attempts, true
	}

	var certain []*attempt
	for _, a := range attempts {
		if a.outcome == succeeded {
			certain = append(certain, a)
		}
	}

	return certain, int64(len(certain)) == count
}

// addAttempt adds the next revision.
func (h *History) addAttempt(a *attempt) {
	h.To++
	if a.expiresUnseen {
		h.LeasedFrom = h.To
	}

	for _, op := range a.ops {
		key := h.key(op.key)
		if len(key.Versions) == 0 && op.replaces != 0 {
			key.Versions = []Version{{Revision: min(max(op.replaces, 0), h.From), Place: Unknown}}
		}

		version := Version{Revision: h.To, Place: Deleted, clock: a.entry.clock}
		if op.put != deletion {
			version.Place = InLog
			version.Created = key.At(h.To).Place == Deleted
			version.at = a.entry.at
			version.at.put = uint16(op.put)
		}

		h.addWrite(key, version)
	}
}

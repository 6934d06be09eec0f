package wal

import (
	"context"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// attempt is an entry that has changed keys, or may have.
type attempt struct {
	entry *entry
	ops   []attemptOp
	// revision is that of the key after this entry, as a later compare names it; 0 if none does.
	revision int64
	outcome  outcome
	// expiresUnseen means that it revokes a lease from before the log, whose keys are not all known.
	expiresUnseen bool
}

type outcome uint8

const (
	succeeded outcome = iota
	uncertain
	failed
	incomprehensible // nothing before it can be connected to what follows
)

// attemptOp is the put or deletion of one key.
type attemptOp struct {
	key string
	// replaces is the revision of the version before: 0 if there was none, or unknownRevision.
	replaces int64
	put      int // the position in [putsOf], or deletion
}

const (
	unknownRevision = -1
	deletion        = -1
)

// keyTrace is what the entries so far have shown of a key.
type keyTrace struct {
	exists       bool
	highest      int64 // of the mod_revisions that were compared with
	highestCount int64 // of the versions that were compared with, plus one
	last         int   // the position of its latest attempt, or none
	attempts     int
	lease        int64
}

const none = -1

// tracer judges each entry by what the log says of its key alone.
//
// A client compares with a revision that it has read, and each successful write gives the key a higher one. So the first compare
// with a revision succeeds, and names the revision of the write before it; repeats fail. Only a key's first entry in the log is
// uncertain, because it may repeat one that is gone.
type tracer struct {
	log      *Log
	end      Checkpoint
	attempts []attempt
	keys     map[string]*keyTrace
	leases   map[int64]*leaseTrace
	alarms   alarms
}

type leaseTrace struct {
	granted, revoked bool // within the log
	keys             map[string]bool
}

// traceAttempts returns the entries that may have changed keys, oldest first.
func (l *Log) traceAttempts(ctx context.Context, end Checkpoint) ([]attempt, error) {
	t := &tracer{log: l, end: end, attempts: make([]attempt, 0, len(l.entries)), alarms: alarms{}}
	t.forget()

	for i := range l.entries {
		if i%progressEvery == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}

		switch e := &l.entries[i]; e.kind {
		case conditionalPut, conditionalDelete:
			t.traceConditionalWrite(e)
		case otherRequest:
			if err := t.traceRequest(e); err != nil {
				return nil, err
			}
		}
	}

	t.settleFirstWrites()
	return t.attempts, nil
}

func (t *tracer) forget() {
	t.keys = map[string]*keyTrace{}
	t.leases = map[int64]*leaseTrace{}
}

func (t *tracer) key(name string) *keyTrace {
	if t.keys[name] == nil {
		t.keys[name] = &keyTrace{last: none}
	}

	return t.keys[name]
}

func (t *tracer) lease(id int64) *leaseTrace {
	if t.leases[id] == nil {
		t.leases[id] = &leaseTrace{keys: map[string]bool{}}
	}

	return t.leases[id]
}

func (t *tracer) traceConditionalWrite(e *entry) {
	name := t.log.keys[e.key]
	isPut := e.kind == conditionalPut
	if t.alarms.refuse(isPut) || e.lease != 0 && t.lease(e.lease).revoked || !isPut && e.compared == 0 {
		return
	}

	result := t.judgeCompare(t.key(name), e.compared)
	if result == failed {
		return
	}

	op := attemptOp{key: name, replaces: e.compared}
	if !isPut {
		op.put = deletion
	}

	t.attempts = append(t.attempts, attempt{entry: e, outcome: result})
	t.addOp(op, e.lease)
}

// judgeCompare returns the outcome of comparing a key's mod_revision, and notes what that says of the write before.
func (t *tracer) judgeCompare(key *keyTrace, compared int64) outcome {
	if compared != 0 && compared <= key.highest {
		return failed
	}
	key.highest = max(key.highest, compared)

	if key.last == none {
		return uncertain
	}
	last := &t.attempts[key.last]

	switch {
	case compared == 0 && last.outcome == uncertain && last.entry.kind == otherRequest: // the key may or may not exist
		return uncertain
	case compared == 0 && !key.exists:
		return succeeded
	case compared == 0 && last.outcome == uncertain && last.entry.compared != 0: // that update may have found no key
		return uncertain
	case compared == 0:
		return failed
	case key.exists:
		last.revision = compared
		return succeeded
	case last.outcome == uncertain: // the key has outlived that deletion, unless it was deleted before the log
		return uncertain
	default:
		return failed
	}
}

// addOp adds an operation to the latest attempt.
func (t *tracer) addOp(op attemptOp, lease int64) {
	position := len(t.attempts) - 1
	t.attempts[position].ops = append(t.attempts[position].ops, op)

	key := t.key(op.key)
	if key.lease != 0 {
		delete(t.lease(key.lease).keys, op.key)
	}
	if lease != 0 {
		t.lease(lease).keys[op.key] = true
	}

	key.exists = op.put != deletion
	key.lease = lease
	key.last = position
	key.attempts++
}

func (t *tracer) traceRequest(e *entry) error {
	request, err := t.log.readRequest(e.at)
	if err != nil {
		return err
	}

	switch txn := asTxn(request); {
	case request.GetAlarm() != nil:
		t.traceAlarm(e, request.GetAlarm())
	case t.alarms.refuse(len(putsOf(txn)) > 0 || request.GetLeaseGrant() != nil):
	case txn != nil:
		t.traceTxn(e, txn)
	case request.GetLeaseGrant() != nil:
		lease := t.lease(request.GetLeaseGrant().GetID())
		lease.granted, lease.revoked = true, false
	case request.GetLeaseRevoke() != nil:
		t.traceRevoke(e, t.lease(request.GetLeaseRevoke().GetID()))
	}

	return nil
}

func (t *tracer) traceAlarm(e *entry, request *pb.AlarmRequest) {
	if request.GetAction() == pb.AlarmRequest_DEACTIVATE && !t.alarms[alarmOf(request)] {
		t.attempts = t.attempts[:0] // they were refused, by an alarm from before the log
		t.forget()
		t.giveUp(e)
	}

	t.alarms.apply(request)
}

func (t *tracer) giveUp(e *entry) {
	t.settleFirstWrites()
	t.attempts = append(t.attempts, attempt{entry: e, outcome: incomprehensible})
	t.forget()
}

func (t *tracer) traceRevoke(e *entry, lease *leaseTrace) {
	if lease.revoked || lease.granted && len(lease.keys) == 0 {
		lease.revoked = true
		return
	}

	revoke := attempt{entry: e, expiresUnseen: !lease.granted}
	if len(lease.keys) == 0 {
		revoke.outcome = uncertain
	}
	t.attempts = append(t.attempts, revoke)

	for _, name := range slices.Sorted(maps.Keys(lease.keys)) {
		t.addOp(attemptOp{key: name, replaces: unknownRevision, put: deletion}, 0)
	}
	lease.revoked = true
}

// traceTxn handles the API server's compactor, and other clients such as etcdctl.
func (t *tracer) traceTxn(e *entry, txn *pb.TxnRequest) {
	if slices.ContainsFunc(txn.GetFailure(), isWrite) || slices.ContainsFunc(txn.GetSuccess(), isComplexWrite) {
		t.giveUp(e)
		return
	}
	if !slices.ContainsFunc(txn.GetSuccess(), isWrite) || slices.ContainsFunc(txn.GetCompare(), t.repeatsVersion) {
		return
	}

	puts := putsOf(txn)
	result := uncertain
	if len(txn.GetCompare()) == 0 && len(puts) > 0 && !slices.ContainsFunc(puts, t.mayLackLease) {
		result = succeeded
	}
	t.attempts = append(t.attempts, attempt{entry: e, outcome: result})

	for _, op := range txn.GetSuccess() {
		if put := op.GetRequestPut(); put != nil {
			t.addOp(attemptOp{key: string(put.GetKey()), replaces: unknownRevision, put: slices.Index(puts, put)}, put.GetLease())
		} else if removal := op.GetRequestDeleteRange(); removal != nil {
			t.addOp(attemptOp{key: string(removal.GetKey()), replaces: unknownRevision, put: deletion}, 0)
		}
	}
}

// mayLackLease reports whether etcd may have refused a put, and with it the whole transaction.
func (t *tracer) mayLackLease(put *pb.PutRequest) bool {
	lease := t.lease(put.GetLease())
	return put.GetLease() != 0 && (!lease.granted || lease.revoked)
}

// repeatsVersion reports whether a compare is with a version that an earlier one has used up, as between API servers that compact.
func (t *tracer) repeatsVersion(compare *pb.Compare) bool {
	if compare.GetTarget() != pb.Compare_VERSION || compare.GetResult() != pb.Compare_EQUAL || string(compare.GetKey()) != compactionKey {
		return false
	}

	key := t.key(compactionKey)
	repeats := compare.GetVersion() < key.highestCount
	key.highestCount = max(key.highestCount, compare.GetVersion()+1)

	return repeats
}

// compactionKey is never deleted, so its version only grows (k8s.io/apiserver, pkg/storage/etcd3/compact.go).
const compactionKey = "compact_rev_key"

func isWrite(op *pb.RequestOp) bool { return op.GetRequestRange() == nil }

// isComplexWrite reports whether the effect of an operation depends on more than the existence of one key.
func isComplexWrite(op *pb.RequestOp) bool {
	put := op.GetRequestPut()
	return op.GetRequestTxn() != nil || len(op.GetRequestDeleteRange().GetRangeEnd()) > 0 || put.GetIgnoreValue() || put.GetIgnoreLease()
}

// settleFirstWrites takes the revision of a key that was written only once from etcd. That tells a create from one that got 409.
func (t *tracer) settleFirstWrites() {
	for name, key := range t.keys {
		if key.attempts != 1 || !key.exists || t.end.Keys[name] <= key.highest {
			continue
		}

		if only := &t.attempts[key.last]; only.entry.kind == conditionalPut {
			only.revision = t.end.Keys[name]
		}
	}
}

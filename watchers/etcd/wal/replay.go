package wal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Base is etcd's state after a Raft entry, as a snapshot has it.
type Base struct {
	Index    uint64 // the database's consistent_index
	Revision int64
	Keys     map[string]KeyState
	Leases   []int64
	Alarms   []*pb.AlarmMember
	Value    func(key string) ([]byte, error)
}

// KeyState is what etcd keeps of a key besides its value. It is zero for a key that does not exist.
type KeyState struct{ CreateRevision, ModRevision, Version, Lease int64 }

// ErrOutOfReach means that the log lacks the entry after a base.
var ErrOutOfReach = errors.New("the WAL does not reach back to it")

// EmptyBase returns the state of a new cluster.
func EmptyBase() Base { return Base{Revision: 1} }

// Replay applies the entries after a base, by the rules of etcd's server/etcdserver/apply and txn, up to a checkpoint.
// It fails with [ErrMismatch] if that does not give the checkpoint's state, as for a snapshot of another cluster.
func (l *Log) Replay(ctx context.Context, base Base, end Checkpoint) (*History, error) {
	if !l.Follows(base.Index) {
		return nil, ErrOutOfReach
	}

	r := newReplay(l, base)
	for i := base.Index + 1 - l.first; i < uint64(len(l.entries)) && r.history.To < end.Revision; i++ {
		if i%progressEvery == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err := r.apply(&l.entries[i]); err != nil {
			return nil, err
		}
	}

	if err := r.history.confirm(end); err != nil {
		return nil, err
	}
	return r.history, nil
}

// replay is etcd's state machine without the values.
type replay struct {
	log     *Log
	base    Base
	history *History

	keys   map[string]KeyState
	leases map[int64]map[string]bool // with their keys
	alarms alarms

	entry   *entry // being applied
	changed bool   // by that entry, which then gets a revision
}

func newReplay(log *Log, base Base) *replay {
	r := &replay{
		log:     log,
		base:    base,
		history: newHistory(log, base.Revision),
		keys:    make(map[string]KeyState, len(base.Keys)),
		leases:  map[int64]map[string]bool{},
		alarms:  alarms{},
	}

	for _, id := range base.Leases {
		r.leases[id] = map[string]bool{}
	}
	for _, active := range base.Alarms {
		r.alarms[alarm{member: active.GetMemberID(), kind: active.GetAlarm()}] = true
	}
	for name, state := range base.Keys {
		r.setState(name, state)
		r.history.key(name).Versions = []Version{{Revision: state.ModRevision, Place: InBase, Created: state.Version == 1}}
	}

	return r
}

func (r *replay) apply(e *entry) (err error) {
	r.entry, r.changed = e, false

	switch e.kind {
	case conditionalPut, conditionalDelete:
		r.applyConditionalWrite()
	case otherRequest:
		err = r.applyRequest()
	}

	if r.changed {
		r.history.To++
	}
	return err
}

func (r *replay) applyConditionalWrite() {
	e := r.entry
	name := r.log.keys[e.key]

	switch {
	case r.alarms.refuse(e.kind == conditionalPut), r.keys[name].ModRevision != e.compared:
	case e.kind == conditionalDelete:
		r.delete(name)
	case r.hasLease(e.lease):
		r.put(name, e.lease, Version{Place: InLog, at: e.at})
	}
}

func (r *replay) applyRequest() error {
	request, err := r.log.readRequest(r.entry.at)
	if err != nil {
		return err
	}

	switch txn := asTxn(request); {
	case request.GetAlarm() != nil:
		r.alarms.apply(request.GetAlarm())

	case r.alarms.refuse(len(putsOf(txn)) > 0 || request.GetLeaseGrant() != nil):

	case txn != nil:
		return r.applyTxn(txn)

	case request.GetLeaseGrant() != nil:
		const maxTTL = 9_000_000_000 // lease.MaxLeaseTTL
		if grant := request.GetLeaseGrant(); !r.hasLease(grant.GetID()) && grant.GetTTL() <= maxTTL {
			r.leases[grant.GetID()] = map[string]bool{}
		}

	case request.GetLeaseRevoke() != nil:
		id := request.GetLeaseRevoke().GetID()
		for _, name := range slices.Sorted(maps.Keys(r.leases[id])) {
			r.delete(name)
		}
		delete(r.leases, id)
	}

	return nil
}

func (r *replay) applyTxn(txn *pb.TxnRequest) error {
	ops, err := r.chooseOps(txn)
	if err != nil || slices.ContainsFunc(ops, r.isInvalid) {
		return err
	}

	puts := putsOf(txn)
	for _, op := range ops {
		if deletion := op.GetRequestDeleteRange(); deletion != nil {
			for _, name := range r.keysIn(deletion.GetKey(), deletion.GetRangeEnd()) {
				r.delete(name)
			}
		}

		if put := op.GetRequestPut(); put != nil {
			r.applyPut(put, slices.Index(puts, put))
		}
	}

	return nil
}

func (r *replay) applyPut(put *pb.PutRequest, position int) {
	name := string(put.GetKey())

	value := Version{Place: InLog, at: r.entry.at}
	value.at.put = uint16(position)
	if put.GetIgnoreValue() {
		value = r.history.key(name).At(r.history.To)
	}

	lease := put.GetLease()
	if put.GetIgnoreLease() {
		lease = r.keys[name].Lease
	}

	r.put(name, lease, value)
}

// chooseOps returns the operations that a transaction executes. Nested ones compare with the state before all of them.
func (r *replay) chooseOps(txn *pb.TxnRequest) ([]*pb.RequestOp, error) {
	branch := txn.GetSuccess()
	for _, compare := range txn.GetCompare() {
		holds, err := r.holds(compare)
		if err != nil {
			return nil, err
		}
		if !holds {
			branch = txn.GetFailure()
		}
	}

	var ops []*pb.RequestOp
	for _, op := range branch {
		nested, err := r.chooseOps(op.GetRequestTxn())
		if err != nil {
			return nil, err
		}
		ops = append(append(ops, op), nested...)
	}

	return ops, nil
}

// isInvalid reports whether an operation makes its whole transaction fail.
func (r *replay) isInvalid(op *pb.RequestOp) bool {
	put := op.GetRequestPut()
	_, exists := r.keys[string(put.GetKey())]
	return !r.hasLease(put.GetLease()) || !exists && (put.GetIgnoreValue() || put.GetIgnoreLease())
}

func (r *replay) holds(compare *pb.Compare) (bool, error) {
	names := r.keysIn(compare.GetKey(), compare.GetRangeEnd())
	if len(names) == 0 {
		return compare.GetTarget() != pb.Compare_VALUE && satisfies(compare, KeyState{}, nil), nil
	}

	for _, name := range names {
		var value []byte
		if compare.GetTarget() == pb.Compare_VALUE {
			var err error
			if value, err = r.value(name); err != nil {
				return false, err
			}
		}

		if !satisfies(compare, r.keys[name], value) {
			return false, nil
		}
	}

	return true, nil
}

func satisfies(compare *pb.Compare, state KeyState, value []byte) bool {
	var order int
	switch compare.GetTarget() {
	case pb.Compare_VALUE:
		order = bytes.Compare(value, compare.GetValue())
	case pb.Compare_CREATE:
		order = cmp.Compare(state.CreateRevision, compare.GetCreateRevision())
	case pb.Compare_MOD:
		order = cmp.Compare(state.ModRevision, compare.GetModRevision())
	case pb.Compare_VERSION:
		order = cmp.Compare(state.Version, compare.GetVersion())
	case pb.Compare_LEASE:
		order = cmp.Compare(state.Lease, compare.GetLease())
	}

	switch compare.GetResult() {
	case pb.Compare_EQUAL:
		return order == 0
	case pb.Compare_NOT_EQUAL:
		return order != 0
	case pb.Compare_GREATER:
		return order > 0
	case pb.Compare_LESS:
		return order < 0
	}
	return true
}

func (r *replay) value(name string) ([]byte, error) {
	version := r.history.key(name).At(r.history.To)
	if version.Place == InBase {
		return r.base.Value(name)
	}

	return r.history.Value(version)
}

// keysIn returns the existing keys of a range in a request, in order.
func (r *replay) keysIn(key, rangeEnd []byte) []string {
	from, end := string(key), string(rangeEnd)
	if end == "" {
		if _, exists := r.keys[from]; exists {
			return []string{from}
		}
		return nil
	}

	var names []string
	for name := range r.keys {
		if name >= from && (name < end || end == "\x00") {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

func (r *replay) hasLease(id int64) bool { return id == 0 || r.leases[id] != nil }

// put writes a key. Of value, only the place counts.
func (r *replay) put(name string, lease int64, value Version) {
	revision := r.history.To + 1
	was := r.keys[name]
	delete(r.leases[was.Lease], name)

	r.setState(name, KeyState{CreateRevision: cmp.Or(was.CreateRevision, revision), ModRevision: revision, Version: was.Version + 1, Lease: lease})
	r.record(name, Version{Place: value.Place, at: value.at, Created: was.Version == 0})
}

func (r *replay) setState(name string, state KeyState) {
	r.keys[name] = state
	if attached := r.leases[state.Lease]; attached != nil {
		attached[name] = true
	}
}

func (r *replay) delete(name string) {
	was, exists := r.keys[name]
	if !exists {
		return
	}

	delete(r.leases[was.Lease], name)
	delete(r.keys, name)
	r.record(name, Version{Place: Deleted})
}

func (r *replay) record(name string, version Version) {
	version.Revision = r.history.To + 1
	version.clock = r.entry.clock

	r.history.addWrite(r.history.key(name), version)
	r.changed = true
}

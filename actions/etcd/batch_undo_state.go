package etcd

import (
	gobytes "bytes"
	"context"
	"crypto/sha256"
	"math"
	"slices"
	"strconv"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/run"
)

// undoState is what an undo decides on: which of a record's writes were made, and which still stand.
type undoState struct {
	record *actions.Undo
	byName map[string]*actions.BatchKey
	now    map[string]*mvccpb.KeyValue
	alive  map[int64]bool

	firstUnsent int                         // the first transaction that provably was not made
	evidence    map[*actions.BatchKey]proof // for the keys that exist and were given a value
}

// proof says whether a key has the value that the batch wrote.
type proof uint8

const (
	disproven proof = iota
	unproven
	presumed // see [undoState.presume]
	proven
)

// planUndo returns a planner that reads the keys and leases of a record, and passes them to decide.
func planUndo(u *actions.Undo, decide func(undoState) (batchPlan, error)) planner {
	return func(ctx context.Context, space *keySpace) (batchPlan, error) {
		if err := checkCluster(space.cluster.RecognizeEtcd(ctx), u.Batch); err != nil {
			return batchPlan{}, err
		}

		state := undoState{record: u, byName: map[string]*actions.BatchKey{}}
		var names []string
		var leases []int64
		for _, kept := range u.Batch.Keys {
			state.byName[string(kept.Name)] = kept
			names = append(names, string(kept.Name))
			leases = append(leases, kept.WasLease)
		}
		for _, kept := range u.Batch.Keys {
			if kept.From != nil && state.byName[string(kept.From)] == nil {
				names = append(names, string(kept.From))
			}
		}

		var err error
		if state.now, err = space.named(ctx, names); err != nil {
			return batchPlan{}, err
		}
		if state.alive, err = space.aliveLeases(ctx, leases); err != nil {
			return batchPlan{}, err
		}

		state.firstUnsent = state.findFirstUnsent()
		state.evidence = state.proveAll(ctx, space)

		return decide(state)
	}
}

func checkCluster(here *cluster.Recognition, batch *actions.KeyBatch) error {
	isOtherEtcd := strconv.FormatUint(here.EtcdID, 16) != batch.EtcdID
	isOtherKube := batch.KubeUID != "" && here.Etcd.UID != "" && batch.KubeUID != here.Etcd.UID

	if isOtherEtcd || isOtherKube {
		return actions.Refuse("this change was made in another etcd cluster (%s): connect to it first", batch.EtcdID)
	}

	return nil
}

// findFirstUnsent is for an interrupted batch. Its transactions were sent in order, so one key that it has not reached rules
// out all later writes too, even if another client has made the same since.
func (s undoState) findFirstUnsent() int {
	for _, kept := range s.record.Batch.Keys {
		kv := s.now[string(kept.Name)]
		if kept.Revision != 0 || kv == nil {
			continue
		}

		wasNeverDeleted := kv.CreateRevision != 0 && kv.CreateRevision <= kept.WasRevision
		hasSurvived := kept.Is == nil && wasNeverDeleted
		if kv.ModRevision == kept.WasRevision || hasSurvived {
			return kept.Transaction
		}
	}

	return math.MaxInt
}

func (s undoState) isUnsent(kept *actions.BatchKey) bool {
	return kept.Revision == 0 && kept.Transaction >= s.firstUnsent
}

func (s undoState) proveAll(ctx context.Context, space *keySpace) map[*actions.BatchKey]proof {
	written := slices.DeleteFunc(slices.Clone(s.record.Batch.Keys), func(kept *actions.BatchKey) bool {
		return kept.Is == nil || s.now[string(kept.Name)] == nil || s.isUnsent(kept)
	})

	proofs := make([]proof, len(written))
	run.Each(ctx, run.MostAtOnce, written, func(i int, kept *actions.BatchKey) { proofs[i] = s.prove(ctx, space, kept) })

	evidence := make(map[*actions.BatchKey]proof, len(written))
	for i, kept := range written {
		evidence[kept] = proofs[i]
	}
	return evidence
}

// prove compares a key with what the batch wrote. The record has no masked value and no hash of one, so for such a value it
// needs the memory of this process, the key's revision, or another version in etcd.
func (s undoState) prove(ctx context.Context, space *keySpace, kept *actions.BatchKey) proof {
	kv := s.now[string(kept.Name)]
	digest, hasDigest := s.record.Digests[string(kept.Name)]

	switch {
	case !kept.Is.Masked:
		return proofThat(gobytes.Equal(kv.Value, kept.Is.Bytes()))
	case hasDigest:
		return proofThat(digest == sha256.Sum256(kv.Value))
	case kept.Revision == kv.ModRevision:
		return proven
	case kept.Revision != 0:
		written := space.versionAt(ctx, string(kept.Name), kept.Revision)
		return proofThat(written != nil && gobytes.Equal(kv.Value, written.Value))
	case kept.From == nil:
		return s.presume(space, kept)
	}

	if source := space.versionAt(ctx, string(kept.From), kept.FromRevision); source != nil {
		return proofThat(gobytes.Equal(kv.Value, source.Value))
	}

	source := s.now[string(kept.From)]
	if source != nil && source != kv && gobytes.Equal(kv.Value, source.Value) {
		return proven
	}
	return s.presume(space, kept)
}

func proofThat(isEqual bool) proof {
	if isEqual {
		return proven
	}

	return disproven
}

// presume is the last resort for a write whose answer was never recorded. A key that was written exactly once since, with a
// value of the right size, is taken to have it. The confirmation names such keys.
func (s undoState) presume(space *keySpace, kept *actions.BatchKey) proof {
	kv := s.now[string(kept.Name)]

	masked, _ := keepValue(space.cluster, string(kept.Name), kv.Value)
	looksAlike := kept.Is.Text == onlySize(kv.Value).Text || kept.Is.Text == masked.Text
	isWrittenOnce := kv.Version == kept.WasVersion+1 && (kept.Was == nil || kv.CreateRevision <= kept.WasRevision)

	switch {
	case !looksAlike:
		return disproven
	case isWrittenOnce:
		return presumed
	default:
		return unproven
	}
}

// isUntouched reports whether an interrupted batch has not reached a key, or the key is as before anyway.
func (s undoState) isUntouched(kept *actions.BatchKey) bool {
	kv := s.now[string(kept.Name)]

	switch {
	case s.isUnsent(kept):
		return true
	case kept.Was == nil || kv == nil:
		return kept.Was == nil && kv == nil
	case kv.Lease != kept.WasLease:
		return false
	case kept.Was.Masked:
		return kv.ModRevision == kept.WasRevision || gobytes.Equal(kept.WasAt, kept.Name)
	default:
		return gobytes.Equal(kv.Value, kept.Was.Bytes())
	}
}

// changedSince says how a key differs from what the batch has left, or returns "".
func (s undoState) changedSince(kept *actions.BatchKey) (why string) {
	switch kv := s.now[string(kept.Name)]; {
	case kept.Is == nil && kv == nil:
		return ""
	case kept.Is == nil:
		return skipRecreated
	case kv == nil:
		return skipDeleted
	case kv.Lease != kept.IsLease || s.evidence[kept] == disproven:
		return skipWritten
	case s.evidence[kept] == unproven:
		return skipUnproven
	default:
		return ""
	}
}

// oldValue returns what a key had before the batch, or why that is not known.
func (s undoState) oldValue(kept *actions.BatchKey) (value []byte, whyNot string) {
	if kept.Was == nil || !kept.Was.Masked {
		return kept.Was.Bytes(), ""
	}

	holder := s.byName[string(kept.WasAt)]
	switch {
	case holder == nil:
		return nil, skipUnstored
	case s.evidence[holder] < presumed:
		return nil, skipHolderGone
	default:
		return s.now[string(kept.WasAt)].Value, ""
	}
}

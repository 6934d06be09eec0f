package keys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/watchers/etcd/codec"
)

// Revision is one state of a key that etcd has kept, or its deletion. It does not contain the value; use [Reader.GetAt]
// to read it.
type Revision struct {
	Revision       int64 // mod_revision, or the revision that deleted the key
	CreateRevision int64 // 0 for a deletion
	Version        int64 // number of writes since the key was created; 0 if unknown (kine)
	Lease          int64 // 0 if there is none
	Deleted        bool
	Size           int // of the value, in bytes
	codec.Summary
	// Seen is the latest revision at which the key was read in this state. If Revision itself has been compacted, this
	// one can still be read.
	Seen int64
	// At is when it was written according to managedFields, or zero if they do not say.
	At time.Time
	// SameBy means that managedFields do not show who made this change. By is then the author of an earlier change.
	SameBy bool
	// Changed is what changed in an object of Kubernetes. It is nil if that is unknown, or if it is not such an object.
	Changed *changes.Change
	// First means that the previous state has been compacted, so it is unknown what changed.
	First bool
	// Object is the object in this state, if First is set. It is nil if it cannot be decoded.
	Object map[string]any
}

// Created reports whether this revision created the key.
func (r *Revision) Created() bool { return !r.Deleted && r.CreateRevision == r.Revision }

// after sets what this revision changed compared to the previous one. before is empty if the key did not exist, or if
// the previous state is unknown.
func (r *Revision) after(before *Revision, ctx context.Context, end HistoryEnd) {
	r.First = end.Reached && before.Revision == 0 && !r.Deleted && !r.Created()
	r.At = r.By.At
	if r.Object != nil && before.Object != nil {
		c := changes.Between(before.Object, r.Object, ctx.Err)
		r.Changed = &c
		w, ok := changes.Writer(before.Object, r.Object)
		if r.SameBy = !ok && !r.By.At.IsZero(); ok {
			r.By = codec.Writer{Manager: w.Manager, Operation: w.Operation, Subresource: w.Subresource, At: w.At}
			r.At = w.At
		} else if len(c.What) > 0 {
			r.At = time.Time{}
		}
	}
	if !r.First {
		r.Object = nil
	}
}

// HistoryEnd says where a key's history ends, or where the search for it ended.
type HistoryEnd struct {
	Reached bool
	Why     string // a sentence without the full stop
	// Compacted is the revision before which etcd has deleted everything. It is 0 if nothing was compacted, or if it
	// was not requested.
	Compacted int64
	// Unseen is the number of revisions that were not searched for an earlier deletion of the key; see
	// [History.LookThrough].
	Unseen int64
}

// HistoryPage is a part of a key's history.
type HistoryPage struct {
	Source
	Revisions []Revision // newest first
	End       HistoryEnd
}

const (
	// maxHistoryBytes limits the total size of the values that are read for one page.
	maxHistoryBytes = 16 << 20
	// lookThrough is how many revisions are searched for deletions of a key by default. A watch that starts at an old
	// revision makes the member read every revision since then, of all keys, while holding its lock
	// (server/storage/mvcc/watchable_store.go, syncWatchers).
	lookThrough = 25_000
	// deletionsTimeout limits this search on one member, and progressEvery is the interval between two requests for its
	// progress.
	deletionsTimeout = 8 * time.Second
	progressEvery    = 50 * time.Millisecond
)

// History goes through the revisions of a key, from the newest back to the last compaction. It is not safe for
// concurrent use.
//
// It needs one read for each revision of the key. A read at a given revision returns the state at or before it, and the
// next read uses its mod_revision minus one. Each read costs the member one index lookup, and it does not have to go
// through the revisions of other keys. Only where the key did not exist, a filtered watch searches for its deletions.
// So that these reads do not all wait for each other, most are made in advance; see [readAhead].
type History struct {
	keys *Reader
	key  string

	at        int64 // the next revision to read; 0 for the newest
	newest    int64 // revision of the key space at the beginning
	held      *Revision
	deletions []int64 // ascending, from revision from on
	from      int64   // deletions are known from this revision on; 0 if not searched yet
	through   int64   // how many revisions may be searched for deletions
	end       HistoryEnd
	ahead     readAhead
}

// History returns the history of a key. It sends nothing yet.
func (k *Reader) History(key string) *History {
	history := &History{keys: k, key: key, through: lookThrough}
	if !k.Paced() {
		history.through = math.MaxInt64
	}

	return history
}

// LookThrough sets how many of the newest revisions may be searched for deletions. Use it if [HistoryEnd.Unseen] says
// that some were skipped. One member has to read that many revisions, of about a kilobyte each.
func (h *History) LookThrough(revisions int64) {
	if revisions > h.through {
		h.through, h.from, h.deletions = revisions, 0, nil
		h.end = HistoryEnd{}
	}
}

// Next returns the next revisions, at most limit and [MaxPage], or fewer if their values are large. If ctx ends, it
// returns what has been read so far without an error. After an error, Next continues where it stopped.
func (h *History) Next(ctx context.Context, limit int) (HistoryPage, error) {
	p := HistoryPage{End: h.end}
	limit = min(max(limit, 1), MaxPage)
	size := 0
	for !h.end.Reached && len(p.Revisions) < limit && size < maxHistoryBytes {
		h.ahead.fill(ctx, h.keys, h.key, h.at, limit-len(p.Revisions))

		r, src, err := h.step(ctx)
		if err != nil && len(p.Revisions) > 0 && ctx.Err() != nil {
			break
		}
		if err != nil {
			return p, fmt.Errorf("reading the history of key %q: %w", h.key, err)
		}
		p.Source = src
		size += r.Size
		// A revision is returned once the previous one is known.
		if h.held != nil {
			h.held.after(&r, ctx, h.end)
			p.Revisions = append(p.Revisions, *h.held)
			h.held = nil
		}
		if r.Revision != 0 {
			h.held = &r
		}
	}
	p.End = h.end
	return p, nil
}

// step reads one revision. It returns an empty one at the end of the history.
func (h *History) step(ctx context.Context) (Revision, Source, error) {
	r, src, err := h.ahead.read(ctx, h.keys, h.key, h.at)
	switch {
	case errors.Is(err, rpctypes.ErrCompacted) && h.at != 0: // at 0, the reader's own revision is gone
		compacted, err := h.keys.compacted(ctx, h.key)
		if err != nil {
			return Revision{}, src, err
		}
		h.end = HistoryEnd{Reached: true, Compacted: compacted, Why: fmt.Sprintf("history before revision %d has been compacted", compacted)}
		return Revision{}, src, nil
	case err != nil:
		return Revision{}, src, err
	}
	h.newest = cmp.Or(h.newest, r.GetHeader().GetRevision())
	h.at = cmp.Or(h.at, src.Revision)
	if len(r.Kvs) == 0 {
		rev, err := h.deleted(ctx)
		return rev, src, err
	}
	kv := r.Kvs[0]
	out := Revision{Revision: kv.ModRevision, CreateRevision: kv.CreateRevision, Version: kv.Version, Lease: kv.Lease,
		Size: len(kv.Value), Summary: codec.Summarize(kv.Value), Seen: h.at, Object: codec.Object(kv.Value)}
	if h.at = kv.ModRevision - 1; h.at < 1 {
		h.end = HistoryEnd{Reached: true, Why: "the key has no earlier versions"}
	}
	return out, src, nil
}

// deleted finds the last deletion of the key at or before h.at, where the key did not exist.
func (h *History) deleted(ctx context.Context) (Revision, error) {
	if h.from == 0 {
		compacted, err := h.keys.compacted(ctx, h.key)
		if err != nil {
			return Revision{}, err
		}
		from := max(compacted, h.newest-h.through+1, 1)
		if from <= h.at {
			if h.deletions, err = h.keys.deletions(ctx, h.key, from, h.newest); err != nil {
				return Revision{}, err
			}
		}
		h.from = from
		h.end.Compacted = compacted
	}
	// The deletions are sorted. Those after h.at have been passed already.
	i, _ := slices.BinarySearch(h.deletions, h.at+1)
	if i == 0 {
		compacted := h.end.Compacted
		h.end = HistoryEnd{Reached: true, Compacted: compacted}
		switch oldest := max(compacted, 1); {
		case h.from > oldest:
			h.end.Unseen = min(h.from, h.at+1) - oldest
			h.end.Why = fmt.Sprintf("history before revision %d was not searched: that would require reading %d more revisions",
				min(h.from, h.at+1), h.end.Unseen)
		case compacted > 0:
			h.end.Why = fmt.Sprintf("no earlier version found; history before revision %d has been compacted", compacted)
		default:
			h.end.Why = "the key has no earlier versions"
		}
		return Revision{}, nil
	}
	out := Revision{Revision: h.deletions[i-1], Seen: h.at, Deleted: true}
	h.at = out.Revision - 1
	return out, nil
}

// GetAt returns a key as it was at a revision. The error matches [ErrNoKey] if the key did not exist, and
// rpctypes.ErrCompacted if etcd has deleted the revision.
func (k *Reader) GetAt(ctx context.Context, key string, revision int64) (KV, error) {
	r, src, err := k.rangeOn(ctx, &pb.RangeRequest{Key: []byte(key), Revision: revision})
	switch {
	case errors.Is(err, rpctypes.ErrCompacted):
		return KV{Source: src}, fmt.Errorf("reading key %q at revision %d: the revision was compacted during the read (%w)", key, revision, err)
	case err != nil:
		return KV{Source: src}, fmt.Errorf("reading key %q at revision %d: %w", key, revision, err)
	case len(r.Kvs) == 0:
		return KV{Source: src}, fmt.Errorf("reading key %q from %s at revision %d: %w", key, src.Member, revision, ErrNoKey)
	}
	return newKV(r.Kvs[0], src), nil
}

// compactedInStore returns the revision before which etcd has deleted everything, or 0 if nothing was compacted.
func (k *Reader) compactedInStore(ctx context.Context, key string) (int64, error) {
	if k.file != nil {
		return k.file.Info().Compacted, nil
	}

	rev, _, err := oneOf(ctx, k, deletionsTimeout, func(ctx context.Context, m *cluster.Member) (int64, error) {
		return m.Compacted(ctx, string(from(key)))
	})
	if err != nil {
		return 0, fmt.Errorf("reading the compacted revision: %w", err)
	}
	return rev, nil
}

// deletionsInStore is [Reader.deletions] without the past.
func (k *Reader) deletionsInStore(ctx context.Context, key string, from, upTo int64) ([]int64, error) {
	if k.file != nil {
		return k.file.DeletionsOf(key), nil
	}

	revs, _, err := oneOf(ctx, k, deletionsTimeout, func(ctx context.Context, m *cluster.Member) (revs []int64, _ error) {
		err := eachDeletion(ctx, m, Range{From: key}, from, upTo, func(d Deletion) { revs = append(revs, d.Revision) })
		return revs, err
	})
	if err != nil {
		return nil, fmt.Errorf("searching for deletions of key %q since revision %d: %w", key, from, err)
	}
	return revs, nil
}

// eachDeletion passes on the deletions from a revision on, oldest first, and at least up to upTo. A range without an End is one key.
func eachDeletion(ctx context.Context, m *cluster.Member, keys Range, from, upTo int64, take func(Deletion)) error {
	ctx, w, end := m.Watcher(ctx)
	defer end()
	ch := w.Watch(ctx, keys.From, clientv3.WithRange(keys.End), clientv3.WithRev(from), clientv3.WithFilterPut(), clientv3.WithCreatedNotify())
	wait, lastHeard := progressDelay(ctx, m), time.Now()
	ask := time.NewTicker(progressEvery)
	defer ask.Stop()
	for {
		select {
		case <-ask.C:
			if err := w.RequestProgress(ctx); err != nil {
				return err
			}
		case r, ok := <-ch:
			if !ok {
				return cmp.Or(ctx.Err(), errors.New("the member closed the watch"))
			}
			if err := r.Err(); err != nil {
				return err
			}
			for _, ev := range r.Events {
				if ev.Type == clientv3.EventTypeDelete { // kine ignores the filter
					take(Deletion{Key: string(ev.Kv.Key), Revision: ev.Kv.ModRevision})
				}
			}
			if !r.IsProgressNotify() {
				lastHeard = time.Now()
			} else if r.Header.Revision >= upTo && time.Since(lastHeard) >= wait {
				return nil
			}
		}
	}
}

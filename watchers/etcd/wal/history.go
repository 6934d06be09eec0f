package wal

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// Checkpoint is the keys that etcd had at a revision, each with its mod_revision.
type Checkpoint struct {
	Revision int64
	Keys     map[string]int64
}

// Place says where the value of a version is.
type Place uint8

// The places.
const (
	Deleted Place = iota // it has none
	InLog                // see [History.Value]
	InBase               // in the [Base] of a replay or, without one, in the [Checkpoint]
	Unknown              // it was written before the log begins, if the key existed at all
)

// Version is a state of a key.
type Version struct {
	Revision int64 // 0 if that is unknown, too
	Place    Place
	Created  bool // false if unknown

	at    location
	clock int64
}

// Time returns the last clock reading before the write, or zero.
func (v Version) Time() time.Time {
	if v.clock == 0 {
		return time.Time{}
	}

	return time.Unix(v.clock, 0)
}

// Key is a key with its versions, oldest first.
type Key struct {
	Name     string
	Versions []Version
}

// At returns the version at a revision. That of a key which did not exist is [Deleted].
func (k *Key) At(revision int64) Version {
	after, _ := slices.BinarySearchFunc(k.Versions, revision+1, func(v Version, r int64) int { return cmp.Compare(v.Revision, r) })
	if after == 0 {
		return Version{}
	}

	return k.Versions[after-1]
}

// History is all keys at all revisions of a range. It is immutable once it has been returned.
type History struct {
	From, To int64
	// ExactFrom is the revision from which no version is [Unknown].
	ExactFrom int64
	// LeasedFrom is the revision before which keys with a lease may be missing, because only their expiry is in the log.
	LeasedFrom int64

	log    *Log
	byName map[string]*Key
	sorted []*Key
	writes []write // oldest first
}

type write struct {
	key      *Key
	revision int64
}

// ErrMismatch means that a history does not end in the state that etcd had.
var ErrMismatch = errors.New("the WAL does not lead to etcd's state")

func newHistory(log *Log, from int64) *History {
	return &History{From: from, To: from, ExactFrom: from, log: log, byName: map[string]*Key{}}
}

// key returns a key, and adds it if it is new.
func (h *History) key(name string) *Key {
	key := h.byName[name]
	if key == nil {
		key = &Key{Name: name}
		h.byName[name] = key
	}

	return key
}

func (h *History) addWrite(key *Key, version Version) {
	key.Versions = append(key.Versions, version)
	h.writes = append(h.writes, write{key: key, revision: version.Revision})
}

// confirm compares the last state with etcd's, and finishes the history.
func (h *History) confirm(end Checkpoint) error {
	if h.To != end.Revision {
		return fmt.Errorf("%w: it ends at revision %d, before %d", ErrMismatch, h.To, end.Revision)
	}

	existing := 0
	for name, key := range h.byName {
		version := key.At(end.Revision)
		if version.Place == Deleted {
			continue
		}

		existing++
		if end.Keys[name] != version.Revision {
			return fmt.Errorf("%w at revision %d", ErrMismatch, end.Revision)
		}
	}
	if existing != len(end.Keys) {
		return fmt.Errorf("%w at revision %d", ErrMismatch, end.Revision)
	}

	h.sortKeys()
	return nil
}

func (h *History) sortKeys() {
	h.sorted = slices.SortedFunc(maps.Values(h.byName), func(a, b *Key) int { return strings.Compare(a.Name, b.Name) })
}

// Join returns the history of an inferred one and of the replay that begins at its end. Neither can be used afterwards.
func Join(earlier, later *History) *History {
	for _, w := range later.writes {
		earlier.addWrite(earlier.key(w.key.Name), w.key.At(w.revision))
	}

	earlier.To = later.To
	earlier.sortKeys()
	return earlier
}

// Keys returns the keys from one name up to another, which is left out, in order. They include deleted ones.
func (h *History) Keys(from, end string) []*Key {
	position := func(name string) int {
		i, _ := slices.BinarySearchFunc(h.sorted, name, func(k *Key, name string) int { return strings.Compare(k.Name, name) })
		return i
	}

	first := position(from)
	if end == "\x00" { // etcd's open end
		return h.sorted[first:]
	}
	return h.sorted[first:max(first, position(end))]
}

// Writes returns the puts and deletions after a revision, oldest first.
func (h *History) Writes(after int64) iter.Seq2[*Key, Version] {
	first, _ := slices.BinarySearchFunc(h.writes, after+1, func(w write, r int64) int { return cmp.Compare(w.revision, r) })

	return func(yield func(*Key, Version) bool) {
		for _, w := range h.writes[first:] {
			if !yield(w.key, w.key.At(w.revision)) {
				return
			}
		}
	}
}

// Value reads the value of a version that is [InLog].
func (h *History) Value(version Version) ([]byte, error) { return h.log.readValue(version.at) }

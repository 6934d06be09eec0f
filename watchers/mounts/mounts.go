// Package mounts keeps what kubelets have said of how full volumes are. Few views may ask them, but all give the same verdict.
package mounts

import (
	"cmp"
	"maps"
	"math"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"fathom/watchers/kinds"
)

// Volume is how full a mounted volume is, in the fields of a kubelet's summary.
type Volume struct {
	UsedBytes, AvailableBytes int64
	Inodes, InodesFree        uint64
	PVCRef                    types.NamespacedName
	ReadAt                    time.Time `json:"-"`
	capacity                  int64     // of its claim, when it was first looked up
}

// Size is that of its file system, in bytes. It is no integer, because EFS says 8 EiB.
func (v Volume) Size() float64 { return float64(v.UsedBytes) + float64(v.AvailableBytes) }

// Used is in percent, rounded up as df does. It is negative if that is not known, as for a block device.
func (v Volume) Used() int {
	if v.Size() <= 0 {
		return -1
	}
	return int(math.Ceil(100 * float64(v.UsedBytes) / v.Size()))
}

// Kept is how long it counts what a kubelet has said.
const Kept = 10 * time.Minute

// Store has the volumes of a cluster. Its zero value is empty.
type Store struct {
	mu          sync.Mutex
	byClaim     map[types.NamespacedName]Volume
	version     int
	isForbidden bool // the last request for a kubelet was
}

// Note keeps what a kubelet has just said.
func (s *Store) Note(said []Volume) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byClaim == nil {
		s.byClaim = map[types.NamespacedName]Volume{}
	}
	s.setForbidden(false)
	now := time.Now()
	maps.DeleteFunc(s.byClaim, func(_ types.NamespacedName, v Volume) bool { return now.Sub(v.ReadAt) > Kept })
	for _, v := range said {
		if v.PVCRef.Name != "" { // an emptyDir has no claim
			v.ReadAt = now
			s.byClaim[v.PVCRef] = v
			s.version++
		}
	}
}

// NoteRefusal keeps that the user may not ask kubelets, until one answers.
func (s *Store) NoteRefusal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setForbidden(true)
}

// setForbidden needs the lock.
func (s *Store) setForbidden(is bool) {
	if is != s.isForbidden {
		s.isForbidden = is
		s.version++
	}
}

// IsForbidden reports whether the last request for a kubelet was.
func (s *Store) IsForbidden() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isForbidden
}

// Version changes whenever a volume is noted, and with [Store.IsForbidden].
func (s *Store) Version() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.version
}

// Of returns what a kubelet has lately said about the volume of a claim, unless the claim has grown to another capacity since.
func (s *Store) Of(claim *kinds.Meta, capacity int64) (Volume, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.byClaim[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}]
	if !ok || time.Since(v.ReadAt) > Kept || v.ReadAt.Before(claim.Created) { // an earlier claim may have had the same name
		return v, false
	}
	v.capacity = cmp.Or(v.capacity, capacity)
	s.byClaim[v.PVCRef] = v
	return v, v.capacity == capacity
}

// IsShared reports whether the figures are those of a larger file system, such as a node's disk or an NFS export.
func (v Volume) IsShared(capacity int64) bool { return v.Size() > 1.5*float64(capacity) }

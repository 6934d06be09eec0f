package auditlog

import (
	"hash/maphash"
	"slices"
	"time"
)

// earlierFiles recognises the events of files that have been read, so that a copy or an overlapping export counts once.
// It takes 8 bytes for each event.
type earlierFiles []earlierFile

type earlierFile struct {
	from, to time.Time
	hashes   []uint64 // sorted
}

var seed = maphash.MakeSeed()

// hashOf identifies an event, whose line has its audit ID, its stage and its time in microseconds.
func hashOf(r *record) uint64 { return maphash.Bytes(seed, r.line) }

func (files *earlierFiles) add(period span, hashes []uint64) {
	slices.Sort(hashes)
	*files = append(*files, earlierFile{from: period.from, to: period.to, hashes: hashes})
}

func (files earlierFiles) have(r *record) bool {
	return slices.ContainsFunc(files, func(file earlierFile) bool {
		if r.event.At.After(file.to) || r.event.At.Before(file.from) {
			return false
		}

		_, found := slices.BinarySearch(file.hashes, hashOf(r))
		return found
	})
}

package journal

import (
	"cmp"
	"os"
	"slices"
	"time"

	"fathom/internal/private"
)

// UndoSpace is the disk space, in bytes, above which the oldest undo records are dropped.
const UndoSpace = 256 << 20

// diskBlock is the unit in which common file systems give space to a file. Most records are far smaller.
const diskBlock = 4 << 10

// UndoRecord describes a file that [Journal.Keep] has written.
type UndoRecord struct {
	AuditID string
	Written time.Time

	space int64
}

// UndoRecords returns the stored records, oldest first.
func (j *Journal) UndoRecords() []UndoRecord {
	var records []UndoRecord

	for id := range j.Keeps() {
		if file, err := os.Lstat(j.keptAt(id)); err == nil {
			blocks := (file.Size() + diskBlock - 1) / diskBlock
			records = append(records, UndoRecord{AuditID: id, Written: file.ModTime(), space: blocks * diskBlock})
		}
	}

	slices.SortFunc(records, func(a, b UndoRecord) int {
		return cmp.Or(a.Written.Compare(b.Written), cmp.Compare(a.AuditID, b.AuditID))
	})

	return records
}

// ExcessRecords returns the oldest records, without which the others fit into [UndoSpace]. Those that a newer fathom
// has written are never among them, and do not count.
func (j *Journal) ExcessRecords() []UndoRecord {
	records := j.UndoRecords()

	var used int64
	for _, record := range records {
		used += record.space
	}

	var excess []UndoRecord
	for _, record := range records {
		if used <= UndoSpace {
			break
		}

		used -= record.space
		if private.Newer(j.keptAt(record.AuditID), maxKept, UndoFormat) == nil {
			excess = append(excess, record)
		}
	}

	return excess
}

// Drop removes an undo record.
func (j *Journal) Drop(record UndoRecord) error { return private.Remove(j.keptAt(record.AuditID)) }

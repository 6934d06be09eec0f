package actions

import (
	"fmt"
	"slices"
	"time"

	"fathom/actions/journal"
	"fathom/internal/figure"
)

// Undo records are dropped once, before a change writes its first. So a change never pushes out its own, and its
// confirmation knows exactly which will go. The price is that the records exceed their space by one change.

// recentUndo is how long an undo record is dropped only after a confirmation has said so.
const recentUndo = 7 * 24 * time.Hour

// UndoDrop is the recent undo records that have to go before a change, oldest first.
type UndoDrop []journal.UndoRecord

// UndoDrop finds out which recent undo records an action would drop. It reads the disk.
func (r *Runner) UndoDrop(a Action) UndoDrop {
	if !a.Undoable || a.withoutUndo != "" {
		return nil
	}

	return slices.DeleteFunc(r.journal.ExcessRecords(), func(record journal.UndoRecord) bool { return !isRecent(record) })
}

func isRecent(record journal.UndoRecord) bool { return time.Since(record.Written) < recentUndo }

// Lines returns what the confirmation has to say.
func (d UndoDrop) Lines() []string {
	if len(d) == 0 {
		return nil
	}

	newest := d[len(d)-1].Written.Format("2006-01-02 15:04 MST")
	return []string{fmt.Sprintf("Undo records exceed %d MiB, so the oldest will be deleted: %s of the last 7 days, up to %s, can then no longer be undone.",
		journal.UndoSpace>>20, figure.Plural(len(d), "change"), newest)}
}

// AnnouncedDrop records that the confirmation has shown [UndoDrop.Lines]. Call it before the run.
func (c *Confirmation) AnnouncedDrop(d UndoDrop) { c.drop = d }

// dropExcess removes the undo records that exceed their space, except for recent ones that were not announced.
func (r *Runner) dropExcess(announced UndoDrop) {
	mayDrop := map[string]bool{}
	for _, record := range announced {
		mayDrop[record.AuditID] = true
	}

	for _, record := range r.journal.ExcessRecords() {
		if mayDrop[record.AuditID] || !isRecent(record) {
			_ = r.journal.Drop(record) // one too many does no harm
		}
	}
}

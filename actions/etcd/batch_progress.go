package etcd

import (
	"cmp"
	"fmt"
	"strings"

	"fathom/internal/figure"
)

// progress counts keys as the user has selected them, so a move's copy and deletion are one.
type progress struct {
	verb        string // "moved"
	done, total int
	isHalfMoved bool // one more key is copied, and not yet deleted
	canBeUndone bool
}

func (p progress) after(writes []batchWrite) progress {
	for _, w := range writes {
		p.isHalfMoved = w.beginsMove
		if !w.beginsMove {
			p.done++
		}
	}

	return p
}

func (p progress) hasBegun() bool { return p.done > 0 || p.isHalfMoved }

func (p progress) String() string {
	return fmt.Sprintf("%s of %s %s", figure.Count(p.done), figure.Plural(p.total, "key"), p.verb)
}

func (p progress) describe() string {
	if p.isHalfMoved {
		return p.String() + ", and 1 only copied"
	}

	return p.String()
}

// describeEnd says what has happened if no more is written.
func (p progress) describeEnd() string {
	if !p.hasBegun() {
		return "nothing was changed"
	}

	return p.describe() + "; " + p.advise()
}

func (p progress) advise() string {
	if p.canBeUndone {
		return "undo that in :journal, or repeat the action"
	}

	return "repeat the action for the rest"
}

func (b *Batch) verb() string {
	verbs := map[string]string{IDDeleteKey: "deleted", IDCopyKeys: "copied", IDMoveKeys: "moved", IDImportKeys: "imported"}
	return cmp.Or(verbs[b.id], "changed")
}

// describeResult says what the writes of a finished batch did. revision is that of the last.
func describeResult(writes []batchWrite, revision int64) string {
	if len(writes) == 1 {
		return writes[0].describeResult(revision)
	}

	var done []string
	for _, group := range byEffect(writes) {
		done = append(done, figure.Plural(len(group.keys), "key")+" "+group.verb)
	}
	return fmt.Sprintf("%s, at revision %d", strings.Join(done, ", "), revision)
}

func (w batchWrite) describeResult(revision int64) string {
	key := keyTarget(w.key)
	if w.is == nil {
		return fmt.Sprintf("%s was deleted at revision %d; its last value is readable at revision %d until the next compaction", key, revision, w.was.ModRevision)
	}
	if w.was == nil {
		return fmt.Sprintf("%s was created at revision %d (%s)", key, revision, valueSize(w.is.value))
	}

	text := fmt.Sprintf("%s was written at revision %d (previously %d), size %s", key, revision, w.was.ModRevision, valueSize(w.is.value))
	if w.keepsLease() && w.is.lease != 0 {
		text += fmt.Sprintf("; it keeps lease %x", w.is.lease)
	}
	return text
}

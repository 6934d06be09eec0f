package versions

import (
	"context"
	"slices"
	"time"

	"fathom/cluster"
	"fathom/watchers/versions/segments"
)

// Write is one write of an object, as etcd or a store has it. A store keeps those that are more than a status update.
type Write struct {
	Resource         cluster.Resource
	Namespace, Name  string
	Revision         int64 // 0 if it is unknown, or not one of the cluster's main etcd
	Created, Deleted bool
	Routine          bool
	// Before and After are nil if the object did not exist, or that version is unknown. A Secret's have only its metadata.
	// They are a part of a large buffer, so copy what is kept.
	Before, After []byte

	// At is when it was seen. No two changes from a store's watches have the same.
	At time.Time
	// Since is zero unless a list or a delayed watch has found the change. It then stands for all writes between Since and At.
	Since time.Time
	// Imported means that it is from etcd's history. At is then an estimate, and may be zero.
	Imported bool
	// Masked means that the versions differed only in values that are masked.
	Masked bool
	Hidden Hidden
}

// Gap is a period in which changes may be missing.
type Gap struct {
	Stream       // zero if it applies to all
	Since, Until time.Time
	Why          string // untrusted text
	Restore      bool   // revisions before and after it are not comparable
}

// Cursor is how far a reader has got. The zero value has read nothing.
type Cursor struct{ changes, churn place }

type place struct {
	segment int64
	segments.Position
}

// Visitor receives changes and gaps, newest first: those of routine objects after all others.
type Visitor struct {
	Change func(Write)
	Gap    func(Gap) // may be nil
	// Since returns the time before which nothing is needed. It is asked again for each block, and may be nil.
	Since func(routine bool) time.Time
}

// tailSlack is how far the ends of two logs may differ after a kill.
const tailSlack = 5 * time.Second

// Changes visits what was added since a cursor, and moves that. What cannot be read is a gap.
func (s *Store) Changes(ctx context.Context, cursor *Cursor, visit Visitor) {
	if visit.Gap == nil {
		visit.Gap = func(Gap) {}
	}
	if visit.Since == nil {
		visit.Since = func(bool) time.Time { return time.Time{} }
	}

	reach := s.Reach()
	next := *cursor
	next.changes = s.readLane(ctx, &s.changes, cursor.changes, reach, visit)
	next.churn = s.readLane(ctx, &s.churn, cursor.churn, reach, visit)

	if ctx.Err() == nil {
		*cursor = next
	}
}

func (s *Store) readLane(ctx context.Context, l *lane, from place, reach Reach, visit Visitor) (end place) {
	routine := l == &s.churn
	all := l.Segments()
	end = from

	if last := lastEnd(all, reach.Since); s.IsRecording() && s.current.Load() == nil && reach.Until.Sub(last) > tailSlack {
		visit.Gap(Gap{Since: last, Until: reach.Until, Why: "the recording is truncated"})
	}

	for i, segment := range slices.Backward(all) {
		if segment.Number < from.segment {
			break
		}
		if i+1 < len(all) && segment.End().Before(all[i+1].Start) {
			visit.Gap(Gap{Since: segment.End(), Until: all[i+1].Start, Why: notRecording})
		}

		first := segments.Position{}
		if segment.Number == from.segment {
			first = from.Position
		}

		for block := segment.Len() - 1; block >= first.Block; block-- {
			if ctx.Err() != nil || segment.Block(block).Last.Before(visit.Since(routine)) {
				return end
			}

			start := segments.Position{Block: block}
			if block == first.Block {
				start = first
			}

			size := visitBlock(segment, start, visit)
			if segment.Number > end.segment || segment.Number == end.segment && block >= end.Block {
				end = place{segment.Number, segments.Position{Block: block, Offset: size}}
			}
		}
	}

	return end
}

func lastEnd(all []*segments.Segment, otherwise time.Time) time.Time {
	if len(all) == 0 {
		return otherwise
	}

	return all[len(all)-1].End()
}

// visitBlock returns the block's size.
func visitBlock(segment *segments.Segment, from segments.Position, visit Visitor) int32 {
	var records []record

	block, err := segment.Read(from.Block)
	if err == nil {
		err = eachRecord(block, from.Offset, func(r record, _ int32) { records = append(records, r) })
	}
	if err != nil {
		gap := Gap{Since: segment.Start, Until: segment.Block(from.Block).Last, Why: err.Error()}
		if from.Block > 0 {
			gap.Since = segment.Block(from.Block - 1).Last
		}
		visit.Gap(gap)
	}

	for _, r := range slices.Backward(records) {
		switch r.kind {
		case changeRecord:
			visit.Change(r.asChange())
		case gapRecord:
			stream := Stream{Resource: decodeResource(r.resource), Namespace: r.namespace}
			visit.Gap(Gap{Stream: stream, Since: fromNanos(r.since), Until: fromNanos(r.at), Why: r.why, Restore: r.has(restoreFlag)})
		}
	}

	return int32(len(block))
}

func (r record) asChange() Write {
	change := Write{
		Resource: decodeResource(r.resource), Namespace: r.namespace, Name: r.name, Revision: r.revision,
		Created: r.has(createdFlag), Deleted: r.has(deletedFlag), Routine: r.has(routineFlag),
		Before: r.before, After: r.value,
		At: fromNanos(r.at), Since: fromNanos(r.since),
		Imported: r.has(importedFlag), Masked: r.has(maskedFlag), Hidden: r.hidden(),
	}
	if change.Imported {
		change.At, change.Since = change.Since, time.Time{}
	}

	return change
}

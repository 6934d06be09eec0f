package versions

import (
	"cmp"
	"slices"
	"time"

	"fathom/watchers/versions/segments"
)

const (
	// parts is into how many segments a limit is divided, and so how much expires at once.
	parts = 8
	// leastDead is how many versions may be replaced in a segment of a small cluster. It bounds the index, and the time
	// to open a state.
	leastDead = 25_000

	notRecording = "fathom was not recording"
)

func (s *Store) rotateIfDue() {
	x := s.current.Load()
	if x == nil {
		s.startWriting()
		return
	}

	for _, l := range []*lane{&s.changes, &s.churn} {
		if l.open.Size() > l.maxSize/parts || s.isOld(l.open) {
			s.beginSegment(l, segments.Header{})
			s.expire(l, 0)
		}
	}

	hasManyDead := x.dead.count > max(leastDead, x.live.count) || x.segment.Compressed(x.dead.bytes) > s.states.maxSize/parts
	if hasManyDead || x.segment.Size() > s.states.maxSize/2 || s.isOld(x.segment) {
		s.rotateStates(x, false)
	}
}

func (s *Store) isOld(segment *segments.Segment) bool {
	return s.limits.Age > 0 && fromNanos(s.writer.now).Sub(segment.Start) > s.limits.Age/parts
}

// startWriting goes on from the last state of an earlier writer, in new segments: a file is never written twice.
func (s *Store) startWriting() {
	s.writer.now = max(s.writer.now, toNanos(s.Reach().Until))

	var last *index
	for _, segment := range slices.Backward(s.states.Segments()) {
		x := newIndex(segment)
		if x.load(nil); x.ready {
			last = x
			break
		}
	}

	s.beginSegment(&s.changes, segments.Header{})
	s.beginSegment(&s.churn, segments.Header{})

	if last != nil {
		for _, c := range last.collections {
			for namespace := range c.periods {
				if c.lastPeriod(namespace).until == ongoing {
					c.endPeriod(record{namespace: namespace, since: last.end(), why: notRecording})
				}
			}
		}
	}
	s.rotateStates(last, false)
}

// beginSegment ends the open segment at the very time at which the next begins. Readers know by that that nothing is missing.
func (s *Store) beginSegment(l *lane, header segments.Header) {
	if l.open != nil {
		s.markTime(l)
		s.fail(l.open.Flush())
	}
	if s.Err() != nil {
		return
	}

	header.Start = fromNanos(s.writer.now)
	segment, err := l.Begin(header)
	if s.fail(err); err == nil {
		l.open = segment
	}
}

// expire leaves room for what is written until the next call.
func (s *Store) expire(l *lane, needed int64) {
	var before time.Time
	if s.limits.Age > 0 {
		before = fromNanos(s.writer.now).Add(-s.limits.Age)
	}

	s.fail(l.Expire(l.maxSize-l.maxSize/parts-needed, before))
}

// rotateStates begins a segment with the last state of another, which may be nil.
func (s *Store) rotateStates(from *index, rewound bool) {
	var header segments.Header
	switch {
	case rewound:
		header.Epoch = from.segment.Epoch + 1
	case from != nil:
		header = segments.Header{Epoch: from.segment.Epoch, Revision: from.newestRevision()}
	}

	if s.states.open != nil {
		s.expire(&s.states, from.segment.Compressed(from.live.bytes))
	}
	if s.beginSegment(&s.states, header); s.Err() != nil {
		return
	}

	next := newIndex(s.states.open)
	copyRecord := func(r record) {
		r.revision = min(r.revision, header.Revision) // 0 after a restore
		s.appendAsIs(&s.states, next, r)
	}

	if from != nil {
		s.copyVersions(from, copyRecord)
		copyPeriods(from, copyRecord)
	}
	copyRecord(record{kind: readyRecord})

	s.current.Store(next)
	s.fail(s.states.open.Flush())
	s.expire(&s.states, 0)
}

func (s *Store) copyVersions(from *index, to func(record)) {
	var current []version
	for _, c := range from.collections {
		for _, list := range c.objects {
			if last := list.last(); !last.deleted && (!last.routine || c.unkept.at == 0) {
				current = append(current, last)
			}
		}
	}

	slices.SortFunc(current, func(a, b version) int { // so that each block is decompressed once
		return cmp.Or(cmp.Compare(a.position.Block, b.position.Block), cmp.Compare(a.position.Offset, b.position.Offset))
	})

	for _, v := range current {
		r, err := v.read()
		if s.fail(err); s.Err() != nil {
			return
		}

		if s.states.open.Size() > s.states.maxSize/3 {
			r.value = nil
			s.overflowed.Store(true)
		}
		to(r)
	}

	if s.states.open.Size() > s.states.maxSize*9/20 { // each write would begin another segment
		s.fail(ErrTooSmall)
	}
}

func copyPeriods(from *index, to func(record)) {
	for _, c := range from.collections {
		resource := encodeResource(c.resource)
		if c.unkept.at != 0 {
			to(c.unkept)
		}

		for namespace := range c.periods {
			last := c.lastPeriod(namespace)
			if last.since != 0 {
				to(record{kind: listedRecord, resource: resource, namespace: namespace, at: last.since, revision: last.revision})
			}
			if last.until != ongoing {
				to(record{kind: lostRecord, resource: resource, namespace: namespace, since: last.until, why: last.why})
			}
		}
	}
}

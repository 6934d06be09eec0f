package versions

import (
	"fmt"
	"time"

	"fathom/internal/figure"
	"fathom/watchers/versions/segments"
)

// writer is the state of a store's writing side.
type writer struct {
	now          int64                   // of the last record; each has a later time than the one before
	fingerprints map[uint64]uint64       // of the current versions before masking, by collection.hashOf
	hidden       map[uint64]hiddenValues // likewise, of those with masks
	masker       *masker                 // nil in memory
	buffer       []byte
}

// write calls do with the write lock, unless the store has failed. Only the writer modifies the current index, so it
// reads that without its lock.
func (s *Store) write(at time.Time, do func()) {
	s.writing.Lock()
	defer s.writing.Unlock()

	s.writer.now = max(s.writer.now, at.UnixNano())
	if s.Err() == nil {
		s.rotateIfDue()
	}
	if s.Err() == nil {
		do()
	}
}

// append adds a record with the next time to a log.
func (s *Store) append(to *lane, r record) {
	s.writer.now++
	r.at = s.writer.now
	s.appendAsIs(to, s.current.Load(), r)
}

func (s *Store) appendAsIs(to *lane, x *index, r record) {
	if s.Err() != nil {
		return
	}

	isState := to == &s.states
	if isState { // a reader must not see the segment's new end without the record
		x.mu.Lock()
		defer x.mu.Unlock()
	}

	s.writer.buffer = r.appendTo(s.writer.buffer[:0])
	position, err := to.open.Append(s.writer.buffer, fromNanos(s.writer.now), isState && isLate(r, to.open))
	s.fail(err)

	if isState {
		x.apply(r, to.open, position)
	}
}

func (s *Store) collectionOf(stream Stream) *collection {
	x := s.current.Load()
	x.mu.Lock()
	defer x.mu.Unlock()

	return x.collectionOf(encodeResource(stream.Resource))
}

// Event is what a watch has reported. The object of a deletion is its last version.
type Event struct {
	Object
	Added, Deleted bool
	At             time.Time
	Since          time.Time // zero unless it may have been delayed since then
}

// Observe adds an event of a stream that has been listed.
func (s *Store) Observe(stream Stream, event Event) {
	s.write(event.At, func() {
		s.update(s.collectionOf(stream), update{Event: event, visibleFrom: event.Revision, isNews: true, since: toNanos(event.Since)})
	})
}

// update is a new version, from a watch or a list.
type update struct {
	Event
	visibleFrom int64 // the revision from which states have it
	isNews      bool  // otherwise it existed before the history began
	since       int64 // if it was found late: when its stream was last known
}

func (s *Store) update(c *collection, u update) {
	name := c.resource.FullName()
	key := c.hashOf(keyOf(u.Namespace, u.Name))

	fingerprint, compared := s.writer.fingerprints[key]
	if u.Deleted || name == events {
		delete(s.writer.fingerprints, key)
		delete(s.writer.hidden, key)
	} else {
		s.writer.fingerprints[key] = u.fingerprint
	}

	isChange := u.isNews && name != events && (u.Added || u.Deleted || !compared || fingerprint != u.fingerprint)
	isKept := s.keepsStates(c, u.Object)
	if !isChange && !isKept {
		return
	}

	state := record{
		kind: putRecord, flags: flagIf(u.Routine, routineFlag),
		revision: u.visibleFrom, uid: stableHash(u.UID), version: u.Version,
		resource: encodeResource(c.resource), namespace: u.Namespace, name: u.Name,
		value: s.writer.masker.mask(u.Value),
	}

	change := state
	if !u.Deleted && fingerprint != u.fingerprint {
		change.flags |= s.writer.trackHidden(key, u.Object, state.value)
	}
	if isChange {
		s.addChange(c, u, change, compared)
	}

	if u.Deleted || !u.isNews && !s.hasRoomFor(state.value) {
		state.value = nil
	}
	if u.Deleted {
		state.kind = deleteRecord
	}
	if isKept {
		s.append(&s.states, state)
	}
}

// hasRoomFor keeps the full state small enough for changes, and for its copy in the next segment. Large objects go first.
func (s *Store) hasRoomFor(value []byte) bool {
	const large = 32 << 10

	room := s.states.maxSize / 4
	if len(value) > large {
		room /= 2
	}

	fits := s.states.open.Compressed(s.current.Load().live.bytes) <= room
	if !fits {
		s.overflowed.Store(true)
	}
	return fits
}

// addChange is told whether the two versions were compared before they were masked.
func (s *Store) addChange(c *collection, u update, change record, compared bool) {
	change.kind = changeRecord
	change.flags |= flagIf(u.Added, createdFlag) | flagIf(u.Deleted, deletedFlag)
	change.revision = u.Revision
	change.since = u.since

	if list := c.objects[keyOf(u.Namespace, u.Name)]; list != nil && !u.Added && s.keepsStates(c, u.Object) {
		previous, _ := list.last().read() // without it, the change has no diff
		change.before = previous.value
	}

	switch {
	case u.Deleted && change.before == nil:
		change.before, change.value = change.value, nil
	case u.Deleted:
		change.value = nil
	case change.before != nil && s.IsRecording():
		before, _ := Describe(c.resource, change.before)
		after, _ := Describe(c.resource, change.value)

		if !before.DiffersFrom(after) && !compared && !differsBehindMasks(change.before, change.value) {
			return
		}
		change.flags |= flagIf(!before.DiffersFrom(after), maskedFlag)
	}

	s.append(s.laneOf(u.Routine), change)
	if u.Deleted && !u.Routine {
		s.deletions.Add(1)
	}
}

func (s *Store) laneOf(routine bool) *lane {
	if routine {
		return &s.churn
	}

	return &s.changes
}

// keepsStates is false for routine objects once their resource has too many. Their changes are still kept.
func (s *Store) keepsStates(c *collection, object Object) bool {
	if s.limits.Routine > 0 && c.routine > s.limits.Routine && c.unkept.at == 0 {
		why := fmt.Sprintf("more than %s are kept only with --record", figure.Count(s.limits.Routine))
		s.append(&s.states, record{kind: unkeptRecord, resource: encodeResource(c.resource), why: why})
	}

	return !object.Routine || c.unkept.at == 0
}

// Lose says that the changes of a stream after a time are unknown. With a reason, the next list reports a gap. Call it
// for a new stream too, so that states know of its resource.
func (s *Store) Lose(stream Stream, since time.Time, why string) {
	s.write(since, func() { s.lose(s.collectionOf(stream), stream.Namespace, toNanos(since), why) })
}

func (s *Store) lose(c *collection, namespace string, since int64, why string) {
	last := c.lastPeriod(namespace)
	isFirstReason := last.why == "" && why != ""

	if last.until == ongoing || isFirstReason || len(c.periods[namespace]) == 0 {
		s.append(&s.states, record{kind: lostRecord, resource: encodeResource(c.resource), namespace: namespace, since: since, why: why})
	}
}

// LoseAll is [Store.Lose] for every stream that is known.
func (s *Store) LoseAll(since time.Time, why string) {
	s.write(since, func() { s.loseAll(s.writer.now, why) })
}

func (s *Store) loseAll(since int64, why string) {
	for _, c := range s.current.Load().collections {
		for namespace := range c.periods {
			if c.lastPeriod(namespace).until == ongoing {
				s.lose(c, namespace, since, why)
			}
		}
	}
}

// Delayed says that the watches were behind in a period, and have caught up. No change is missing, but the states are unknown.
func (s *Store) Delayed(since, until time.Time) {
	s.write(until, func() {
		for _, c := range s.current.Load().collections {
			for namespace := range c.periods {
				if last := c.lastPeriod(namespace); last.until == ongoing && last.since < toNanos(since) {
					s.lose(c, namespace, toNanos(since), "the watch was delayed")
					s.append(&s.states, record{kind: listedRecord, resource: encodeResource(c.resource), namespace: namespace, revision: last.revision})
				}
			}
		}
	})
}

// Lost returns the streams that were known once, also to an earlier writer, and are not now.
func (s *Store) Lost(at time.Time) (lost []Stream) {
	s.write(at, func() {
		for _, c := range s.current.Load().collections {
			for namespace := range c.periods {
				if c.lastPeriod(namespace).since != 0 && c.lastKnown(namespace) != ongoing {
					lost = append(lost, Stream{Resource: c.resource, Namespace: namespace})
				}
			}
		}
	})

	return lost
}

// Import adds a change that etcd's history has. It belongs to no state.
func (s *Store) Import(change Write, at time.Time) {
	flags := flagIf(change.Created, createdFlag) | flagIf(change.Deleted, deletedFlag) | flagIf(change.Routine, routineFlag)

	s.write(at, func() {
		s.append(s.laneOf(change.Routine), record{
			kind: changeRecord, flags: flags | importedFlag, since: toNanos(change.At), revision: change.Revision,
			resource: encodeResource(change.Resource), namespace: change.Namespace, name: change.Name,
			before: s.writer.masker.mask(change.Before), value: s.writer.masker.mask(change.After),
		})
	})
}

// Flush notes that the store is current, makes a recording durable, and applies the limits.
func (s *Store) Flush(at time.Time) {
	var open []*segments.Segment

	s.write(at, func() {
		for _, l := range s.lanes() {
			s.markTime(l)
			s.expire(l, 0)
			open = append(open, l.open)
		}
	})

	for _, segment := range open { // without the lock, so that a slow disk delays no watch
		s.fail(segment.Flush())
	}
	s.fail(s.checkLock())
}

func (s *Store) markTime(l *lane) {
	_, err := l.open.Append(nil, fromNanos(s.writer.now), false)
	s.fail(err)
}

package versions

import (
	"strings"
	"time"
)

// Listing replaces the objects of a stream with those of a list. What differs from the last known state becomes changes.
// Call [Store.Lose] first if the stream is known, and observe no event of it meanwhile. An unfinished listing needs no cleanup.
type Listing struct {
	store    *Store
	stream   Stream
	revision int64
	newSince time.Time
	seen     map[uint64]bool // by the hash of the key
}

// BeginList starts a listing at a revision, which is 0 if the resource is not in the cluster's main etcd. In a stream's
// first list, the objects that were created after newSince are changes too.
func (s *Store) BeginList(stream Stream, revision int64, newSince time.Time) *Listing {
	return &Listing{store: s, stream: stream, revision: revision, newSince: newSince, seen: map[uint64]bool{}}
}

// lastKnown returns when the objects of a namespace were last known, or 0.
func (c *collection) lastKnown(namespace string) int64 {
	return max(c.lastPeriod(namespace).until, c.lastPeriod("").until)
}

// Add adds an object of the list.
func (l *Listing) Add(object Object, at time.Time) {
	s := l.store
	key := keyOf(object.Namespace, object.Name)
	uid := stableHash(object.UID)
	l.seen[stableHash(key)] = true

	s.write(at, func() {
		c := s.collectionOf(l.stream)
		found := update{Event: Event{Object: object, Added: true}, visibleFrom: l.revision, since: c.lastKnown(object.Namespace)}

		_, examined := s.writer.fingerprints[c.hashOf(key)]

		switch list := c.objects[key]; {
		case !s.keepsStates(c, object):
			found.Added = !examined
		case list == nil || list.last().deleted:
		case list.last().uid != uid:
			l.remove(c, list)
		case list.last().hash == object.Version:
			if s.writer.fingerprints[c.hashOf(key)] = object.fingerprint; !examined && !object.Routine {
				masked := s.writer.masker.mask(object.Value) // events may repeat its passwords
				s.writer.trackHidden(c.hashOf(key), object, masked)
			}
			return
		default:
			found.Added = false
			l.noteIfRestored(c, list.last(), found)
		}

		if found.since == ongoing { // its resource was not served until now
			found.since = 0
		}
		if found.since == 0 && object.Created.After(l.newSince) {
			found.since = toNanos(l.newSince)
		}
		found.isNews = found.since != 0
		s.update(c, found)
	})
}

// noteIfRestored recognises a restore with a revision bump: only that gives an object an older resourceVersion.
func (l *Listing) noteIfRestored(c *collection, last version, found update) {
	if found.Revision == 0 || found.Revision >= last.revision {
		return
	}

	kept, _ := last.read()
	if previous, err := Describe(c.resource, kept.value); err == nil && found.Revision < previous.Revision {
		l.store.append(&l.store.changes, record{kind: gapRecord, flags: restoreFlag, since: min(found.since, last.at), why: restored})
	}
}

func (l *Listing) remove(c *collection, list *versionList) {
	last := list.last()
	namespace, name := splitKey(list.key)
	gone := Object{Namespace: namespace, Name: name, Routine: last.routine}

	if l.store.keepsStates(c, gone) {
		since := c.lastKnown(namespace)
		l.store.update(c, update{Event: Event{Object: gone, Deleted: true}, visibleFrom: l.revision, isNews: since != 0, since: since})
	}
}

func splitKey(key string) (namespace, name string) {
	if namespace, name, ok := strings.Cut(key, "/"); ok {
		return namespace, name
	}

	return "", key
}

// End removes the objects that the list did not have. The stream is known from here on.
func (l *Listing) End(at time.Time) {
	s := l.store
	inStream := func(namespace string) bool { return l.stream.Namespace == "" || l.stream.Namespace == namespace }

	s.write(at, func() {
		c := s.collectionOf(l.stream)

		for key, list := range c.objects {
			if namespace, _ := splitKey(key); inStream(namespace) && !list.last().deleted && !l.seen[stableHash(key)] {
				l.remove(c, list)
			}
		}

		about := record{resource: encodeResource(c.resource), namespace: l.stream.Namespace}
		if last := c.lastOverlapping(l.stream.Namespace); last.since != 0 && last.why != "" && c.resource.FullName() != events {
			gap := about
			gap.kind, gap.since, gap.why = gapRecord, last.until, last.why
			s.append(&s.changes, gap)
		}

		about.kind, about.revision = listedRecord, l.revision
		s.append(&s.states, about)
	})
}

// lastOverlapping returns the period that ended last among the streams that share objects with one.
func (c *collection) lastOverlapping(namespace string) (last period) {
	for other := range c.periods {
		overlaps := namespace == "" || other == "" || other == namespace
		if p := c.lastPeriod(other); overlaps && p.until > last.until {
			last = p
		}
	}

	return last
}

const restored = "etcd was restored"

// IsRewound reports whether a consistent read that began at a time has returned a lower revision than was known by then.
// Only a restore of etcd does that.
func (s *Store) IsRewound(revision int64, began time.Time) (rewound bool) {
	s.write(began, func() { rewound = revision != 0 && revision < s.current.Load().revisionAt(began.UnixNano()) })
	return rewound
}

// Rewind starts a new sequence of revisions. All streams must be listed again.
func (s *Store) Rewind(at time.Time) {
	s.write(at, func() {
		x := s.current.Load()
		since := x.clock[len(x.clock)-1].at

		s.loseAll(since, restored)
		s.append(&s.changes, record{kind: gapRecord, flags: restoreFlag, since: since, why: restored})
		s.rotateStates(x, true)
	})
}

package versions

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"sync"

	"fathom/cluster"
	"fathom/watchers/versions/segments"
)

// index says where the versions in one segment of states are. Such a segment begins with the full state, so that the
// older ones can be dropped.
type index struct {
	segment *segments.Segment

	mu          sync.Mutex
	collections map[string]*collection // by the resource's full name
	byEncoding  map[string]*collection
	clock       []tick // ascending in both fields
	ready       bool
	corrupt     error // why nothing is known after the last block that was read

	read, readOfNext segments.Position // where loading goes on

	live, dead usage // the current versions, and those that were replaced
}

type usage struct{ count, bytes int64 }

// tick says when a revision was first seen.
type tick struct{ at, revision int64 }

// collection has the objects of one resource.
type collection struct {
	resource cluster.Resource
	objects  map[string]*versionList // by NAMESPACE/NAME, or by NAME
	sorted   []*versionList          // nil if it is out of date
	periods  map[string][]period     // by the stream's namespace, oldest first
	routine  int                     // how many of the current objects are
	unkept   record                  // zero unless routine objects are left out
}

type versionList struct {
	key      string
	versions []version // oldest first; at least one
}

type version struct {
	at, revision int64 // without a revision, it is ordered by time
	uid, hash    uint64
	segment      *segments.Segment
	position     segments.Position
	size         int32
	deleted      bool
	routine      bool
}

const ongoing = math.MaxInt64

// period is a time in which all objects of a stream are known.
type period struct {
	since, until int64  // since is 0 if the stream was never listed
	revision     int64  // of its list
	why          string // it has ended; empty if that is no gap
}

func newIndex(segment *segments.Segment) *index {
	return &index{
		segment:     segment,
		collections: map[string]*collection{},
		byEncoding:  map[string]*collection{},
		clock:       []tick{{segment.Start.UnixNano(), segment.Revision}},
	}
}

func keyOf(namespace, name string) string {
	if namespace == "" {
		return name
	}

	return namespace + "/" + name
}

func (l *versionList) last() version { return l.versions[len(l.versions)-1] }

func (x *index) collectionOf(encoding string) *collection {
	if c := x.byEncoding[encoding]; c != nil {
		return c
	}

	resource := decodeResource(encoding)
	c := x.collections[resource.FullName()]
	if c == nil {
		c = &collection{objects: map[string]*versionList{}, periods: map[string][]period{}}
	}

	c.resource = resource // a CRD's preferred version may change
	x.collections[resource.FullName()] = c
	x.byEncoding[encoding] = c

	return c
}

// apply adds a record. The caller holds the lock.
func (x *index) apply(r record, in *segments.Segment, position segments.Position) {
	if r.revision > x.newestRevision() {
		x.clock = append(x.clock, tick{r.at, r.revision})
	}

	switch r.kind {
	case readyRecord:
		x.ready = true
	case putRecord, deleteRecord:
		x.addVersion(x.collectionOf(r.resource), keyOf(r.namespace, r.name), version{
			at: r.at, revision: r.revision, uid: r.uid, hash: r.version,
			segment: in, position: position, size: int32(len(r.value)),
			deleted: r.kind == deleteRecord, routine: r.has(routineFlag),
		})
	case listedRecord:
		periods := x.collectionOf(r.resource).periods
		periods[r.namespace] = append(periods[r.namespace], period{since: r.at, until: ongoing, revision: r.revision})
	case unkeptRecord:
		x.collectionOf(r.resource).unkept = r
	case lostRecord:
		x.collectionOf(r.resource).endPeriod(r)
	}
}

func (x *index) addVersion(c *collection, key string, v version) {
	list := c.objects[key]
	if list == nil {
		list = &versionList{key: key}
		c.objects[key] = list
		c.sorted = nil
	} else if replaced := list.last(); !replaced.deleted {
		x.count(c, replaced, -1)
		x.dead.count++
		x.dead.bytes += int64(replaced.size)
	}

	list.versions = append(list.versions, v)
	if !v.deleted {
		x.count(c, v, 1)
	}
}

func (x *index) count(c *collection, v version, sign int64) {
	x.live.count += sign
	x.live.bytes += sign * int64(v.size)

	if v.routine {
		c.routine += int(sign)
	}
}

func (c *collection) endPeriod(lost record) {
	if len(c.periods[lost.namespace]) == 0 {
		c.periods[lost.namespace] = []period{{}}
	}

	periods := c.periods[lost.namespace]
	last := &periods[len(periods)-1]
	last.until = max(last.since, min(last.until, lost.since))
	last.why = lost.why
}

// lastPeriod is zero if a stream has none.
func (c *collection) lastPeriod(namespace string) period {
	if periods := c.periods[namespace]; len(periods) > 0 {
		return periods[len(periods)-1]
	}

	return period{}
}

// hashOf identifies an object among all resources. Its UID does not: OpenShift's Projects share theirs with Namespaces.
func (c *collection) hashOf(key string) uint64 { return stableHash(c.resource.FullName() + " " + key) }

func (c *collection) inOrder() []*versionList {
	if c.sorted == nil {
		for _, list := range c.objects {
			c.sorted = append(c.sorted, list)
		}
		slices.SortFunc(c.sorted, func(a, b *versionList) int { return cmp.Compare(a.key, b.key) })
	}

	return c.sorted
}

func (x *index) newestRevision() int64 { return x.clock[len(x.clock)-1].revision }

// revisionAt returns the newest revision that had been seen at a time, or 0 before the segment.
func (x *index) revisionAt(at int64) int64 {
	if next := sort.Search(len(x.clock), func(i int) bool { return x.clock[i].at > at }); next > 0 {
		return x.clock[next-1].revision
	}

	return 0
}

// isLate reports whether a record of a segment changes what the previous one says. Watches do not deliver in one
// order, and a broken one is noticed some time after it broke.
func isLate(r record, in *segments.Segment) bool {
	start := in.Start.UnixNano()

	switch {
	case r.at <= start: // a part of the full state
		return false
	case r.kind == lostRecord:
		return r.since < start
	default:
		return r.kind != listedRecord && r.revision != 0 && r.revision <= in.Revision
	}
}

// load reads what was added to the segment, and the late records of the next one, which may be nil.
func (x *index) load(next *segments.Segment) {
	x.mu.Lock()
	defer x.mu.Unlock()

	if x.corrupt == nil {
		x.corrupt = x.replay(x.segment, &x.read)
	}
	if x.corrupt == nil && next != nil && next.Epoch == x.segment.Epoch {
		x.corrupt = x.replay(next, &x.readOfNext)
	}
}

func (x *index) replay(from *segments.Segment, at *segments.Position) error {
	own := from == x.segment

	for blocks := from.Len(); at.Block < blocks; *at = (segments.Position{Block: at.Block + 1}) {
		if own || from.Block(at.Block).Late {
			block, err := from.Read(at.Block)
			if err != nil {
				return err
			}

			err = eachRecord(block, at.Offset, func(r record, offset int32) {
				if own || isLate(r, from) {
					x.apply(r, from, segments.Position{Block: at.Block, Offset: offset})
				}
			})
			if err != nil {
				return err
			}
			at.Offset = int32(len(block))
		}

		if at.Block == blocks-1 { // it may still grow
			break
		}
	}

	return nil
}

// end returns the last time that the index knows. The caller holds the lock.
func (x *index) end() int64 {
	switch {
	case x.corrupt == nil:
		return x.segment.End().UnixNano()
	case x.read.Block == 0:
		return x.segment.Start.UnixNano()
	default:
		return x.segment.Block(x.read.Block - 1).Last.UnixNano()
	}
}

// read returns the record of a version.
func (v version) read() (record, error) {
	block, err := v.segment.Read(v.position.Block)
	if err != nil {
		return record{}, err
	}

	r, _, err := decodeRecord(block[v.position.Offset:])
	return r, err
}

package feed

import (
	"maps"
	"slices"
	"sync"

	"fathom/internal/run"
)

// maxDelta is how many changed rows a subscriber remembers before its next build starts over with all rows. The limit
// is higher if there are many rows; see touch.
const maxDelta = 4096

// maxRecent is for how many builds a snapshot can still find its rows by ID. The UI is at most one build behind.
const maxRecent = 8

// maxRecentRows limits the replaced rows that are kept for this, apart from those of the last build. A computed list may
// replace all of its rows in each build.
const maxRecentRows = 512

// Store holds the rows of one source. A write is O(1): it replaces a row and notifies the subscribed builders.
type Store struct {
	mu      sync.RWMutex
	rows    map[string]Row
	columns []TableColumn
	next    []TableColumn // from the list that is arriving, while the rows are still those of the previous one; nil otherwise
	synced  bool
	subs    map[*Subscription]struct{}
	indexes map[Index]*index // those that queries use

	Same     func(old, row Row) bool // whether a row of a new list equals the old one; replace needs it
	OnSync   func(rows int)          // called when a complete list has arrived
	OnChange func()                  // called when a row was added, replaced or removed
}

// Subscription is what one builder has not seen yet. Its fields are guarded by the store's lock.
type Subscription struct {
	wake    chan struct{}
	within  Within         // the rows that it subscribes to
	changed map[string]Row // rows that were added, replaced or removed, as the builder last saw them; nil if they are new to it
	all     bool           // too much has changed to list it
	closed  bool
	seq     uint64 // number of the last take
	recent  []take // the last takes, oldest first; see rowAt

	hasSnapshots bool // only these need recent, which keeps replaced rows alive
}

// take is what one build has changed, with the previous version of each row.
type take struct {
	seq    uint64
	before map[string]Row
}

func (s *Subscription) remember(latest take) {
	first, rows := len(s.recent), len(latest.before)
	for first > 0 && len(s.recent)-first < maxRecent-1 {
		if rows += len(s.recent[first-1].before); rows > maxRecentRows {
			break
		}
		first--
	}

	s.recent = append(slices.Delete(s.recent, 0, first), latest)
}

func (s *Subscription) poke() { run.Wake(s.wake) }

func NewStore() *Store {
	return &Store{rows: map[string]Row{}, subs: map[*Subscription]struct{}{}}
}

func (s *Store) Subscribe(wake chan struct{}, within Within) *Subscription {
	return s.subscribe(&Subscription{wake: wake, within: within})
}

func (s *Store) subscribe(sub *Subscription) *Subscription {
	within := sub.within
	sub.changed, sub.all = map[string]Row{}, true
	s.mu.Lock()
	s.subs[sub] = struct{}{}
	if within.Index != nil {
		s.indexFor(within.Index).users++
	}
	s.mu.Unlock()
	sub.poke()
	return sub
}

func (s *Store) Unsubscribe(sub *Subscription) {
	s.mu.Lock()
	delete(s.subs, sub)
	if x := s.indexes[sub.within.Index]; x != nil && !sub.closed {
		if x.users--; x.users == 0 {
			delete(s.indexes, x.key)
		}
	}
	sub.closed, sub.changed, sub.recent = true, nil, nil
	s.mu.Unlock()
}

func (s *Store) Put(row Row) {
	s.mu.Lock()
	s.setLocked(row.ID(), row)
	s.mu.Unlock()
}

func (s *Store) Remove(row Row) {
	s.mu.Lock()
	s.removeLocked(row.ID())
	s.mu.Unlock()
}

func (s *Store) setLocked(id string, row Row) {
	old := s.rows[id]
	s.rows[id] = row
	if old != row {
		for _, x := range s.indexes {
			x.change(old, row)
		}
		s.touch(id, old, row)
	}
}

func (s *Store) removeLocked(id string) {
	old, ok := s.rows[id]
	if !ok {
		return
	}
	delete(s.rows, id)
	for _, x := range s.indexes {
		x.change(old, nil)
	}
	s.touch(id, old, nil)
}

// touch notifies the builders that a row has changed. old is nil for a new row, and row is nil for a removed one. The
// caller holds the lock.
func (s *Store) touch(id string, old, row Row) {
	if s.OnChange != nil {
		s.OnChange()
	}
	for sub := range s.subs {
		if sub.all {
			sub.poke()
			continue
		}
		before := old
		if sub.within.Index != nil {
			if before = sub.within.only(old); before == nil && !sub.within.Holds(row) {
				continue
			}
		}
		if _, known := sub.changed[id]; !known {
			sub.changed[id] = before
		}
		if n := len(sub.changed); n > maxDelta && n > len(s.rows)/4 {
			sub.all = true
			clear(sub.changed)
		}
		sub.poke()
	}
}

// Replace replaces all rows in one step, so that nobody sees an empty store in between. Rows that are unchanged, as
// most are after a lost connection, do not count as changes.
func (s *Store) Replace(list []Row) {
	s.swap(byID(list), s.Same)
	if s.OnSync != nil {
		s.OnSync(len(list))
	}
}

// ReplaceRows is like replace, but for computed rows, which may differ even if their object has not changed.
func (s *Store) ReplaceRows(list []Row) {
	s.swap(byID(list), func(Row, Row) bool { return false })
}

func byID(list []Row) map[string]Row {
	rows := make(map[string]Row, len(list))
	for _, r := range list {
		rows[r.ID()] = r
	}
	return rows
}

// swap replaces all rows. It keeps the old row wherever same says that it equals the new one.
func (s *Store) swap(rows map[string]Row, same func(old, row Row) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.rows
	s.rows, s.synced = rows, true
	for id, row := range rows {
		if old := before[id]; old != row {
			if old != nil && same(old, row) {
				rows[id] = old
				continue
			}
			s.touch(id, old, row)
		}
	}
	for id, old := range before {
		if _, ok := rows[id]; !ok {
			s.touch(id, old, nil)
		}
	}
	s.reindex()
	s.columnsLocked()
	s.pokeLocked()
}

// Change removes some rows, and adds or replaces others, in one step.
func (s *Store) Change(gone []string, fresh []Row) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range gone {
		s.removeLocked(id)
	}
	for _, r := range fresh {
		s.setLocked(r.ID(), r)
	}
	s.pokeLocked()
}

func (s *Store) pokeLocked() {
	for sub := range s.subs {
		sub.poke()
	}
}

// PokeAll wakes the builders because the source's state has changed.
func (s *Store) PokeAll() {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.pokeLocked()
}

// Preview adds a row from a list that is still arriving to a store that has never been complete, so that there is
// something to see while fifty thousand pods load. replace corrects it later.
func (s *Store) Preview(row Row) {
	s.mu.Lock()
	if !s.synced {
		s.setLocked(row.ID(), row)
	}
	s.mu.Unlock()
}

// SetColumns sets the columns of a list that is about to arrive. The current rows keep theirs until replace, so that no
// cell appears under the wrong title.
func (s *Store) SetColumns(c []TableColumn) {
	s.mu.Lock()
	if s.next = c; !s.synced {
		s.columnsLocked()
	}
	s.mu.Unlock()
}

// columnsLocked applies the columns of the list that has arrived. The caller holds the lock.
func (s *Store) columnsLocked() {
	if s.next != nil && !slices.Equal(s.next, s.columns) {
		s.columns = s.next
		for sub := range s.subs {
			sub.all = true
			sub.poke()
		}
	}
	s.next = nil
}

// Count returns the number of rows.
func (s *Store) Count() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.rows)
}

// Row returns a row by its ID, or nil.
func (s *Store) Row(id string) Row {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.rows[id]
}

// All returns every row, in no particular order.
func (s *Store) All() []Row {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.allLocked()
}

func (s *Store) allLocked() []Row {
	return slices.AppendSeq(make([]Row, 0, len(s.rows)), maps.Values(s.rows))
}

// rowAt returns a row as it was at the subscriber's seq-th take. known is false if that is too long ago.
func (s *Store) rowAt(sub *Subscription, seq uint64, id string) (r Row, known bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	switch {
	case sub.closed, sub.all, seq > sub.seq:
		return nil, false
	case seq < sub.seq && (len(sub.recent) == 0 || sub.recent[0].seq > seq+1):
		return nil, false
	}
	for _, t := range sub.recent {
		if t.seq > seq {
			if r, ok := t.before[id]; ok {
				return r, true
			}
		}
	}
	if r, ok := sub.changed[id]; ok {
		return r, true
	}
	return s.rows[id], true
}

// change is a row before and after a change. Either is nil if there was none.
type change struct{ Before, After Row }

// Delta is what a builder takes from a store.
type Delta struct {
	Full    bool
	Rows    []Row    // if full: all rows
	Changes []change // if not full: what has changed
	seq     uint64
	total   int
	Columns []TableColumn
}

func (d *Delta) Empty() bool { return !d.Full && len(d.Changes) == 0 }

// Take returns what has changed for a subscriber since the last call, or all rows if full is true or too much has
// changed.
func (s *Store) Take(sub *Subscription, full bool) Delta {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := Delta{Full: full || sub.all, total: len(s.rows), Columns: s.columns}
	x := s.indexes[sub.within.Index]
	if x != nil {
		d.total = len(x.rows[sub.within.Value])
	}
	switch {
	case d.Full:
		if x != nil {
			d.Rows = slices.Clone(x.rows[sub.within.Value])
		} else {
			d.Rows = s.allLocked()
		}
		sub.recent = nil
		if sub.changed != nil {
			sub.changed = map[string]Row{} // large maps never shrink, so start with a new one
		}
		sub.seq++
	case len(sub.changed) > 0:
		d.Changes = make([]change, 0, len(sub.changed))
		for id, before := range sub.changed {
			if after := sub.within.only(s.rows[id]); before != after {
				d.Changes = append(d.Changes, change{before, after})
			}
		}
		sub.seq++
		if sub.hasSnapshots {
			sub.remember(take{sub.seq, sub.changed})
		}
		sub.changed = map[string]Row{}
	}
	sub.all = false
	d.seq = sub.seq
	return d
}

// ReplaceNamespace replaces all rows of one namespace in one step.
func (s *Store) ReplaceNamespace(namespace string, list []Row) {
	rows := byID(list)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.synced = true
	s.columnsLocked()
	for id, old := range s.rows {
		if _, ok := rows[id]; !ok && old.GetNamespace() == namespace {
			s.removeLocked(id)
		}
	}
	for id, row := range rows {
		if old := s.rows[id]; old == nil || !s.Same(old, row) {
			s.setLocked(id, row)
		}
	}
	s.pokeLocked()
}

// Clear removes all rows. Unlike an empty list, it does not make the store complete.
func (s *Store) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.rows {
		s.removeLocked(id)
	}
	s.pokeLocked()
}

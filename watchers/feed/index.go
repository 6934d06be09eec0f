package feed

import "slices"

// Index is a way to find related rows without looking at all of them. A store creates an index when a query first needs
// it, updates it with every change, and drops it with the last such query. Indexes are compared with ==.
type Index interface {
	// Values returns the values under which a row is found, each once.
	Values(Row) []string
}

// Within restricts a query to the rows with one value of an index. Rows outside cost nothing, neither at first nor when
// they change. The zero Within restricts nothing.
type Within struct {
	Index Index
	Value string
}

// Holds reports whether a row is selected. A nil row never is. The zero Within selects every other row.
func (w *Within) Holds(r Row) bool {
	return r != nil && (w.Index == nil || slices.Contains(w.Index.Values(r), w.Value))
}

// only returns the row if it is selected, and nil otherwise.
func (w *Within) only(r Row) Row {
	if !w.Holds(r) {
		return nil
	}
	return r
}

// index maps values to the rows of a store. It is guarded by the store's lock.
type index struct {
	key   Index
	rows  map[string][]Row // in no particular order
	users int
}

func newIndex(key Index, rows map[string]Row) *index {
	x := &index{key: key, rows: map[string][]Row{}}
	for _, r := range rows {
		x.change(nil, r)
	}
	return x
}

// change removes before and adds after. Either may be nil.
func (x *index) change(before, after Row) {
	if before != nil {
		for _, v := range x.key.Values(before) {
			rows := x.rows[v]
			if i, last := slices.Index(rows, before), len(rows)-1; i == 0 && last == 0 {
				delete(x.rows, v)
			} else if i >= 0 {
				rows[i], rows[last] = rows[last], nil
				x.rows[v] = rows[:last]
			}
		}
	}
	if after != nil {
		for _, v := range x.key.Values(after) {
			x.rows[v] = append(x.rows[v], after)
		}
	}
}

// KeepIndex keeps an index up to date even while no query uses it.
func (s *Store) KeepIndex(key Index) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.indexFor(key).users++
}

// indexFor returns an index, creating it if necessary. The caller holds the lock.
func (s *Store) indexFor(key Index) *index {
	x := s.indexes[key]
	if x == nil {
		x = newIndex(key, s.rows)
		if s.indexes == nil {
			s.indexes = map[Index]*index{}
		}
		s.indexes[key] = x
	}
	return x
}

// reindex rebuilds the indexes after all rows were replaced. The caller holds the lock.
func (s *Store) reindex() {
	for key, x := range s.indexes {
		fresh := newIndex(key, s.rows)
		fresh.users = x.users
		s.indexes[key] = fresh
	}
}

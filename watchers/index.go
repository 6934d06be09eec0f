package watchers

import (
	"slices"
	"strings"
)

// Index is a way to find related rows without looking at all of them. A store creates an index when a query first needs
// it, updates it with every change, and drops it with the last such query.
type Index string

// The indexes. [OnNode], [InNamespace], [OwnedBy] and [Labelled] use them.
const (
	byNode      Index = "node"
	byNamespace Index = "namespace"
	byOwner     Index = "owner"
	byLabel     Index = "label/" // followed by the label's key
	byUse       Index = "use"    // the only one in which a row can have several values
)

// Within restricts a query to the rows with one value of an index. Rows outside cost nothing, neither at first nor when
// they change. The zero Within restricts nothing.
type Within struct {
	index Index
	value string
}

// OnNode selects the pods on a node.
func OnNode(name string) Within { return Within{byNode, name} }

// InNamespace selects the rows in a namespace.
func InNamespace(ns string) Within { return Within{byNamespace, ns} }

// OwnedBy selects the rows whose controller is the named object, in the same namespace.
func OwnedBy(ns, kind, name string) Within { return Within{byOwner, ns + "/" + kind + "/" + name} }

// Labelled selects the rows in a namespace that have a label with this value. It is the first step in evaluating a
// selector.
func Labelled(ns, key, value string) Within { return Within{byLabel + Index(key), ns + "/" + value} }

// using selects each [User] of an object, and those of objects whose names only differ by a number at the end; see [Use.Means]. A priority
// class has no namespace, so the source decides where to look.
func using(o ObjectName) Within { return Within{byUse, o.Kind + "/" + unnumbered(o.Name)} }

// usedBy returns the values of a row in byUse, each once.
func usedBy(r Row) (values []string) {
	if u, ok := r.(*User); ok {
		for _, x := range u.Uses {
			if x.Numbered {
				x.Name += "-0"
			}
			values = append(values, using(ObjectName{Kind: x.Kind, Name: x.Name}).value)
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// of returns the row's value in the index, or "" if the row is not in it.
func (x Index) of(r Row) string {
	switch x {
	case byNode:
		if p, ok := r.(*PodRow); ok {
			return p.Node
		}
		return ""
	case byNamespace:
		return r.GetNamespace()
	case byOwner:
		o := ownerOf(r)
		if o.Kind == "" {
			return ""
		}
		return r.GetNamespace() + "/" + o.Kind + "/" + o.Name
	}
	key, _ := strings.CutPrefix(string(x), string(byLabel))
	if m := MetaOf(r); m != nil {
		if v, ok := m.Labels.Lookup(key); ok {
			return m.Namespace + "/" + v
		}
	}
	return ""
}

func ownerOf(r Row) ObjectName {
	switch r := r.(type) {
	case *PodRow:
		return r.Owner
	case *WorkloadRow:
		return r.Owner
	case *JobRow:
		return r.Owner
	}
	return ObjectName{}
}

// Holds reports whether a row is selected. A nil row never is. The zero Within selects every other row.
func (w *Within) Holds(r Row) bool {
	if w.index == byUse {
		return slices.Contains(usedBy(r), w.value)
	}
	return r != nil && (w.index == "" || w.index.of(r) == w.value)
}

// only returns the row if it is selected, and nil otherwise.
func (w *Within) only(r Row) Row {
	if w.index != "" && !w.Holds(r) {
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
	if x.key == byUse {
		for _, v := range usedBy(before) {
			x.move(before, v, nil, "")
		}
		for _, v := range usedBy(after) {
			x.move(nil, "", after, v)
		}
		return
	}
	from, to := "", ""
	if before != nil {
		from = x.key.of(before)
	}
	if after != nil {
		to = x.key.of(after)
	}
	x.move(before, from, after, to)
}

// move removes a row from one value and adds a row to another. An empty value means that there is no such row.
func (x *index) move(before Row, from string, after Row, to string) {
	if from != "" {
		rows := x.rows[from]
		if i := slices.Index(rows, before); i >= 0 {
			if from == to {
				rows[i] = after
				return
			}
			last := len(rows) - 1
			rows[i], rows[last] = rows[last], nil
			x.rows[from] = rows[:last]
			if last == 0 {
				delete(x.rows, from)
			}
		}
	}
	if to != "" {
		x.rows[to] = append(x.rows[to], after)
	}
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

package kinds

import "fathom/watchers/feed"

// The indexes of objects.
type (
	byNode      struct{}
	byNamespace struct{}
	byOwner     struct{}
	byLabel     string // the label's key
)

// OnNode selects the pods on a node.
func OnNode(name string) feed.Within { return feed.Within{Index: byNode{}, Value: name} }

// InNamespace selects the rows in a namespace.
func InNamespace(ns string) feed.Within { return feed.Within{Index: byNamespace{}, Value: ns} }

// OwnedBy selects the rows whose controller is the named object, in the same namespace.
func OwnedBy(ns, kind, name string) feed.Within {
	return feed.Within{Index: byOwner{}, Value: ns + "/" + kind + "/" + name}
}

// Labelled selects the rows in a namespace that have a label with this value. It is the first step in evaluating a
// selector.
func Labelled(ns, key, value string) feed.Within {
	return feed.Within{Index: byLabel(key), Value: ns + "/" + value}
}

func (byNode) Values(r feed.Row) []string {
	if p, ok := r.(*PodRow); ok && p.Node != "" {
		return []string{p.Node}
	}
	return nil
}

func (byNamespace) Values(r feed.Row) []string { return []string{r.GetNamespace()} }

// OwnerOf returns the controller of a row's object. It is empty if there is none, or the row does not say.
func OwnerOf(r feed.Row) ObjectName {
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

func (byOwner) Values(r feed.Row) []string {
	o := OwnerOf(r)
	if o.Kind == "" {
		return nil
	}
	return []string{r.GetNamespace() + "/" + o.Kind + "/" + o.Name}
}

func (key byLabel) Values(r feed.Row) []string {
	if m := MetaOf(r); m != nil {
		if v, ok := m.Labels.Lookup(string(key)); ok {
			return []string{m.Namespace + "/" + v}
		}
	}
	return nil
}

// Groups are sets of rows, by the object that they belong to. None is empty.
type Groups[R comparable] map[ObjectName]map[R]struct{}

// Change adds a row to the group of an object, or removes it if n is -1.
func (g Groups[R]) Change(of ObjectName, r R, n int) {
	if g[of] == nil {
		g[of] = map[R]struct{}{}
	}
	if n > 0 {
		g[of][r] = struct{}{}
	} else if delete(g[of], r); len(g[of]) == 0 {
		delete(g, of)
	}
}

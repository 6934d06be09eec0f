package watchers

import (
	"context"
	"slices"
	"sync/atomic"

	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Join describes a list that is computed from several resources. It has one row for each object of the first resource,
// made from that object and from related objects of the others: claims with the pods that use them, services with their
// endpoints.
type Join struct {
	Of   Key
	With []Relation
	// Row returns the row of an object, or nil if it has none. related contains the related rows for each relation, in
	// no particular order. An element is nil, rather than empty, if the relation's resource has not been read yet or
	// cannot be read. Row is called whenever any of these rows changes, never concurrently, and must not keep the
	// slices. If it is nil, the row is that of the object.
	Row func(r feed.Row, related [][]feed.Row) feed.Row
	// Verdicts gives each row its own. It may be nil.
	Verdicts Verdicts
}

// Verdicts are those of the diagnosis on the rows of a [Join].
type Verdicts interface {
	// Run keeps them current until ctx ends, and calls changed when there is something to take.
	Run(ctx context.Context, changed func())
	Take() VerdictNews
	Of(feed.Row) finding.Verdict
}

// VerdictNews is what has happened to [Verdicts] since the last Take.
type VerdictNews struct {
	Affected []string // as by [NameOf]
	All      bool     // any row may be affected
	Complete bool     // everything that they need has been read, or tried
	Gaps     []coverage.Gap
}

// Checking is what a list is doing while it has its rows, but not yet all that their cells and verdicts depend on.
const Checking = "checking"

// Relation is a resource whose objects belong to the objects of another resource.
type Relation struct {
	Key Key
	// Optional shows the rows without this resource. If it cannot be read, the list only warns.
	Optional bool
	// Owners returns the objects that a row belongs to, as namespace/name, or /name for cluster-scoped objects.
	Owners func(feed.Row) []string
}

// NameOf returns a row's name in the form that [Relation.Owners] uses.
func NameOf(r feed.Row) string { return r.GetNamespace() + "/" + r.GetName() }

// Join returns a feed of the joined rows that match a query. Its resources are watched as long as the feed is open.
func (h *Hub) Join(j Join, q feed.Query) *feed.Feed {
	keys := []Key{j.Of}
	for _, r := range j.With {
		keys = append(keys, r.Key)
	}
	b := &joiner{Join: j, store: feed.NewStore()}
	if j.Verdicts == nil {
		return h.computed(keys, b.store, q, b.build, nil)
	}
	return h.computed(keys, b.store, q, b.build, j.Verdicts.Run)
}

// computed returns a feed of a store that build fills from some sources. build returns the state of the list. If beside
// is not nil, build depends on more than the sources: it is also called when beside says so.
func (h *Hub) computed(keys []Key, store *feed.Store, q feed.Query, build func(Inputs) feed.State, beside func(context.Context, func())) *feed.Feed {
	var state atomic.Pointer[feed.State]
	state.Store(&feed.State{})
	d := Derive(h, keys, 0, func(in Inputs) *struct{} {
		st := build(in)
		if was := state.Swap(&st); *was != st { // only now, so that a live list never lacks its rows
			store.PokeAll()
		}
		return nil
	})
	stop := func() {}
	if beside != nil {
		stop = h.g.Start("judging "+keys[0].resource(), func(ctx context.Context) { beside(ctx, d.Again) })
	}
	return h.feed(keys[0], store, q, func() feed.State { return *state.Load() }, func() { stop(); d.Close() })
}

// joiner keeps the rows of a join up to date. Everything except the store is used only by the building goroutine.
type joiner struct {
	Join
	store   *feed.Store
	columns []feed.TableColumn
	of      map[string]feed.Row     // by name
	with    []map[string][]feed.Row // for each relation, by the name of the owner
	known   []bool                  // whether each relation has been read
	rows    map[string]feed.Row     // those in the store, by the name of their object
}

func (b *joiner) build(in Inputs) feed.State {
	full, rows := in.Changes(b.Of)
	if full {
		b.of, b.rows, b.with, b.known = map[string]feed.Row{}, map[string]feed.Row{}, make([]map[string][]feed.Row, len(b.With)), make([]bool, len(b.With))
	}
	changed := map[string]bool{} // names whose rows have to be computed again
	for before, after := range rows {
		for _, r := range []feed.Row{before, after} {
			if r != nil {
				changed[NameOf(r)] = true
			}
		}
		if after != nil {
			b.of[NameOf(after)] = after
		} else if name := NameOf(before); b.of[name] == before { // unless a newer object has taken the name
			delete(b.of, name)
		}
	}
	for i, rel := range b.With {
		if full {
			b.with[i] = map[string][]feed.Row{}
		}
		_, rows := in.Changes(rel.Key)
		for before, after := range rows {
			b.relate(i, before, after, changed)
		}

		if known := b.hasAllRelated(in, rel); known != b.known[i] {
			b.known[i] = known
			for name := range b.of {
				changed[name] = true
			}
		}
	}

	worst, gaps := b.stateOfSources(in)
	if b.Verdicts != nil {
		news := b.Verdicts.Take()
		gaps = append(gaps, news.Gaps...)

		for _, name := range news.Affected {
			changed[name] = true
		}
		if news.All {
			for name, row := range b.rows {
				if !changed[name] && !b.Verdicts.Of(b.of[name]).Equal(kinds.VerdictOf(row)) {
					changed[name] = true
				}
			}
		}
		if !news.Complete && worst.Phase == feed.Live {
			worst.Doing = Checking
		}
	}
	if columns := in.deltas[b.Of].Columns; !slices.Equal(columns, b.columns) {
		b.columns = columns
		b.store.SetColumns(columns) // the source has started over with them
	}
	b.publish(full, changed)
	return worst.With(gaps...)
}

// hasAllRelated accepts a partial relation if the list is partial too, as both are for a tenant.
func (b *joiner) hasAllRelated(in Inputs, rel Relation) bool {
	state := in.State(rel.Key)
	listed := state.Phase == feed.Live || state.Phase == feed.Stale

	return listed && (!state.Partial || in.State(b.Of).Partial)
}

// stateOfSources returns the worst state of the required resources, and what the relations lack.
func (b *joiner) stateOfSources(in Inputs) (worst feed.State, gaps []coverage.Gap) {
	worst = in.State(b.Of)

	for _, rel := range b.With {
		state := in.State(rel.Key)
		if !rel.Optional && feed.Badness(state.Phase) > feed.Badness(worst.Phase) {
			worst = state
		}

		if state.Loading() && worst.Phase == feed.Live {
			worst.Doing = Checking
		}
		if !state.Loading() && !b.hasAllRelated(in, rel) {
			gap := state.Gap(rel.Key.GVR.GroupResource().String())
			gap.Optional = rel.Optional
			gaps = append(gaps, gap)
		}
	}

	return worst, gaps
}

// relate removes the row before from its owners, and adds after to its own. Either may be nil.
func (b *joiner) relate(i int, before, after feed.Row, changed map[string]bool) {
	if before != nil {
		for _, name := range b.With[i].Owners(before) {
			rows := b.with[i][name]
			if at := slices.Index(rows, before); at >= 0 {
				b.with[i][name] = slices.Delete(rows, at, at+1)
			}
			if len(b.with[i][name]) == 0 {
				delete(b.with[i], name)
			}
			changed[name] = true
		}
	}
	if after != nil {
		for _, name := range b.With[i].Owners(after) {
			b.with[i][name] = append(b.with[i][name], after)
			changed[name] = true
		}
	}
}

// publish computes the rows of the changed names, or all rows if full is true.
func (b *joiner) publish(full bool, changed map[string]bool) {
	fresh, gone := []feed.Row{}, []string{}
	for name := range changed {
		var row feed.Row
		if r := b.of[name]; r != nil {
			related := make([][]feed.Row, len(b.With))
			for i := range related {
				if !b.known[i] {
					continue
				}
				if related[i] = b.with[i][name]; related[i] == nil {
					related[i] = []feed.Row{}
				}
			}
			if row = r; b.Row != nil {
				row = b.Row(r, related)
			}
			if b.Verdicts != nil {
				row = kinds.WithVerdict(row, b.Verdicts.Of(r))
			}
		}
		if was, ok := b.rows[name]; ok && (row == nil || row.ID() != was.ID()) {
			gone = append(gone, was.ID())
			delete(b.rows, name)
		}
		if row != nil {
			b.rows[name] = row
			fresh = append(fresh, row)
		}
	}
	if full {
		b.store.ReplaceRows(fresh)
		return
	}
	if len(changed) > 0 {
		b.store.Change(gone, fresh)
	}
}

// Containers returns a feed of the containers of a pod. Its rows are of type *ContainerRow.
func (h *Hub) Containers(namespace, pod string, q feed.Query) *feed.Feed {
	key, store := Key{GVR: kinds.Pods(), Namespace: namespace, Name: pod}, feed.NewStore()
	return h.computed([]Key{key}, store, q, func(in Inputs) feed.State {
		var rows []feed.Row
		for _, r := range in.Rows(key) {
			rows = append(rows, r.(*kinds.PodContainers).Containers...)
		}
		store.ReplaceRows(rows)
		return in.State(key)
	}, nil)
}

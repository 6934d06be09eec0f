package feed

import (
	"context"
	"slices"
	"sync"

	"fathom/internal/run"
)

// fewRows is the number of rows up to which a static source filters and sorts synchronously, in the goroutine that sets the
// rows or the query. It takes a few microseconds per row.
const fewRows = 1000

// StaticSource is a list whose rows are set by its owner, for example after polling, reading a file or searching. Its feeds
// work like those of a resource. While a static source has few rows, snapshots contain a change as soon as the call that made
// it returns.
type StaticSource struct {
	group *run.Group
	store *Store

	mu    sync.Mutex
	state State
	feeds []*Feed
}

// NewStaticSource returns an empty static source. Its feeds end when the group does.
func NewStaticSource(g *run.Group) *StaticSource { return &StaticSource{group: g, store: NewStore()} }

// Set replaces all rows. A row with the same pointer as before counts as unchanged.
func (b *StaticSource) Set(state State, rows ...Row) {
	b.tell(state, func() { b.store.ReplaceRows(rows) })
}

// Put adds rows, and replaces those with the same ID.
func (b *StaticSource) Put(state State, rows ...Row) {
	b.tell(state, func() { b.store.Change(nil, rows) })
}

// Change removes rows by ID, and then puts others.
func (b *StaticSource) Change(state State, gone []string, rows []Row) {
	b.tell(state, func() { b.store.Change(gone, rows) })
}

// SetColumns declares columns that come with the rows, as those of a server do.
func (b *StaticSource) SetColumns(columns []TableColumn) { b.store.SetColumns(columns) }

// Mark changes only the state. The rows keep their age.
func (b *StaticSource) Mark(state State) { b.tell(state, func() {}) }

func (b *StaticSource) tell(s State, change func()) {
	change() // before the state, so that a feed never calls old rows complete
	b.mu.Lock()
	b.state = s
	feeds := slices.Clone(b.feeds)
	b.mu.Unlock()
	b.store.PokeAll()
	for _, f := range feeds {
		b.build(f)
	}
}

// build builds the feed's snapshot synchronously if there are few rows, and otherwise leaves it to a goroutine.
func (b *StaticSource) build(f *Feed) {
	if b.few() {
		f.Build()
	} else {
		f.Begin()
	}
}

func (b *StaticSource) few() bool { return b.store.Count() <= fewRows }

// State returns the state that was set last.
func (b *StaticSource) State() State {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.state
}

// Rows returns all rows, in no particular order.
func (b *StaticSource) Rows() []Row { return b.store.All() }

// Open returns a feed of the rows that match a query. Close it when it is no longer shown.
func (b *StaticSource) Open(q Query) *Feed {
	var f *Feed
	f = New(b.store, q, MinPublish, b.State, func() { b.leave(f) }, func(build func(context.Context)) context.CancelFunc {
		return b.group.Start("feed of a static source", build)
	})
	f.few = b.few
	b.mu.Lock()
	b.feeds = append(b.feeds, f)
	b.mu.Unlock()
	b.build(f)
	return f
}

func (b *StaticSource) leave(f *Feed) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.feeds = slices.DeleteFunc(b.feeds, func(o *Feed) bool { return o == f })
}

// NamedRow is a row without a namespace, for embedding.
type NamedRow struct{ UID, Name string }

// ID implements Row.
func (r *NamedRow) ID() string { return r.UID }

// GetNamespace implements Row.
func (r *NamedRow) GetNamespace() string { return "" }

// GetName implements Row.
func (r *NamedRow) GetName() string { return r.Name }

// AsRows converts rows for a static source.
func AsRows[R Row](all []R) []Row {
	rows := make([]Row, len(all))
	for i, r := range all {
		rows[i] = r
	}
	return rows
}

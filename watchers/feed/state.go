// Package feed turns rows that change into lists that can be drawn. A change is an O(1) update of a [Store]. For each open
// [Feed], a builder goroutine publishes immutable snapshots, sorted and filtered, at most one per [MinPublish], which the UI
// fetches when it draws. The package does not know what the rows stand for.
package feed

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/coverage"
)

// MinPublish is the shortest time between two snapshots of a feed.
const MinPublish = 100 * time.Millisecond

// Phase is the phase of a source.
type Phase uint8

// The phases of a source.
const (
	Connecting  Phase = iota // no data yet; Loaded counts what has arrived
	Live                     // the watch is open and the server responds
	Stale                    // no longer live; Since is when the data was last known to be true, and Why what went wrong
	Denied                   // the server refused Verb on Resource
	Unsupported              // the server does not have this resource
)

// State is the state of a source. When a source goes stale, its old rows stay on screen, marked as such.
type State struct {
	Phase    Phase
	Since    time.Time // when the phase began; if Stale, when the data was last known to be true
	Why      string    // untrusted text: an error from a server or the network
	Verb     string    // if Denied: the verb that was refused
	Resource string    // unless Live or Stale, and with Collected: the resource as group/resource
	Loaded   int       // if Connecting: objects received so far
	Doing    string    // if Connecting or Live: what to show instead of the phase, in a word or two
	// Refining means that all rows are there, and that Doing only adds to what they say.
	Refining bool
	Partial  bool // if Live or Stale: only part of what was requested may be read; if Live, Why says which

	// Lacks is the worst outcome of the reads that the rows are without. Use [State.With] to set it.
	Lacks coverage.Level
	// SomeNamespaces means that it is Partial because the user may not list all namespaces.
	SomeNamespaces bool
	// ReadIn are the namespaces that the rows are from, if others are forbidden. The pane's title names them.
	ReadIn coverage.Readable
	// Collected is what a dump or a recording has of the list, if not all.
	Collected coverage.Collected
}

// Row is one immutable line of a list. Rows are pointers to small structs. When an object changes, it gets a new Row.
type Row interface {
	// ID is the row's identity: a UID, an etcd member ID in hex, or an etcd key. It is never an index.
	ID() string
	// GetNamespace is empty for cluster-scoped rows.
	GetNamespace() string
	GetName() string
}

// Query says which rows a feed shows and in what order. Its functions run in the feed's builder goroutines, possibly
// two at a time, and must not retain the row. They must always return the same result for the same row.
type Query struct {
	Match func(Row) bool // nil matches every row
	// Key is what rows are sorted by. Rows with the same key are sorted by namespace, then name, then ID; so are all rows if Key and Less are nil.
	Key  func(Row) SortKey
	Desc bool // reverses Key
	// Less sorts rows by something that is no key. It is like cmp.Compare, and slower on long lists. Ties are broken by ID.
	Less func(a, b Row) int
	// Sort names the order that Key or Less defines. Queries of a feed with the same name must sort the same way, so that a
	// new filter does not sort again.
	Sort string
	// Narrows is the tag of an earlier query of this feed that matched every row that this one matches. Only its rows
	// are then searched.
	Narrows string
	// Within restricts the query to rows with one value of an index. It cannot change after the feed was opened.
	Within Within
	Tag    string // copied to the snapshot, so that the UI knows which query it answers
}

// Snapshot is an immutable, sorted and filtered list of a source's rows.
type Snapshot struct {
	Gen   uint64 // increases with every snapshot of a feed
	Tag   string // of the query
	Total int    // number of rows before filtering
	State State
	At    time.Time // when it was built
	// Columns are the columns that the server sent, for server-side Tables only.
	Columns []TableColumn

	rows  order
	total func(a, b Row) int
	store *Store
	sub   *Subscription
	seq   uint64
}

// TableColumn is a column definition of a server-side Table.
type TableColumn = metav1.TableColumnDefinition

// Len returns the number of rows.
func (s *Snapshot) Len() int { return s.rows.len() }

// Row returns row i, with 0 <= i < Len(). It searches the list of chunks.
func (s *Snapshot) Row(i int) Row { return s.rows.at(i) }

// All returns the rows in a new slice. Use it for printing, not for drawing.
func (s *Snapshot) All() []Row { return s.rows.all() }

// Find returns the index of the row with an ID. This takes two binary searches in one of the latest snapshots of an
// open feed, and looks at every row in any other snapshot.
func (s *Snapshot) Find(id string) (int, bool) {
	if s.store != nil {
		if r, known := s.store.rowAt(s.sub, s.seq, id); known {
			if r == nil {
				return 0, false
			}
			return s.rows.find(r, s.total)
		}
	}
	n := 0
	for _, c := range s.rows.chunks {
		for i, r := range c {
			if r.ID() == id {
				return n + i, true
			}
		}
		n += len(c)
	}
	return 0, false
}

// Window returns a snapshot of at most n rows around row i, and the index of row i in it. It does not keep the other
// rows in memory. Use it for panes that are no longer shown.
func (s *Snapshot) Window(i, n int) (*Snapshot, int) {
	from := max(0, min(i-n/2, s.Len()-n))
	var rows []Row
	for k := from; k < min(from+n, s.Len()); k++ {
		rows = append(rows, s.Row(k))
	}
	w := *s
	w.rows, w.store, w.sub = newOrder(rows), nil, nil
	return &w, i - from
}

// Badness orders phases by how much they affect the result as a whole.
func Badness(p Phase) int {
	switch p {
	case Live:
		return 0
	case Connecting:
		return 2
	case Stale:
		return 3
	default: // Denied, Unsupported: the part is missing, and the pane says which
		return 1
	}
}

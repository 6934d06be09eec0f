package timeline

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"fathom/analysis/history"
	"fathom/internal/run"
	"fathom/watchers/feed"
)

// row is an entry in the list.
type row struct {
	*history.Change
	parent   *history.Change // nil unless it is a step of an expanded row
	expanded bool
}

func (r *row) ID() string           { return r.Key }
func (r *row) GetNamespace() string { return r.Object.Namespace }
func (r *row) GetName() string      { return r.Object.Name }

func parentOf(r feed.Row) feed.Row {
	if parent := r.(*row).parent; parent != nil {
		return &row{Change: parent, expanded: true}
	}

	return nil
}

// newestFirst keeps the steps of a row below it.
func newestFirst(a, b feed.Row) int {
	x := a.(*row)
	y := b.(*row)

	if order := history.Compare(cmp.Or(y.parent, y.Change), cmp.Or(x.parent, x.Change)); order != 0 {
		return order
	}

	switch {
	case x.parent == nil && y.parent != nil:
		return -1
	case x.parent != nil && y.parent == nil:
		return 1
	default:
		return history.Compare(y.Change, x.Change)
	}
}

// board turns timelines into rows. Its methods take time for each row, so the UI goroutine must not call them.
type board struct {
	source *feed.StaticSource
	fault  time.Time
	latest atomic.Pointer[published]

	mu       sync.Mutex
	expanded map[string]bool
	rows     map[row]*row // an unchanged row keeps its pointer, which spares the feed from sorting it again
}

type published struct {
	timeline *history.Timeline
	suspect  string
}

func newBoard(group *run.Group, fault time.Time) *board {
	return &board{source: feed.NewStaticSource(group), fault: fault, expanded: map[string]bool{}}
}

// show ignores the last timeline of a tracker that was replaced.
func (b *board) show(ctx context.Context, t *history.Timeline) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if ctx.Err() != nil {
		return
	}

	next := &published{timeline: t}
	if suspect := t.LastChangeBefore(b.fault); suspect != nil {
		next.suspect = suspect.Key
	}

	b.latest.Store(next)
	b.setRows(t)
}

func (b *board) toggle(key string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.expanded[key] = !b.expanded[key]
	b.setRows(b.latest.Load().timeline)
}

func (b *board) setRows(t *history.Timeline) {
	if t.Err != nil {
		b.source.Set(feed.State{Phase: feed.Connecting, Why: t.Err.Error()})
		return
	}

	previous := b.rows
	b.rows = make(map[row]*row, len(t.Entries))
	rows := make([]feed.Row, 0, len(t.Entries))

	add := func(r row) {
		b.rows[r] = cmp.Or(previous[r], &r)
		rows = append(rows, b.rows[r])
	}

	for _, entry := range t.Entries {
		expanded := b.expanded[entry.Key]
		add(row{Change: entry, expanded: expanded})

		if expanded {
			for _, step := range entry.Steps {
				add(row{Change: step, parent: entry})
			}
		}
	}

	b.source.Set(feed.State{Phase: feed.Live, Doing: t.Reading}.With(t.Gaps...), rows...)
}

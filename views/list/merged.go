package list

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"fathom/actions"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Merged is one list of the rows of several lists, its parts, with a column that names each row's part.
// It filters, sorts and draws. The parts only supply rows and cells, and their owner opens, syncs and closes them.
type Merged struct {
	*Pane
	parts []*Constituent
	rows  *merger
	stop  context.CancelFunc // nil while it is closed
}

// Constituent is a part of a merged list: one cluster's list.
type Constituent struct {
	Name  string             // untrusted text
	Label string             // the name on screen
	Style func() theme.Style // safe for concurrent use
	Stale bool               // its rows are dimmed; only for the UI goroutine

	list    *Pane    // nil until there is one
	columns []Column // the list's, when the merged columns were made
	offered atomic.Pointer[feed.Snapshot]
}

var noRows = &feed.Snapshot{}

// visibleRows leaves out those of a list that has become forbidden, since nothing says how old they are.
func (p *Constituent) visibleRows() *feed.Snapshot {
	if p.list == nil || p.list.Shown.State.Phase == feed.Denied {
		return noRows
	}

	return p.list.Shown
}

// MergedRow is a row of a part. Its ID includes the part's name, because a restored cluster has the same UIDs.
type MergedRow struct {
	feed.Row
	Part int
	id   string
}

// ID implements feed.Row.
func (r *MergedRow) ID() string { return r.id }

// Base gives filters the labels of the part's row.
func (r *MergedRow) Base() *kinds.Meta { return kinds.MetaOf(r.Row) }

// EmbeddedList returns the list that a pane embeds.
func (p *Pane) EmbeddedList() *Pane { return p }

// NewMerged returns a list whose parts have no lists yet. Of the spec, only Name, Empty and Above count.
func NewMerged(env *views.Env, r pane.Ref, spec Spec, parts []*Constituent) (*Merged, error) {
	m := &Merged{parts: parts, rows: newMerger(env.Group, parts)}

	spec.Rows = func(q feed.Query) *feed.Feed { return m.rows.source.Open(q) }
	spec.Columns = []Column{m.partColumn()}
	spec.Labels = true
	spec.Told = func([]feed.TableColumn) []Column { return m.declared } // so that a filter may name columns that are still to come

	var err error
	if m.Pane, err = New(env, r, spec); err != nil {
		return nil, err
	}

	m.isStale = func(r feed.Row) bool { return parts[r.(*MergedRow).Part].Stale }
	return m, nil
}

// Attach gives a part its list, which must have no filter. Call it before that is opened.
func (m *Merged) Attach(part int, list *Pane) {
	if !slices.ContainsFunc(m.parts, func(p *Constituent) bool { return p.list != nil }) {
		m.adoptOrder(list)
	}

	list.into = m.Pane
	list.sort, list.desc = "", false // the cheapest
	m.parts[part].list = list
}

// IsMerged reports whether a merged list shows the rows.
func (p *Pane) IsMerged() bool { return p.into != nil }

func (m *Merged) adoptOrder(list *Pane) {
	m.decl.One, m.decl.Sort, m.decl.Desc = list.decl.One, list.decl.Sort, list.decl.Desc
	m.decl.Labels, m.decl.Group = list.decl.Labels, list.decl.Group
	m.sort, m.desc, m.wide = list.sort, list.desc, list.wide

	if whole := list.decl.Whole; whole != nil {
		m.decl.Whole = func(r feed.Row) Whole { return whole(r.(*MergedRow).Row) }
	}
	if knownAs := list.decl.KnownAs; knownAs != nil {
		m.decl.KnownAs = func(r feed.Row, text string) bool { return knownAs(r.(*MergedRow).Row, text) }
	}
	if order := list.decl.Order; order != nil {
		m.decl.Order = func(a, b feed.Row) int { return order(a.(*MergedRow).Row, b.(*MergedRow).Row) }
	}

	// The filter was parsed before the kind was known. If its rest is no filter, it stays as it is.
	if name := withoutKind(m.Expr.String(), m.decl.One, m.decl.Group); name != m.Expr.String() {
		_ = m.SetFilter(name)
	}
}

// Open implements Pane.
func (m *Merged) Open() {
	if m.stop == nil {
		m.stop = m.Env.Group.Start("merging lists", m.rows.run)
	}

	m.Pane.Open()
}

// Close implements Pane.
func (m *Merged) Close() {
	m.Pane.Close()

	if m.stop != nil {
		m.stop()
		m.stop = nil
	}
}

// Merge takes what the parts show, and the state of the whole. Their rows appear with a later Sync.
func (m *Merged) Merge(state feed.State) {
	if slices.ContainsFunc(m.parts, (*Constituent).hasNewColumns) {
		m.declared = m.mergeColumns()
		m.lay()
		m.Arrange()
		m.requery(false)
	}

	for i, part := range m.parts {
		if rows := part.visibleRows(); part.offered.Swap(rows) != rows {
			m.rows.offer(i, rows)
		}
	}

	m.rows.offerState(state)
}

// MergeNow is like Merge and Sync, but does all the work at once. It is for printing.
func (m *Merged) MergeNow(state feed.State) {
	m.Merge(state)
	m.rows.apply()
	m.SyncNow()
}

// SyncNow is like Sync, but first filters and sorts the source's latest rows. It is for printing.
func (p *Pane) SyncNow() {
	if p.feed != nil {
		p.feed.Build()
		p.Sync()
	}
}

// Trim implements Trimmer. The next list that Esc leads to keeps its rows, because the parts come back one by one.
func (m *Merged) Trim(next bool) {
	if next || m.stop != nil {
		return
	}

	m.Pane.Trim(false)
	m.rows = newMerger(m.Env.Group, m.parts)
	for _, part := range m.parts {
		part.offered.Store(nil)
	}
}

// Bulky implements pane.Bulky.
func (m *Merged) Bulky() bool { return false }

// Select puts a part's cursor on a row and gives it marks, so that its keys apply to these. It reports whether the part
// still has them all: if not, its keys would apply to other rows.
func (m *Merged) Select(row *MergedRow, marked []*MergedRow) bool {
	list := m.parts[row.Part].list
	if _, has := list.Shown.Find(row.Row.ID()); !has {
		return false
	}

	list.Table.MoveTo(row.Row.ID())
	list.Table.Chosen()

	var ids []string
	for _, other := range marked {
		if other.Part == row.Part {
			ids = append(ids, other.Row.ID())
		}
	}

	return list.Table.SetMarks(ids) == len(ids)
}

// NoteDeletions lets the cursor move on from a part's rows that the user has deleted.
func (m *Merged) NoteDeletions(part int, outcomes []actions.Outcome) {
	outcomes = slices.Clone(outcomes)
	for i := range outcomes {
		outcomes[i].Target.UID = m.rows.idOf(part, outcomes[i].Target.UID)
	}

	m.Pane.Acted(outcomes) // it returns no command, since the rows are not read on request
}

// unmerged returns a part's own row for a merged one, and any other row as it is.
func unmerged(row feed.Row) feed.Row {
	if merged, ok := row.(*MergedRow); ok {
		return merged.Row
	}

	return row
}

// merger copies the changes of the parts into one source, off the UI goroutine.
type merger struct {
	source *feed.StaticSource
	names  []string
	wake   chan struct{}

	mu      sync.Mutex
	offered []*feed.Snapshot
	state   feed.State

	applying sync.Mutex
	applied  []*feed.Snapshot
}

func newMerger(group *run.Group, parts []*Constituent) *merger {
	m := &merger{source: feed.NewStaticSource(group), wake: make(chan struct{}, 1)}

	for _, part := range parts {
		m.names = append(m.names, part.Name)
		m.applied = append(m.applied, &feed.Snapshot{})
	}

	m.offered = slices.Clone(m.applied)
	return m
}

func (m *merger) offer(part int, rows *feed.Snapshot) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.offered[part] = rows
}

// offerState ends a round of offers.
func (m *merger) offerState(state feed.State) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.state = state
	run.Wake(m.wake)
}

func (m *merger) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
			m.apply()
		}
	}
}

func (m *merger) apply() {
	m.applying.Lock()
	defer m.applying.Unlock()

	m.mu.Lock()
	offered, state := slices.Clone(m.offered), m.state
	m.mu.Unlock()

	var gone []string
	var changed []feed.Row

	for part, rows := range offered {
		if rows == m.applied[part] {
			continue
		}

		ids, fresh := rows.Since(m.applied[part])
		for _, id := range ids {
			gone = append(gone, m.idOf(part, id))
		}
		for _, row := range fresh {
			changed = append(changed, &MergedRow{Row: row, Part: part, id: m.idOf(part, row.ID())})
		}
	}

	m.applied = offered
	if len(gone) > 0 || len(changed) > 0 || state != m.source.State() {
		m.source.Change(state, gone, changed)
	}
}

// idOf begins with the part's name, so that namesakes are sorted by it.
func (m *merger) idOf(part int, id string) string { return m.names[part] + "\x00" + id }

package list

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/ui/pane"
	"fathom/views/filter"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// query returns the current filter and order. Its functions run in the goroutine of the feed's builder, so they must not access the pane.
func (p *Pane) query() feed.Query {
	p.tag++
	p.asOf = p.Env.Now()
	q, now := feed.Query{Tag: fmt.Sprint(p.tag)}, p.now()
	filter, knownAs := p.Expr, p.decl.KnownAs
	lookers := newLookers(filter, p.decl.Columns, now)
	conditions, err := p.conditions(filter, now)
	conditions.err = err // its column has gone, or the server has told others
	p.conditioned = &conditions
	var where func(feed.Row) bool
	always := p.decl.Always
	if p.Opened.Where != nil {
		where, q.Within = p.Opened.Where.Match, p.Opened.Where.Within
	}
	if where != nil || !filter.IsEmpty() {
		q.Match = func(r feed.Row) bool {
			if where != nil && !where(r) {
				return false
			}
			if always != nil && always(r) {
				return true
			}
			var set kinds.Labels
			if m := kinds.MetaOf(r); m != nil {
				set = m.Labels
			}
			if filter.Compound() {
				return conditions.match(r, set)
			}
			if knownAs != nil && knownAs(r, filter.Substr) {
				return !filter.Not
			}
			if !filter.NeedsText() {
				return filter.Match("", set)
			}
			l := lookers.Get().(*looker)
			ok := l.match(r, set)
			lookers.Put(l)
			return ok
		}
		if p.decl.Below != nil {
			q.Match = withParents(q.Match, p.decl.Below)
		}
		if p.decl.Parent != nil {
			q.Match = withChildren(q.Match, p.decl.Parent)
		}
	}
	if p.sort == "" {
		q.Less, q.Sort = p.decl.Order, "own"
		if p.desc && p.decl.Order != nil {
			q.Less, q.Sort = func(a, b feed.Row) int { return p.decl.Order(b, a) }, "own, reversed"
		}
		return q
	}
	key, sign := p.sort, 1
	if p.desc {
		sign = -1
	}
	col := p.column(key)
	if col == nil {
		return q
	}
	first := p.column(p.decl.Sort) // it decides between equal rows
	if first == col || p.decl.Desc {
		first = nil
	}
	q.Sort = fmt.Sprint(key, sign)
	if col.timed() {
		q.Sort += now.String()
	}
	if col.Now != nil {
		var at Column
		at, p.sortedAt = col.Now()
		col, q.Sort = &at, q.Sort+fmt.Sprint(" ", p.sortedAt)
	}
	if first == nil && col.Compare == nil {
		q.Key, q.Desc = func(r feed.Row) feed.SortKey { return col.sortKey(r, now) }, p.desc
		return q
	}
	q.Less = func(a, b feed.Row) int {
		if c := col.compare(a, b, now); c != 0 { // cmp.Or would also compute the rest for every pair
			return sign * c
		}
		if first != nil {
			if c := first.compare(a, b, now); c != 0 {
				return c
			}
		}
		if c := strings.Compare(a.GetNamespace(), b.GetNamespace()); c != 0 {
			return c
		}
		return strings.Compare(a.GetName(), b.GetName())
	}
	return q
}

// withParents matches the rows of a tree that match, or that have such a row below them.
func withParents(match func(feed.Row) bool, below func(feed.Row) []feed.Row) (keep func(feed.Row) bool) {
	keep = func(r feed.Row) bool { return match(r) || slices.ContainsFunc(below(r), keep) }
	return keep
}

// withChildren matches the rows that match, or whose parent does.
func withChildren(match func(feed.Row) bool, parentOf func(feed.Row) feed.Row) func(feed.Row) bool {
	return func(r feed.Row) bool {
		parent := parentOf(r)
		return match(r) || parent != nil && match(parent)
	}
}

func (p *Pane) column(key string) *Column {
	i := slices.IndexFunc(p.decl.Columns, func(c Column) bool { return c.Key == key })
	if i < 0 {
		return nil
	}
	return &p.decl.Columns[i]
}

// appendRowText appends the text of a row that filters search: the cells except for ages.
func appendRowText(b []byte, cols []Column, r feed.Row, now time.Time) []byte {
	for i := range cols {
		n := len(b)
		if n > 0 {
			b = append(b, ' ')
		}
		m := len(b)
		if b = cols[i].appendText(b, r, now); len(b) == m {
			b = b[:n]
		}
	}
	return b
}

// looker matches rows with a filter. Each goroutine uses its own.
type looker struct {
	filter filter.Filter
	cols   []Column
	text   []byte
	now    time.Time // the time for columns that depend on it

	// If the filter allows it, columns of the pod template are searched separately. Consecutive rows usually share a template, so the
	// result of the previous row can be used again.
	ofTemplate []Column
	template   *kinds.PodTemplate // of the previous row
	found      bool               // the filter's text is in template
}

// newLookers returns a pool of lookers.
func newLookers(f filter.Filter, all []Column, now time.Time) *sync.Pool {
	cols := searchable(f, all)
	var ofTemplate []Column
	if f.InOneCell() {
		for _, c := range cols {
			if c.ofTemplate {
				ofTemplate = append(ofTemplate, c)
			}
		}
		cols = slices.DeleteFunc(cols, func(c Column) bool { return c.ofTemplate })
	}
	return &sync.Pool{New: func() any {
		return &looker{filter: f, cols: cols, ofTemplate: ofTemplate, text: make([]byte, 0, 512), now: now}
	}}
}

// match reports whether a row passes the filter.
func (l *looker) match(r feed.Row, set kinds.Labels) bool {
	if l.ofTemplate != nil {
		var t *kinds.PodTemplate
		if p, ok := r.(*kinds.PodRow); ok {
			t = p.PodTemplate
		}
		if t == nil || t != l.template {
			l.text = appendRowText(l.text[:0], l.ofTemplate, r, l.now)
			l.template, l.found = t, l.filter.MatchText(l.text, set) != l.filter.Not
		}
		if l.found {
			return !l.filter.Not
		}
	}
	l.text = appendRowText(l.text[:0], l.cols, r, l.now)
	return l.filter.MatchText(l.text, set)
}

// SetFilter implements Filterer.
func (p *Pane) SetFilter(expr string) error {
	p.drafting = false
	err := p.setFilter(expr, false)
	if p.filtered == "" {
		p.draftedFrom = ""
	}

	return err
}

// setFilter sets the filter. typing means that its last word may not be complete.
func (p *Pane) setFilter(expr string, typing bool) error {
	expr, err := p.Env.ExpandFilter(expr)
	if err != nil {
		return err
	}
	f, err := filter.ParseRows(withoutKind(expr, p.decl.One, p.decl.Group))
	f.Begun = typing && p.mayGoOn(f)
	if err != nil || f.String() == p.Expr.String() && f.Begun == p.Expr.Begun {
		return err
	}
	if _, err := p.conditions(f, p.now()); err != nil && (p.decl.Told == nil || len(p.Shown.Columns) > 0) { // or they are not known yet
		return err
	}
	if !f.IsEmpty() && !f.NeedsText() && !p.decl.Labels {
		return fmt.Errorf("/%s: rows in %s have no labels; filter by text instead", expr, p.name())
	}
	narrows := f.Narrows(p.Expr) && p.decl.KnownAs == nil
	before := p.filteredColumns()
	p.Expr = f
	if !slices.Equal(before, p.filteredColumns()) {
		p.Arrange()
	}
	p.filtered = fmt.Sprint(p.tag + 1) // the tag of the next query
	p.requery(narrows)
	return nil
}

// withoutKind takes a name as kubectl prints it: pod/web-1, deployment.apps/web.
// A label such as node.kubernetes.io/instance-type only begins like one.
func withoutKind(expr, kind, group string) string {
	prefix, rest, _ := strings.Cut(expr, "/")
	name, _, _ := strings.Cut(rest, " ")

	isKind := kind != "" && strings.TrimSuffix(prefix, "."+group) == kind
	if isKind && name != "" && !strings.ContainsAny(name, "=<>") {
		return rest
	}

	return expr
}

// asOfLasts is how long a query is valid if its filter or order depends on the time.
const asOfLasts = time.Minute

// termsLast is how long a filter with conditions is valid. They may be on ages, or on what objects use.
const termsLast = 5 * time.Second

// reading is how long after a key rows keep their places although what they are sorted by has changed.
const reading = 3 * time.Second

// unread is how long after a list was opened nobody can have chosen its first row yet.
const unread = time.Second

// outdated reports whether the query depends on the time and has to be repeated.
func (p *Pane) outdated() bool {
	if c := p.column(p.sort); c != nil && c.Now != nil {
		if _, at := c.Now(); at != p.sortedAt && p.Env.Now().Sub(p.moved) >= reading {
			if p.sortedAt == 0 && p.moved.IsZero() && p.Env.Now().Sub(p.asOf) < unread {
				p.resorted = true // only now it is known what comes first
			}
			return true
		}
	}
	since := p.Env.Now().Sub(p.asOf)
	if p.Expr.Timed() && since >= termsLast || p.conditioned.outdated() {
		return true
	}
	if since < asOfLasts {
		return false
	}
	if c := p.column(p.sort); c != nil && c.timed() {
		return true
	}
	return p.Expr.NeedsText() && slices.ContainsFunc(p.decl.Columns, func(c Column) bool { return c.Rank != nil })
}

// Measured reports whether the filter or the order depends on a column with [Column.Now].
func (p *Pane) Measured() bool {
	if p.into != nil {
		return p.into.Measured()
	}

	c := p.column(p.sort)
	return c != nil && c.Now != nil || p.conditioned != nil && p.conditioned.measured != nil
}

// requery sends a new query, for whose result keys wait. narrows means that this is a subset of the current rows.
func (p *Pane) requery(narrows bool) {
	p.awaited = p.tag + 1
	p.sendQuery(narrows)
}

func (p *Pane) sendQuery(narrows bool) {
	if p.feed != nil {
		before := fmt.Sprint(p.tag)
		q := p.query()
		if narrows {
			q.Narrows = before
		}
		p.feed.SetQuery(q)
		p.asked = q.Tag
		p.Sync() // a short list is ready at once
	}
}

// Requery filters and sorts again, for a view whose cells have changed while its rows have not.
func (p *Pane) Requery() { p.sendQuery(false) }

// answerWait is how long a command waits for the answer to a query.
const answerWait = 2 * time.Second

// Await implements Awaiter.
func (p *Pane) Await() tea.Cmd {
	f, tag := p.feed, p.asked
	if f == nil || tag == "" {
		return nil
	}
	p.asked = ""
	return func() tea.Msg {
		ctx, cancel := context.WithTimeout(context.Background(), answerWait)
		defer cancel()
		f.Wait(ctx, tag)
		return pane.PullMsg{}
	}
}

// parting is how many rows around the cursor are kept while a pane is not visible.
const parting = 128

// A list with at least this many rows is trimmed early.
const bulky = 5000

// Bulky implements pane.Bulky.
func (p *Pane) Bulky() bool { return !p.parted && p.Shown.Len() >= bulky }

// Trim implements Trimmer. It keeps what will be on screen when the pane is opened again, until the source has everything. If rows are
// marked it keeps all of them, because an action on them may follow. A pane that is further back keeps only the row under the
// cursor, because each row holds on to pages of memory that would otherwise be returned.
func (p *Pane) Trim(next bool) {
	if p.feed != nil {
		return
	}
	p.seen, p.parted = nil, true
	if p.Table.MarkCount() > 0 {
		return
	}
	keep := parting
	if !next {
		keep = 1
	}
	at, _ := p.Table.Position()
	p.Shown, _ = p.Shown.Window(at-1, keep)
	p.Table.SetSource(listSource{p, p.Shown})
}

// searchable returns the columns in which a filter can match.
func searchable(f filter.Filter, all []Column) []Column {
	whole := f.InOneCell()
	return slices.DeleteFunc(slices.Clone(all), func(c Column) bool {
		return c.Unsearched || whole && c.Alphabet != "" && strings.Trim(f.Substr, c.Alphabet) != ""
	})
}

// IsQueryPending implements pane.Querier.
func (p *Pane) IsQueryPending() bool { return p.feed != nil && p.awaited != 0 }

// AwaitsMatch implements pane.Judging.
func (p *Pane) AwaitsMatch() bool {
	return p.Expr.Timed() && p.Shown.Len() == 0 && p.Shown.State.Doing == watchers.Checking
}

// noteAnswer allows for a later query that has overtaken the awaited one.
func (p *Pane) noteAnswer(s *feed.Snapshot) {
	if tag, _ := strconv.ParseUint(s.Tag, 10, 64); s.Gen > 0 && tag >= p.awaited {
		p.awaited = 0
	}
}

// hasNewFilter allows for a later query that has overtaken the filter's own.
func (p *Pane) hasNewFilter(s *feed.Snapshot) bool {
	return s.Tag == p.filtered || p.filtered != "" && s.Tag == fmt.Sprint(p.tag)
}

// noteFiltered keeps the rows that a new filter hides from counting as gone.
func (p *Pane) noteFiltered(s *feed.Snapshot) {
	if !p.hasNewFilter(s) {
		return
	}

	p.selectAfterDraft(s)
	p.Table.Chosen()
	if awaitsMatch := s.Len() == 0 && s.State.Loading(); !awaitsMatch {
		p.filtered = ""
	}
}

// selectAfterDraft keeps the cursor independent of which unfinished filters were shown, and so of the speed of typing.
func (p *Pane) selectAfterDraft(s *feed.Snapshot) {
	if p.draftedFrom == "" {
		return
	}

	if _, matches := s.Find(p.draftedFrom); matches {
		p.Table.MoveTo(p.draftedFrom)
	} else {
		p.Table.Top()
	}

	if !p.drafting {
		p.draftedFrom = ""
	}
}

package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	keyviews "fathom/views/etcd/keys"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

const (
	historyPage = 100    // revisions per read
	historyMost = 20_000 // revisions kept in memory, about 5 MB
)

// past collects the changes of an object or a key: first all revisions that etcd still has, then older changes from other sources
// (past_sources.go). It is not safe for concurrent use.
type past struct {
	env    *views.Env
	object pane.Object  // has no name if the key does not belong to an object
	keys   *keys.Reader // nil without etcd
	key    string
	other  string // another key under which the object may be stored
	walk   *keys.History

	revisions []keys.Revision // newest first
	revision  int64           // etcd's revision when they were read
	older     []*pastChange   // from other sources
	far       reach
}

// reach is how far back a history was read.
type reach struct {
	revisions int    // how many were read from etcd
	all       bool   // there is nothing more to read
	unseen    int64  // as in etcd.HistoryEnd
	note      string // if all: where the history ends, and why
	key       string // the object's key in etcd; empty without etcd
}

// newPast returns a past that has not read anything yet, or an error if there is nothing to read from.
func newPast(env *views.Env, o pane.Object) (*past, error) {
	p := &past{env: env, object: o, key: o.Key, other: o.OtherKey}
	e, prefix := env.Cluster.Etcd(), ""
	if e != nil {
		p.keys, prefix = keys.NewReader(e), e.Prefix()
	}
	switch id, err := codec.ObjectOf(prefix, o.Key); {
	case o.Key == "" && o.Name == "":
		return nil, fmt.Errorf("which object? Press H on it, or type :history deploy shop/web")
	case o.Key == "":
		o = env.WithKey(o)
		p.key, p.other = o.Key, o.OtherKey
	case o.Name == "" && err == nil:
		p.object.GVR.Group, p.object.GVR.Resource, p.object.Namespace, p.object.Name = id.Group, id.Resource, id.Namespace, id.Name
	}
	if e == nil && !p.hasOtherSources() {
		return nil, fmt.Errorf("reading a history: %w", env.Lacks(views.Etcd))
	}
	if e != nil {
		p.walk = p.keys.History(p.key)
	}
	return p, nil
}

// hasOtherSources reports whether anything besides etcd may know the object.
func (p *past) hasOtherSources() bool { return p.env.Hub != nil && p.object.Name != "" }

// next reads the next page of revisions from etcd and, after the last page, older changes from other sources.
func (p *past) next(ctx context.Context) error {
	if p.keys == nil {
		return p.readOlder(ctx, "Without etcd,")
	}
	end, err := p.nextPage(ctx)
	switch {
	case err != nil && len(p.revisions) == 0 && ctx.Err() == nil && p.hasOtherSources():
		p.keys = nil
		return p.readOlder(ctx, "etcd cannot be read: "+err.Error()+". Without it,")
	case err != nil || !end.Reached:
		return err
	}
	return p.finish(ctx, end)
}

// nextPage reads the next page of revisions from etcd. If the key has none at all, it continues with the object's other key.
func (p *past) nextPage(ctx context.Context) (keys.HistoryEnd, error) {
	page, err := p.walk.Next(ctx, historyPage)
	if err != nil {
		return page.End, err
	}
	p.addTimes(ctx, page.Revisions)
	p.revisions = append(p.revisions, page.Revisions...)
	p.revision = cmp.Or(page.Revision, p.revision)
	p.far = reach{revisions: len(p.revisions), all: page.End.Reached, unseen: page.End.Unseen, note: page.End.Why, key: p.key}
	if len(p.revisions) == 0 && page.End.Reached && p.other != "" {
		p.key, p.other = p.other, ""
		p.walk = p.keys.History(p.key)
		return p.nextPage(ctx)
	}
	return page.End, nil
}

// finish notes why etcd has no more revisions. If older ones were compacted away, it reads what other sources know.
func (p *past) finish(ctx context.Context, end keys.HistoryEnd) error {
	switch oldest := p.oldest(); {
	case oldest == nil: // another etcd may have it, as is usual for events
		if !p.hasOtherSources() || p.readOlder(ctx, "This etcd does not have it. Its") != nil {
			p.far.note = fmt.Sprintf("etcd has nothing under this key: %s", end.Why)
		}
	case oldest.Created() && end.Unseen == 0:
		p.far.note = "All changes since it was created."
		if end.Compacted > 0 {
			p.far.note += fmt.Sprintf(" What was before revision %d was compacted away.", end.Compacted)
		}
	case oldest.First:
		since := fmt.Sprintf("revision %d", end.Compacted)
		if at := p.keys.TimeOf(ctx, end.Compacted); !at.IsZero() {
			since = at.Local().Format("15:04")
		}
		return p.readOlder(ctx, "etcd was compacted up to "+since+". Older")
	case end.Unseen == 0:
		p.far.note = "The history ends here: " + end.Why + "."
	}
	return nil
}

// addTimes estimates the time of revisions that do not contain it, such as scaling and deletions.
func (p *past) addTimes(ctx context.Context, all []keys.Revision) {
	if p.object.Name == "" {
		return
	}
	for i := range all {
		if r := &all[i]; r.At.IsZero() {
			if r.At = p.keys.TimeOf(ctx, r.Revision); r.At.IsZero() { // then older revisions have none either
				return
			}
		}
	}
}

// oldest returns the oldest revision that etcd still has, or nil if it has none.
func (p *past) oldest() *keys.Revision {
	if len(p.revisions) == 0 {
		return nil
	}
	return &p.revisions[len(p.revisions)-1]
}

// rows returns the changes, newest first. Consecutive minor updates are folded into one row unless unfolded is true.
func (p *past) rows(unfolded bool) []feed.Row {
	var all []*pastChange
	put := func(c *pastChange) {
		if n := len(all); n > 0 && !unfolded && c.updates > 0 && all[n-1].updates > 0 {
			all[n-1].fold(c)
			return
		}
		c.order = len(all)
		all = append(all, c)
	}
	for i := range p.revisions {
		if r := &p.revisions[i]; !r.First || len(p.older) == 0 { // otherwise older contains the first one
			put(p.changeOf(r))
		}
	}
	for _, c := range p.older {
		clone := *c // because fold changes it
		put(&clone)
	}
	return feed.AsRows(all)
}

// pastChange is a row of a history.
type pastChange struct {
	feed.NamedRow
	keys.Revision // zero if the change is not from etcd
	order         int
	at            time.Time
	vague         bool     // at is only a lower bound
	what          []string // what changed, most important first; empty for minor updates
	by            string   // the field manager, if known
	with          string   // the user of that manager, if known
	source        string

	updates int    // how many minor updates the row stands for; 0 if it is not one
	sort    string // what kind of minor update, such as "status update"
	base    int64  // the revision to compare with; 0 means the previous one

	rank     int  // of the source; see fromCreation
	template bool // the pod template changed
	detail   func(context.Context) ([]string, error)
	open     pane.Ref // what Enter opens
}

// changeOf returns the row of a revision.
func (p *past) changeOf(r *keys.Revision) *pastChange {
	id := strconv.FormatInt(r.Revision, 10)
	c := &pastChange{NamedRow: feed.NamedRow{UID: id, Name: id}, Revision: *r, at: r.At, source: "etcd " + id, rank: fromEtcd}
	c.Object = nil
	if !r.SameBy {
		c.by = r.By.Manager
	}
	switch word, _ := keyviews.Changed(r.Deleted, r.Created()); {
	case r.Deleted || r.Created() || r.Changed == nil:
		c.what = []string{word}
	case len(r.Changed.What) > 0:
		c.what = r.Changed.What
	default:
		c.update(r.Changed.Status)
	}
	keys, key := p.keys, p.key
	c.detail = func(ctx context.Context) ([]string, error) {
		s, err := keyviews.ReadStates(ctx, keys, key, c.Seen, c.base)
		return s.Lines(), err
	}
	c.open = pane.Ref{View: "value", Object: pane.Object{Key: key, Revision: r.Seen}}
	return c
}

// update marks a change as a minor update, which can be folded.
func (c *pastChange) update(status bool) {
	c.updates, c.sort = 1, "minor update"
	switch {
	case c.Kind == "Lease":
		c.sort = "renewal"
	case status:
		c.sort = "status update"
	}
}

// fold adds an older minor update to the row.
func (c *pastChange) fold(older *pastChange) {
	c.updates++
	if c.sort != older.sort {
		c.sort = "minor update"
	}
	if !slices.Contains(strings.Split(c.by, ", "), older.by) {
		c.by = strings.TrimPrefix(c.by+", "+older.by, ", ")
	}
	if c.base = older.Revision.Revision - 1; older.First {
		c.base = older.Seen
	}
	c.source = "etcd"
}

func (c *pastChange) text() string {
	switch c.updates {
	case 0:
		return strings.Join(c.what, ", ")
	case 1:
		return c.sort
	}
	return figure.Plural(c.updates, c.sort)
}

func (c *pastChange) style() theme.Style {
	switch {
	case c.updates > 0:
		return theme.Dim
	case c.Deleted:
		return theme.Warn
	case c.text() == "created":
		return theme.Good
	}
	return theme.Default
}

// when returns the time of the change, or zero if it is not known.
func (c *pastChange) when() time.Time {
	if c.vague {
		return time.Time{}
	}
	return c.at
}

// writer returns the field manager and its user, such as "fathom (ada)".
func (c *pastChange) writer() string {
	s := c.by
	if c.By.Operation == "Apply" {
		s += " (apply)"
	}
	if c.with != "" {
		s += " (" + c.with + ")"
	}
	return s
}

// known returns the time and the writer, as far as they are known.
func (c *pastChange) known() string {
	var s string
	if at := c.when(); !at.IsZero() {
		s = at.Local().Format("2006-01-02 15:04:05")
	}
	if c.by != "" {
		s += " by " + c.writer()
	}
	return strings.TrimSpace(s)
}

// longText is the length, in bytes, from which a row may cut its text.
const longText = 40

// words returns everything that changed, one per line, if the row may have cut it.
func (c *pastChange) words() (out []string) {
	if len(c.text()) > longText {
		for _, w := range c.what {
			out = append(out, "# "+w)
		}
	}
	return out
}

// The ranks of sources. If several know the same change, the row is that of the lowest rank.
const (
	fromCreation = iota
	fromTemplates
	fromJournal
	fromEtcd
	fromManagers
)

// maxSkew is how much the times of the same change can differ between two sources.
const maxSkew = 2 * time.Second

// merge sorts changes from several sources, newest first, and joins those that are the same.
func merge(all []*pastChange) []*pastChange {
	slices.SortStableFunc(all, func(a, b *pastChange) int { return cmp.Or(b.at.Compare(a.at), cmp.Compare(a.rank, b.rank)) })
	var out []*pastChange
next:
	for _, c := range all {
		for i := len(out) - 1; i >= 0 && out[i].at.Sub(c.at) <= maxSkew; i-- {
			if o := out[i]; o.isSame(c) {
				if c.rank < o.rank {
					o, c = c, o
				}
				o.by, o.with = cmp.Or(o.by, c.by), cmp.Or(o.with, c.with)
				out[i] = o
				continue next
			}
		}
		out = append(out, c)
	}
	return out
}

// isSame reports whether two sources describe the same change.
func (c *pastChange) isSame(o *pastChange) bool {
	return c.rank != o.rank && !c.vague && !o.vague && (c.by == "" || o.by == "" || c.by == o.by) &&
		(c.template == o.template || c.rank == fromCreation || o.rank == fromCreation)
}

package history

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"fathom/actions/journal"
	"fathom/analysis/revisions"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
	"fathom/watchers/stored"
)

const (
	PageSize     = 100    // revisions per read
	MaxRevisions = 20_000 // revisions kept in memory, about 5 MB
)

// KeySources are what a history is read from. Each may be nil.
type KeySources struct {
	Keys    *keys.Reader
	Hub     *watchers.Hub
	Origin  *stored.Origin // that of the keys; it dates their revisions
	Chooser *stored.Chooser
	Journal func(ctx context.Context, uid string) ([]journal.Event, error) // what fathom did to an object
}

// Reader collects the changes of an object or a key: first all revisions that etcd still has, then older changes from other sources
// (object_older.go). It is not safe for concurrent use.
type Reader struct {
	from   KeySources
	Object revisions.Object // has no name if the key does not belong to an object
	keys   *keys.Reader     // nil without etcd
	key    string
	other  string // another key under which the object may be stored
	walk   *keys.History

	revisions []keys.Revision // newest first
	older     []*Row          // from other sources
	Progress  Progress
	Gaps      []coverage.Gap // the sources that could not be read
}

// Progress is how far back a history was read.
type Progress struct {
	Revisions int    // how many were read from etcd
	All       bool   // there is nothing more to read
	Unseen    int64  // as in keys.HistoryEnd
	Note      string // if all: where the history ends, and why
	Key       string // the object's key in etcd; empty without etcd
}

// NewReader returns a reader that has not read anything yet. The object is stored in etcd under key, or else under other.
func NewReader(from KeySources, o revisions.Object, key, other string) *Reader {
	p, prefix := &Reader{from: from, Object: o, key: key, other: other}, ""
	if from.Keys != nil {
		p.keys = from.Keys
		prefix = from.Keys.Prefix()
		p.walk = p.keys.History(key)
	}
	if id, err := codec.ObjectOf(prefix, key); o.Name == "" && err == nil {
		p.Object.GVR.Group, p.Object.GVR.Resource, p.Object.Namespace, p.Object.Name = id.Group, id.Resource, id.Namespace, id.Name
	}
	return p
}

// HasOtherSources reports whether anything besides etcd may know the object.
func (p *Reader) HasOtherSources() bool { return p.from.Hub != nil && p.Object.Name != "" }

// Next reads the next page of revisions from etcd and, after the last page, older changes from other sources.
func (p *Reader) Next(ctx context.Context) error {
	ctx, ledger := coverage.Track(ctx)
	err := p.readNext(ctx)
	p.Gaps = ledger.Gaps() // only the last page has any

	if err != nil && slices.ContainsFunc(p.Gaps, coverage.Gap.Fails) { // several sources may have failed
		return errors.New(coverage.Describe(p.Gaps))
	}
	return err
}

func (p *Reader) readNext(ctx context.Context) error {
	if p.keys == nil {
		return p.readOlder(ctx, "Without etcd,")
	}
	end, err := p.nextPage(ctx)
	switch {
	case err != nil && len(p.revisions) == 0 && ctx.Err() == nil && p.HasOtherSources():
		gap := coverage.Gap{Resource: "revisions", Level: coverage.Failed, Why: err.Error()}
		if errors.Is(err, rpctypes.ErrPermissionDenied) || cluster.Classify(err).Denied() {
			gap.Level = coverage.Forbidden
		}
		coverage.Record(ctx, gap)

		p.keys = nil
		return p.readOlder(ctx, fmt.Sprintf("%s cannot be read: %v. Without etcd data,", p.from.Keys, err))
	case err != nil || !end.Reached:
		return err
	}
	return p.finish(ctx, end)
}

// Further looks for earlier lives of the key in all revisions that etcd has.
func (p *Reader) Further(ctx context.Context) error {
	p.walk.LookThrough(math.MaxInt64)
	return p.Next(ctx)
}

// nextPage reads the next page of revisions from etcd. If the key has none at all, it continues with the object's other key.
func (p *Reader) nextPage(ctx context.Context) (keys.HistoryEnd, error) {
	page, err := p.walk.Next(ctx, PageSize)
	if err != nil {
		return page.End, err
	}
	p.addTimes(ctx, page.Revisions)
	p.revisions = append(p.revisions, page.Revisions...)
	p.Progress = Progress{Revisions: len(p.revisions), All: page.End.Reached, Unseen: page.End.Unseen, Note: page.End.Why, Key: p.key}
	if len(p.revisions) == 0 && page.End.Reached && p.other != "" {
		p.key, p.other = p.other, ""
		p.walk = p.keys.History(p.key)
		return p.nextPage(ctx)
	}
	return page.End, nil
}

// finish notes why etcd has no more revisions. If older ones were compacted away, it reads what other sources know.
func (p *Reader) finish(ctx context.Context, end keys.HistoryEnd) error {
	switch oldest := p.oldest(); {
	case oldest == nil: // another etcd may have it, as is usual for events
		if !p.HasOtherSources() || p.readOlder(ctx, "The object is not in this etcd. Its") != nil {
			p.Progress.Note = fmt.Sprintf("key not found in %s: %s", p.keys, end.Why)
		}
	case oldest.Created() && end.Unseen == 0:
		p.Progress.Note = "All changes since creation."
		if end.Compacted > 0 {
			p.Progress.Note += fmt.Sprintf(" Revisions before %d were compacted.", end.Compacted)
		}
	case oldest.First:
		since := fmt.Sprintf("revision %d", end.Compacted)
		if at := p.timeOf(ctx, end.Compacted); !at.IsZero() {
			since = at.Local().Format("15:04")
		}
		return p.readOlder(ctx, "etcd was compacted up to "+since+". Older")
	case end.Unseen == 0:
		p.Progress.Note = "The history ends here: " + end.Why + "."
	}
	return nil
}

// addTimes estimates the time of revisions that do not contain it, such as scaling and deletions.
func (p *Reader) addTimes(ctx context.Context, all []keys.Revision) {
	if p.Object.Name == "" {
		return
	}
	for i := range all {
		if r := &all[i]; r.At.IsZero() {
			if r.At = p.timeOf(ctx, r.Revision); r.At.IsZero() { // then older revisions have none either
				return
			}
		}
	}
}

func (p *Reader) timeOf(ctx context.Context, revision int64) time.Time {
	if p.from.Origin == nil {
		return time.Time{}
	}

	return p.from.Origin.Written(ctx, revision)
}

// oldest returns the oldest revision that etcd still has, or nil if it has none.
func (p *Reader) oldest() *keys.Revision {
	if len(p.revisions) == 0 {
		return nil
	}
	return &p.revisions[len(p.revisions)-1]
}

// Rows returns the changes, newest first. Consecutive minor updates are folded into one row unless unfolded is true.
func (p *Reader) Rows(unfolded bool) []feed.Row {
	var all []*Row
	put := func(c *Row) {
		if n := len(all); n > 0 && !unfolded && c.Updates > 0 && all[n-1].Updates > 0 {
			all[n-1].fold(c)
			return
		}
		c.Order = len(all)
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

// Row is a row of a history.
type Row struct {
	feed.NamedRow
	keys.Revision // zero if the change is not from etcd
	Order         int
	at            time.Time
	vague         bool     // at is only a lower bound
	What          []string // what changed, most important first; empty for minor updates
	Manager       string   // the field manager, if known
	with          string   // the user of that manager, if known
	Source        string

	Updates int    // how many minor updates the row stands for; 0 if it is not one
	sort    string // what kind of minor update, such as "status update"
	Base    int64  // the revision to compare with; 0 means the previous one

	// Where to find more. A change from etcd has Reader and Key, and others have Change and In.
	Reader *keys.Reader
	Key    string
	Change *Change
	In     revisions.Object // the object itself, or the one that keeps its pod template
}

// changeOf returns the row of a revision.
func (p *Reader) changeOf(r *keys.Revision) *Row {
	id := strconv.FormatInt(r.Revision, 10)
	c := &Row{NamedRow: feed.NamedRow{UID: id, Name: id}, Revision: *r, at: r.At, Source: "etcd " + id}
	c.Object, c.Reader, c.Key = nil, p.keys, p.key
	if !r.SameBy {
		c.Manager = r.By.Manager
	}
	switch {
	case r.Deleted:
		c.What = []string{"deleted"}
	case r.Created():
		c.What = []string{"created"}
	case r.Changed == nil:
		c.What = []string{"changed"}
	case len(r.Changed.What) > 0:
		c.What = r.Changed.What
	default:
		c.update(r.Changed.Status)
	}
	return c
}

// update marks a change as a minor update, which can be folded.
func (c *Row) update(status bool) {
	c.Updates, c.sort = 1, "minor update"
	switch {
	case c.Kind == "Lease":
		c.sort = "renewal"
	case status:
		c.sort = "status update"
	}
}

// fold adds an older minor update to the row.
func (c *Row) fold(older *Row) {
	c.Updates++
	if c.sort != older.sort {
		c.sort = "minor update"
	}
	if !slices.Contains(strings.Split(c.Manager, ", "), older.Manager) {
		c.Manager = strings.TrimPrefix(c.Manager+", "+older.Manager, ", ")
	}
	if c.Base = older.Revision.Revision - 1; older.First {
		c.Base = older.Seen
	}
	c.Source = "etcd"
}

func (c *Row) Text() string {
	switch c.Updates {
	case 0:
		return strings.Join(c.What, ", ")
	case 1:
		return c.sort
	}
	return figure.Plural(c.Updates, c.sort)
}

// When returns the time of the change, or zero if it is not known.
func (c *Row) When() time.Time {
	if c.vague {
		return time.Time{}
	}
	return c.at
}

// Author returns the field manager and its user, such as "fathom (ada)".
func (c *Row) Author() string {
	s := c.Manager
	if c.By.Operation == "Apply" {
		s += " (apply)"
	}
	if c.with != "" {
		s += " (" + c.with + ")"
	}
	return s
}

// NotBefore is like When, but for a change without a time it returns the one by which it is sorted.
func (c *Row) NotBefore() time.Time { return c.at }

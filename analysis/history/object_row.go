package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/revisions"
	"fathom/internal/figure"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// Row is how the history of one object shows a [Change], or several minor ones.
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

	Change *Change
	In     revisions.Object // the object itself, or the one that keeps its pod template
}

func (p *Reader) rowOf(entry *Change) *Row {
	c := &Row{
		NamedRow: feed.NamedRow{UID: entry.Key, Name: entry.Key},
		Change:   entry, In: p.Object, at: entry.At.UTC(),
		What: []string{entry.What()}, Manager: entry.Manager, with: entry.User, Source: string(entry.Source),
	}

	switch {
	case entry.Stored != nil:
		c.describeStored(entry.Stored)
	case entry.Source.HasVersions():
		c.Revision.Revision = entry.Revision
		c.Deleted = entry.Type == Deletion && entry.After == nil
	case entry.Record != nil:
		c.What = []string{entry.Record.Message}
	case entry.Write != nil:
		c.What = []string{owned(entry.Write.Fields, entry.Write.Count)}
		c.By.Operation, c.By.Subresource = entry.Write.Operation, entry.Write.Subresource
	case entry.Template != nil:
		c.describeRollout(entry.Template)
	}

	return c
}

func (c *Row) describeRollout(template *TemplateRevision) {
	c.In = template.In
	c.vague = template.Undated && c.Change.Estimated

	c.Source = fmt.Sprint("revision ", template.Number)
	if template.In.Kind == "ReplicaSet" {
		c.Source = fmt.Sprint("ReplicaSet ", template.Number)
	}

	switch c.What = slices.Clone(template.What); {
	case template.Rollback:
		c.What = append(c.What, "rolled back")
	case len(c.What) == 0:
		c.What = []string{"pod template changed"}
	}
}

func (c *Row) describeStored(version *KeyVersion) {
	c.Revision, c.at, c.Source = version.Revision, version.At, "etcd "+c.Change.Key
	c.Object = nil

	if c.Change.Type == Update && version.Changed != nil {
		c.What = version.Changed.What
	}
	if c.Change.isMinor() {
		c.update(version.Changed.Status)
	}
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
	if older.Manager != "" && !slices.Contains(strings.Split(c.Manager, ", "), older.Manager) {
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

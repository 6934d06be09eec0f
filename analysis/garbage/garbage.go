// Package garbage finds what should have been cleaned up and was not: objects that cannot be deleted, that have lost
// their owner, that have finished, or to which nothing refers.
package garbage

import (
	"time"

	"fathom/analysis/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Category says why an object is listed.
type Category uint8

// The categories of findings, the most urgent first. An object has only one.
const (
	Stuck    Category = iota // it is being deleted, and something keeps it
	Orphan                   // its owner no longer exists
	Overdue                  // it should have been deleted after it had finished
	Released                 // a volume without a claim
	Revision                 // an old ReplicaSet, more than its Deployment wants to keep
	Finished                 // a job or pod that has ended, and that nothing deletes soon
	Expiring                 // a job that will be deleted at a known time
	Unused                   // no reference was found; there may be one
)

// String returns the category in a few words.
func (s Category) String() string {
	return [...]string{"stuck deletion", "owner is gone", "overdue", "released volume", "old revision", "finished", "expires", "no reference"}[s]
}

// finding returns a finding of this category.
func (s Category) finding(since time.Time, why string) finding.Finding {
	severity := [Unused + 1]finding.Severity{Stuck: finding.Critical, Orphan: finding.Warning, Overdue: finding.Warning}[s]
	return finding.Finding{Severity: severity, Cause: s.String(), Why: why, Since: since}
}

// Finding is an object that may be deleted, and the reason. All texts are untrusted.
type Finding struct {
	kinds.Meta
	finding.Finding
	Of       kinds.Resource // the resource of the object
	Row      feed.Row       // of the object; nil if it has no typed row
	Category Category
	Expires  time.Time // when Kubernetes will delete it; zero if it will not
	ReadAt   time.Time // when it was read; zero if it is watched
}

// Same implements [watchers.Finding].
func (f *Finding) Same(g *Finding) bool {
	return f.Row == g.Row && f.ResourceVersion == g.ResourceVersion && f.Finding.Equal(g.Finding) && f.Expires.Equal(g.Expires) && f.ReadAt.Equal(g.ReadAt)
}

// patience is how long something may be left before it counts. Kubernetes itself cleans up within seconds.
const patience = time.Minute

// finder finds what has ended among the watched objects, and everything else in what is read in turn.
type finder struct {
	*ended
	*sweep
}

// Open starts looking in a namespace, or in the whole cluster if it is empty.
func Open(g *run.Group, h *watchers.Hub, namespace string) *scan.Analysis[*Finding] {
	f := finder{newEnded(namespace), newSweep(h, namespace)}
	return scan.Analyze(g, h, f, &f.Scanner)
}

// Each implements [watchers.Finder].
func (f finder) Each(in watchers.Inputs, put func(*Finding)) {
	found := map[string]*Finding{}
	add := func(x *Finding) {
		if other := found[x.ID()]; other == nil || other.Category > x.Category {
			found[x.ID()] = x
		}
	}
	now := in.AsOf()
	f.ended.each(now, f.facts(), add)
	f.sweep.each(now, func(x Finding) {
		if f.watches(x.Of.GVR) {
			if x.Row = f.Hub.Listed(x.Of.GVR, f.namespace, x.ID()); x.Row == nil {
				return // it is gone since it was read
			}
		}
		add(&x)
	})
	for _, x := range found {
		put(x)
	}
}

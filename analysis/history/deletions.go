package history

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// Deletions are the deleted objects that the sources still have.
type Deletions struct {
	All []*stored.Deleted // oldest first

	etcd, lists reach
	kept        reach // of the store that reaches furthest
}

// Deletions returns those in some namespaces. If there is an etcd but it cannot be read, that is a gap in the context's
// [coverage.Ledger]. The result is never nil.
func (s Sources) Deletions(ctx context.Context, selection string) (*Deletions, error) {
	found := &Deletions{}
	gathered := newDeletionMerger()
	r := request{detail: onlyDeletions, scope: scope{namespace: selection}, add: gathered.add}

	s.Chooser.Collector().AwaitRecording(ctx)
	etcd, kept := newEtcdSource(s.Chooser, s.Chooser.History), keptSources(s.Chooser, s.Chooser.Kept())

	sources := append([]source{etcd}, kept...)
	if s.Lists != nil {
		sources = append(sources, s.Lists)
		found.lists = s.Lists.reach(selection)
	}
	if err := readAll(ctx, r, sources...); err != nil {
		return found, err
	}

	found.All = gathered.deletions()
	found.etcd, found.kept = etcd.reach(selection), furthestReach(kept, selection)

	if gaps := s.Chooser.Uncollected(selection); len(gaps) > 0 && found.etcd.name == "" {
		found.etcd.notes = append(slices.Clip(found.etcd.notes), "Incomplete: "+coverage.Describe(gaps)+".")
	}

	return found, nil
}

func furthestReach(sources []source, selection string) (furthest reach) {
	for _, s := range sources {
		if r := s.reach(selection); !earliestKnown(furthest.Since, r.Since).Equal(furthest.Since) {
			furthest = r
		}
	}

	return furthest
}

// newDeletionMerger drops nothing: each source has its own limit, and an object without a time can still be restored.
func newDeletionMerger() *merger {
	m := newMerger(time.Time{})
	m.accepts = func(*Change) bool { return true }
	m.found.changes = newStore(limits{entries: math.MaxInt})

	return m
}

func deletionOf(deleted *stored.Deleted, from Source) *Change {
	return &Change{
		Key: deleted.ID(), At: deleted.At, Estimated: !deleted.Observed, Revision: deleted.Revision,
		Object: objectNamed(kinds.Resource{GVR: deleted.Of, Kind: deleted.Kind}, deleted.Namespace, deleted.Name, ""),
		Type:   Deletion, Summary: "deleted", Source: from, deleted: deleted,
	}
}

// deletions returns copies, with the best time that any source has.
func (m *merger) deletions() (all []*stored.Deleted) {
	for _, change := range slices.SortedFunc(slices.Values(m.found.all()), Compare) {
		deleted := *change.deleted
		deleted.At, deleted.Observed = change.At, !change.Estimated
		all = append(all, &deleted)
	}

	return all
}

// WhyNoPast is nil if a source knows deletions from before fathom has started. The text is untrusted.
func (d *Deletions) WhyNoPast() error {
	if d.etcd.name != "" || !d.kept.Since.IsZero() {
		return nil
	}

	return fmt.Errorf("earlier deletions are unknown, because %s; compare with an earlier state, as in fathom diff 5m", d.etcd.why)
}

// DescribeReach says how far back the deletions are known, and what limits that. The text is untrusted.
func (d *Deletions) DescribeReach(now time.Time, collection Collection) string {
	return strings.Join(append([]string{d.describeStart(now, collection)}, d.etcd.notes...), " ")
}

func (d *Deletions) describeStart(now time.Time, collection Collection) string {
	when := func(t time.Time) string {
		return fmt.Sprintf("%s (%s ago)", t.Local().Format(time.TimeOnly), figure.Age(max(0, now.Sub(t))))
	}
	etcd, watching := d.etcd, d.lists.Since
	keptReachesFurther := etcd.name == "" || d.kept.Since.Before(etcd.Since)

	switch {
	case !d.kept.Since.IsZero() && keptReachesFurther:
		text := fmt.Sprintf("Deletions in %s go back to %s", d.kept.name, figure.Clock(d.kept.Since))
		if d.kept.hasGaps {
			text += ", with the gaps that :timeline shows"
		}
		return text + "."
	case etcd.name == "" && collection.running:
		return fmt.Sprintf("Deletions are collected from now on. Earlier ones are listed only if an open view showed them, because %s.", etcd.why)
	case etcd.name == "":
		return fmt.Sprintf("This list shows only deletions observed in open views since %s, because %s.", when(watching), etcd.why)
	case etcd.compacted <= 1:
		return "History in " + etcd.name + " goes back to cluster creation."
	case etcd.Since.IsZero():
		return fmt.Sprintf("History in %s goes back to revision %d.", etcd.name, etcd.compacted)
	case !watching.IsZero() && watching.Before(etcd.Since):
		return fmt.Sprintf("History in %s goes back to %s. Earlier deletions are listed only if fathom observed them (watching since %s).",
			etcd.name, when(etcd.Since), when(watching))
	default:
		return fmt.Sprintf("History in %s goes back to %s.", etcd.name, when(etcd.Since))
	}
}

// Collection is how far the watches have got. When it changes, the deletions should be read again.
type Collection struct {
	running, starting bool
	deletions         int64
}

// Collection does no I/O.
func (s Sources) Collection() Collection {
	collector := s.Chooser.Collector()
	if status := collector.Status(); status != nil {
		return Collection{running: true, starting: status.Starting, deletions: collector.Stores()[0].Deletions()}
	}

	return Collection{}
}

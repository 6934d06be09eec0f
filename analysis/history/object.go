package history

import (
	"context"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/revisions"
	"fathom/internal/coverage"
	"fathom/internal/diff/changes"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

// Excerpt gathers the entries of a few objects once, with the rules of a timeline. It starts no collection, and reads
// no WAL. It is not safe for concurrent use.
type Excerpt struct {
	since   time.Time
	entries *store
}

// NewExcerpt returns an empty excerpt of the time since a moment, which may be zero.
func NewExcerpt(since time.Time) *Excerpt {
	return &Excerpt{since: since, entries: newStore(changeLimits)}
}

func (x *Excerpt) add(entries ...*Change) {
	for _, entry := range entries {
		if !entry.At.IsZero() && !entry.At.Before(x.since) {
			x.entries.put(entry)
		}
	}
}

// AddMetadata adds an object's creation and its managers' last writes.
func (x *Excerpt) AddMetadata(resource kinds.Resource, object *unstructured.Unstructured) {
	x.add(ownMetadataEntries(resource, object, x.since)...)
}

// AddRollouts adds the pod templates that a workload's controller has kept. events are those about it, newest first.
func (x *Excerpt) AddRollouts(
	ctx context.Context,
	reader watchers.Reader,
	resource kinds.Resource,
	workload *unstructured.Unstructured,
	events []*kinds.EventRow,
) error {
	if !isWorkload(objectOf(resource, workload).ObjectName) {
		return nil
	}

	all, err := revisions.Read(ctx, reader, workload)

	var kept templates
	for _, revision := range all {
		kept.add(revision)
	}
	x.add(kept.rolloutEntries(resource, workload, events, func(entry *Change) bool { return !entry.At.Before(x.since) })...)

	if err != nil { // the events of a rollout would look like scaling
		return err
	}

	for _, event := range events {
		x.add(eventEntries(event)...)
	}

	return nil
}

// AddJournal adds an action on an object.
func (x *Excerpt) AddJournal(resource kinds.Resource, record JournalRecord) {
	x.add(journalEntry(resource, record))
}

// AddKept adds the changes of some objects that stores have, and reports whether those have gaps for them.
func (x *Excerpt) AddKept(ctx context.Context, stores []*versions.Store, names ...kinds.ObjectName) (hasGaps bool) {
	recorder := newRecorder()
	wanted := scope{members: sets.New(names...)}

	for _, store := range stores {
		store.Changes(ctx, &versions.Cursor{}, versions.Visitor{
			Change: func(change versions.Write) {
				if wanted.hasObject(objectNamed(kinds.Discovered(change.Resource), change.Namespace, change.Name, "").ObjectName) {
					x.add(recorder.keptEntries(store, change)...)
				}
			},
			Gap: func(gap versions.Gap) { hasGaps = hasGaps || gap.Resource.Name == "" || wanted.needs(gap.Stream) },
			Since: func(routine bool) time.Time {
				if routine && !slices.ContainsFunc(names, mayBeRoutine) {
					return time.Now()
				}
				return laterOf(x.since, x.entries.floor)
			},
		})
	}

	return hasGaps
}

func mayBeRoutine(name kinds.ObjectName) bool {
	return name.Kind == "Pod" || name.Kind == "ReplicaSet" || name.Kind == "Job"
}

// addFromHistory adds the changes of some objects of one resource in a history, which may be nil.
func (x *Excerpt) addFromHistory(ctx context.Context, history *stored.History, resource kinds.Resource, names []kinds.ObjectName) {
	if history == nil || history.Origin == nil {
		return
	}

	recorder := newRecorder()
	query := stored.ChangeQuery{Select: func(id codec.ObjectID) bool {
		isKind := id.Group == resource.GVR.Group && id.Resource == resource.GVR.Resource
		return isKind && slices.Contains(names, objectNamed(resource, id.Namespace, id.Name, "").ObjectName)
	}}

	_ = history.Changes(coverage.Untracked(ctx), query, func(change versions.Write) error { // what was read before an error counts
		x.add(recorder.entriesOf(resource, change)...)
		return nil
	})
}

// Entries returns one entry for each change, oldest first.
func (x *Excerpt) Entries() []*Change {
	entries := slices.SortedFunc(maps.Values(x.entries.entries), Compare)
	return orderByRevision(mergeDuplicates(inferScaling(entries)), nil)
}

// UndatedWrites returns the entries of managedFields that have no time, as after scaling. A timeline has no place for them.
func UndatedWrites(resource kinds.Resource, object *unstructured.Unstructured) (entries []*Change) {
	for _, write := range changes.Entries(object.Object) {
		if fields := write.Fields(); write.At.IsZero() && write.Subresource != "status" && len(fields) > 0 {
			entries = append(entries, writeEntry(objectOf(resource, object), write, fields))
		}
	}

	return entries
}

package history

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/revisions"
	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// objectSource infers the changes of one object from its metadata, its controller's revisions and fathom's journal.
type objectSource struct {
	withoutStates
	from     Sources
	resource kinds.Resource
	object   *unstructured.Unstructured
	unread   []string
}

// reach has no period, because what is inferred is never complete.
func (s *objectSource) reach(string) reach { return reach{name: "managedFields", notes: s.unread} }

func (s *objectSource) changes(ctx context.Context, r request) error {
	r.addMetadata(s.resource, s.object)

	if s.from.Hub != nil {
		if err := r.addRollouts(ctx, s.from.Hub, s.resource, s.object, nil); err != nil {
			s.unread = append(s.unread, fmt.Sprintf("Cannot read its %ss: %s.", revisions.KeptIn(s.object), cluster.Explain(err)))
		}
	}
	if s.from.JournalOf != nil {
		s.readJournal(ctx, r)
	}

	return nil
}

func (s *objectSource) readJournal(ctx context.Context, r request) {
	uid := string(s.object.GetUID())

	events, err := s.from.JournalOf(ctx, uid)
	if err != nil {
		s.unread = append(s.unread, fmt.Sprintf("Cannot read fathom's journal: %s.", cluster.Explain(err)))
	}

	for _, event := range events {
		if status := event.ResponseStatus; status != nil && status.Status != "Failure" {
			r.add(journalEntry(s.resource, JournalRecord{
				ID: event.AuditID, At: event.RequestReceivedTimestamp.Time, User: event.User.Username,
				Namespace: s.object.GetNamespace(), Name: s.object.GetName(), UID: uid,
				Title: event.Verb, Message: status.Message,
			}))
		}
	}
}

// addMetadata adds an object's creation and its managers' last writes.
func (r request) addMetadata(resource kinds.Resource, object *unstructured.Unstructured) {
	r.add(ownMetadataEntries(resource, object, r.since(false))...)
}

// addRollouts adds the pod templates that a workload's controller has kept. events are those about it, newest first.
func (r request) addRollouts(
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
	r.add(kept.rolloutEntries(resource, workload, events, func(entry *Change) bool { return !entry.At.Before(r.since(false)) })...)

	if err != nil { // the events of a rollout would look like scaling
		return err
	}

	for _, event := range events {
		r.add(eventEntries(event)...)
	}

	return nil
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

package history

import (
	"cmp"
	"context"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers/kinds"
)

// JournalRecord is an action that was run with fathom in this cluster.
type JournalRecord struct {
	ID              string
	At              time.Time
	Resource        schema.GroupVersionResource // without a version for etcd's members, keys and leases
	Namespace, Name string
	UID             string
	Title           string // "Scale"
	Message         string
	User            string
	Failed          bool // also if the outcome is unknown
}

// journalSource has the actions that were run with fathom.
type journalSource struct {
	withoutReach
	records func(context.Context) ([]JournalRecord, error) // may be nil
}

func (s journalSource) changes(ctx context.Context, r request) error {
	if s.records == nil {
		return nil
	}

	records, err := s.records(ctx)
	for _, record := range records {
		r.add(journalEntry(r.served.resourceOf(record.Resource), record))
	}

	return err
}

var etcdKinds = map[string]string{"members": "etcd member", "keys": "etcd key", "leases": "etcd lease"}

func journalEntry(resource kinds.Resource, record JournalRecord) *Change {
	object := objectNamed(resource, record.Namespace, record.Name, record.UID)
	if resource.GVR.Version == "" {
		object.GVR = schema.GroupVersionResource{}
		object.Kind = cmp.Or(etcdKinds[resource.GVR.Resource], object.Kind)
	}

	message, _, _ := strings.Cut(record.Message, "\n") // a restore goes on with a line for each object
	summary := record.Title + ": " + message

	return &Change{
		Key:     "journal " + record.ID,
		At:      record.At.Truncate(time.Second),
		Type:    Action,
		Object:  object,
		Summary: summary,
		Manager: fathomManager,
		User:    record.User,
		Record:  &record,
		Source:  FromJournal,
		Warning: record.Failed,
		Details: strings.Split("Journal: "+record.Title+": "+record.Message, "\n"),
	}
}

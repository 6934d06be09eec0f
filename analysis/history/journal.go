package history

import (
	"cmp"
	"context"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/coverage"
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

func (t *Tracker) readJournal(ctx context.Context) {
	if t.sources.Journal == nil {
		return
	}

	records, err := t.sources.Journal(ctx)
	if ctx.Err() != nil {
		return
	}

	var gaps []coverage.Gap
	if err != nil {
		gaps = append(gaps, coverage.Gap{Resource: "journal records", Level: coverage.Failed, Why: err.Error()})
	}
	t.setGaps("journal", gaps)

	for _, record := range records {
		t.add(journalEntry(t.served.resourceOf(record.Resource), record))
	}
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

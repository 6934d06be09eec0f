package history

import (
	"testing"
	"time"

	"fathom/watchers/kinds"
)

func TestCombinedEventReportsOnlyItsLastMessage(t *testing.T) {
	last := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	event := &kinds.EventRow{
		About:   kinds.ObjectName{Kind: "Deployment", Namespace: "shop", Name: "web"},
		Reason:  "ScalingReplicaSet",
		Message: "(combined from similar events): Scaled down replica set web-1 from 9 to 0",
		First:   last.Add(-time.Hour),
		Last:    last,
	}

	if entries := eventEntries(event); len(entries) != 1 || !entries[0].At.Equal(last) {
		t.Errorf("got %d entries, the first at %v; want one at %v", len(entries), entries[0].At, last)
	}
}

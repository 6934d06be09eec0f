package stored

import (
	"testing"
	"time"

	"fathom/internal/moment"
)

func TestDataDirectoryHasNoTimeAfterItsEnd(t *testing.T) {
	copied := &History{Spans: []Span{{From: 10, To: 20}}, Ends: noon}
	running := &History{Spans: copied.Spans}

	for _, tt := range []struct {
		to   moment.Target
		want bool
	}{
		{moment.Target{Time: noon}, false},
		{moment.Target{Time: noon.Add(time.Minute)}, true},
		{moment.Target{Revision: 20}, false},
		{moment.Target{Revision: 21}, true},
	} {
		if got := copied.endsBefore(tt.to); got != tt.want || running.endsBefore(tt.to) {
			t.Errorf("%+v: the copy ends before it: %t, want %t; a running etcd: %t", tt.to, got, tt.want, running.endsBefore(tt.to))
		}
	}
}

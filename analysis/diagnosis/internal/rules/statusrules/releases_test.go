package statusrules

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

var now = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

// Only the newest revision of a release counts, and one that is in progress only after a while.
func TestFailedReleases(t *testing.T) {
	var secrets []*kinds.Meta
	for labels, age := range map[kinds.Labels]time.Duration{
		"name=a,status=deployed,version=9": time.Hour, "name=a,status=failed,version=10": 0, "name=b,status=failed,version=1": time.Hour, "name=b,status=deployed,version=2": 0,
		"name=c,status=pending-upgrade,version=1": time.Hour, "name=d,status=pending-install,version=1": time.Minute,
		"name=e,status=uninstalling,version=1": time.Hour, "name=f,status=uninstalled,version=1": time.Hour,
		"modifiedAt=9999999999,name=g,status=uninstalling,version=1": time.Hour,
		"name=h,status=superseded,version=1":                         time.Hour, "name=i,status=unknown,version=1": time.Hour,
	} {
		secrets = append(secrets, &kinds.Meta{Labels: labels, Created: now.Add(-age)})
	}
	var got []string
	for _, s := range failedReleases(secrets) {
		if r := s.ReasonAt(nil, coverage.Complete, now); r != nil {
			first, _, _ := strings.Cut(r.Why, ". ")
			got = append(got, s.Name+": "+first)
		}
	}
	want := []string{
		"a: Revision 10 failed", "c: Revision 1 is still pending-upgrade", "e: Revision 1 is still uninstalling",
		"h: Revision 1 is the newest, but is superseded: its successor was deleted", "i: Revision 1 has the status unknown",
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

package demo

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
)

func TestSampleIsFitToShip(t *testing.T) {
	if len(sample) >= 1_000_000 {
		t.Errorf("the sample has %d bytes", len(sample))
	}

	archive, err := decompressSample()
	if err != nil {
		t.Fatal(err)
	}

	const pemInBase64 = "LS0tLS1CRUdJT"
	for _, private := range []string{"-----BEGIN", pemInBase64, "/tmp/", "/home/", "/root/"} {
		if bytes.Contains(archive, []byte(private)) {
			t.Errorf("the sample contains %s", private)
		}
	}
}

// Nothing in the sample makes progress, so whatever was under way in it would turn into a fault.
func TestSampleKeepsItsFaults(t *testing.T) { synctest.Test(t, testSampleKeepsItsFaults) }

func testSampleKeepsItsFaults(t *testing.T) {
	start := time.Now()
	origin, err := openSample(t.Context(), t.TempDir(), start)
	if err != nil {
		t.Fatal(err)
	}
	defer origin.Close()

	if origin.Saved.Sub(start).Abs() > time.Second || len(origin.Dump().Problems) > 0 {
		t.Fatalf("collected at %v, with problems %v", origin.Saved, origin.Dump().Problems)
	}

	atStart := faultsAt(t, origin, start)
	if len(atStart) < 5 {
		t.Errorf("too few faults to show: %v", sets.List(atStart))
	}

	<-time.After(7 * 24 * time.Hour)
	if changed := faultsAt(t, origin, time.Now()).SymmetricDifference(atStart); len(changed) > 0 {
		t.Errorf("new or gone after a week: %v", sets.List(changed))
	}
}

func faultsAt(t *testing.T, origin watchers.Origin, at time.Time) sets.Set[string] {
	group := run.NewGroup(t.Context(), nil)
	defer group.Stop()

	search := diagnosis.New(watchers.NewHubOf(group, origin, watchers.Options{Saved: at}), nil).Incidents(group, diagnosis.Scope{}, nil)
	defer search.Close()
	list := search.Feed(feed.Query{})
	defer list.Close()

	<-time.After(10 * time.Second) // of the fake clock, for a whole sweep

	names := sets.New[string]()
	for _, row := range list.Snapshot().All() {
		fault := row.(*diagnosis.Entry)
		names.Insert(fault.Namespace + "/" + fault.Name + ": " + fault.Cause)
	}
	return names
}

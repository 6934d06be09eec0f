package history

import (
	"fmt"
	"testing"
	"time"

	"fathom/watchers"
	"fathom/watchers/stored"
)

func TestRecordedChangeReplacesTheInferredOne(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	version := func(mode, label string) []byte {
		return fmt.Appendf(nil, `{"kind":"ConfigMap","metadata":{"labels":{"a":%q}},"data":{"mode":%q}}`, label, mode)
	}
	change := stored.Change{Of: watchers.GVR("", "v1", "configmaps"), Name: "settings", At: noon, Before: version("fast", "1")}

	change.After = version("fast", "2")
	if suspect, ok := suspectOf(t.Context(), change); ok {
		t.Errorf("a label is a suspect: %v", suspect)
	}

	change.After = version("slow", "1")
	recorded, _ := suspectOf(t.Context(), change)
	all := mergeSuspects([]Suspect{recorded}, []Suspect{
		{noon.Add(2 * time.Second), "ConfigMap settings was changed"},
		{noon.Add(-time.Minute), "ConfigMap other was changed"},
	})

	fault := noon.Add(time.Minute)
	const want = "The problem began 60s after ConfigMap settings was changed (key mode changed); 2m after ConfigMap other was changed."
	if got := Describe(Preceding(all, fault), fault, 8); got != want {
		t.Errorf("got %q", got)
	}
}

package views

import (
	"slices"
	"testing"

	"fathom/actions/registry"
	"fathom/internal/kube/impact"
	"fathom/test/kit/testclock"
)

func TestCordonCountsThePodsOfEachNode(t *testing.T) {
	cordon, _ := registry.Lookup("nodes.cordon")

	testclock.Run(t, "two nodes with the same count", func(t *testing.T) {
		m := newMarkedRun(t, cordon, markedCases[cordon.ID], 2, 0)
		m.api.Set("/api/v1/pods", `{"kind":"PodList","apiVersion":"v1","items":[{"metadata":{"name":"a"}},{"metadata":{"name":"b"}}]}`)

		got := m.catalog.Confirm(m.act).Prepare("").Report.Notes.At(impact.Info).Lines()
		want := []string{"Node n00: 2 pods will keep running on the node.", "Node n01: 2 pods will keep running on the node."}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

package cluster

import (
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

func testReadOnlyViews(t *testing.T) {
	start := func(t *testing.T) *testcluster.Cluster { return ownLong(t) }
	inOwnProcess(t, start, func(c *testcluster.Cluster) { scenario.ReadOnlyViews(t, c, false) })
}

// One view each for workloads, secrets and etcd. TestProofReadOnlyViews presses those of all views.
func TestEveryKeyInReadOnlyMode(t *testing.T) {
	start := func(t *testing.T) *testcluster.Cluster {
		return use(t, withPlants, testcluster.Last) // it kills the controllers
	}

	inOwnProcess(t, start, func(c *testcluster.Cluster) {
		scenario.ReadOnlyKeysIn(t, c, "pods", "secrets", "members")
	})
}

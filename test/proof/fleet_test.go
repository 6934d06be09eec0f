//go:build proof

package proof

import (
	"testing"

	"fathom/internal/testutil/scenario"
	"fathom/internal/testutil/testcluster"
)

// TestProofFleet has three clusters, so that one is frozen while another is killed.
func TestProofFleet(t *testing.T) {
	start := func() *testcluster.Cluster { return testcluster.Start(t, scenario.FleetArgs...) }
	fleet := scenario.NewFleet(t, start(), start(), start())

	fleet.CheckUnion(t)
	fleet.CheckOutages(t)
	fleet.CheckRandomKeys(t, scenario.Mash{Seed: 4, Inputs: 4000})
}

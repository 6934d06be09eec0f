package e2e

import (
	"testing"

	"fathom/internal/testutil/scenario"
	"fathom/internal/testutil/testcluster"
)

// TestHealthyCluster looks for faults where there are none.
func TestHealthyCluster(t *testing.T) {
	scenario.IsHealthy(t, use(t, empty, testcluster.First))
}

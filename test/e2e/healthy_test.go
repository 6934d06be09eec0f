package e2e

import (
	"testing"

	"fathom/internal/testutil/scenario"
)

// TestHealthyCluster looks for faults where there are none.
func TestHealthyCluster(t *testing.T) {
	scenario.IsHealthy(t, own(t, "--members", "1", "--nodes", "4", "--seed", "none"))
}

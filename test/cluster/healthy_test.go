package cluster

import (
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestHealthyCluster looks for faults where there are none.
func TestHealthyCluster(t *testing.T) {
	scenario.IsHealthy(t, use(t, empty, testcluster.First))
}

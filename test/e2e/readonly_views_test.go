package e2e

import (
	"testing"

	"fathom/internal/testutil/scenario"
	"fathom/internal/testutil/testcluster"
)

func testReadOnlyViews(t *testing.T) {
	start := func(t *testing.T) *testcluster.Cluster { return ownLong(t) }
	inOwnProcess(t, start, func(c *testcluster.Cluster) { scenario.ReadOnlyViews(t, c, false) })
}

//go:build proof

package e2e

import (
	"flag"
	"testing"

	"fathom/internal/testutil/testcluster"
)

var readOnlySandbox = flag.String("readonly.sandbox", "", "a running sandbox for TestProofReadOnlyViews, which ends its scheduler and controllers")

// TestProofReadOnlyViews presses every key of every view in read-only mode.
func TestProofReadOnlyViews(t *testing.T) {
	if *readOnlySandbox != "" {
		testReadOnlyViews(t, testcluster.At(t, *readOnlySandbox), true)
		return
	}
	testReadOnlyViews(t, testcluster.Start(t, "--members", "1", "--nodes", "8"), true)
}

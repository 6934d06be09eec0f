package e2e

import (
	"testing"
	"time"

	"fathom/internal/testutil/scenario"
)

// TestIntegrationIdlePanes opens all panes of an idle etcd in read-only mode, and then types randomly. All requests
// have to be on the allow-list, and the Raft index of the members must not move.
func TestIntegrationIdlePanes(t *testing.T) {
	scenario.IdlePanes(t, 20*time.Second, scenario.MashFor)
}

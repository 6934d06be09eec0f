//go:build proof

package e2e

import (
	"slices"
	"strings"
	"testing"

	"fathom/internal/testutil/testcluster"
)

// TestProofTables compares every kind that can be listed with kubectl.
func TestProofTables(t *testing.T) {
	c := testcluster.Start(t)
	apply(t, c, sweepCRD)
	kubectl(t, c, "wait", "--for=condition=Established", "crd/sweeps.example.com")
	apply(t, c, sweeps)
	kinds := strings.Fields(kubectl(t, c, "api-resources", "--verbs=list", "-o", "name"))
	kinds = slices.DeleteFunc(kinds, func(k string) bool {
		return strings.HasPrefix(k, "events") || k == "leases.coordination.k8s.io" // they change faster than both can be asked
	})
	compareTables(t, c, kinds...)
}

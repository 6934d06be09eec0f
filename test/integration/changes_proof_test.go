//go:build proof

package integration

import "testing"

// TestProofRandomChanges has more seeds than TestSafetyCheck.
func TestProofRandomChanges(t *testing.T) {
	s := ownForSafetyCheck(t)
	t.Run("Removals", func(t *testing.T) { withSeeds(testRandomRemovals, 0, 1, 2)(t, s) })
	t.Run("Reverts", func(t *testing.T) { withSeeds(testRandomReverts, 0, 1, 2)(t, s) })
}

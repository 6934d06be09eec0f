//go:build proof

package cluster

import "testing"

// TestProofRandomChanges has more seeds than TestSafetyCheck.
func TestProofRandomChanges(t *testing.T) {
	s := ownForSafetyCheck(t)
	t.Run("Removals", func(t *testing.T) { withSeeds(testRandomRemovals, 0, 1, 2)(t, s) })
	t.Run("Reverts", func(t *testing.T) { withSeeds(testRandomReverts, 0, 1, 2)(t, s) })
}

// TestProofOwnership has more seeds than TestSafetyCheck.
func TestProofOwnership(t *testing.T) {
	seeds := make([]uint64, 100)
	for i := range seeds {
		seeds[i] = uint64(i)
	}

	testOwnership(t, ownForSafetyCheck(t), seeds...)
}

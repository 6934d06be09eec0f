//go:build proof

package cluster

import (
	"fmt"
	"testing"
)

// TestProofRandomFields runs the test with several seeds, which give each field other values.
func TestProofRandomFields(t *testing.T) {
	s := ownSample(t)

	for seed := uint64(1); seed <= 3; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { testRandomFields(t, s, seed, 2) })
	}
}

package cluster

import (
	"fmt"
	"testing"

	"fathom/test/kit/testsandbox"
)

func testInterruptedRestores(t *testing.T, s *sandbox) {
	seeds := parts{}
	for _, seed := range []uint64{0, 1, 2, 9} { // in 9, a StatefulSet takes another owner's claim
		seeds[fmt.Sprint(seed)] = func(t *testing.T, s *sandbox) { testsandbox.RestoreWithInterruptions(t, s.Cluster, seed) }
	}

	s.sideBySide(t, seeds)
}

package cluster

import (
	"testing"

	"fathom/test/kit/scenario"
)

func TestReadOnlyIdlePanes(t *testing.T) {
	scenario.IdlePanes(t, ownEtcd(t), scenario.Mash{Seed: 3, Inputs: 1200})
}

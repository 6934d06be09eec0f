package cluster

import (
	"testing"

	"fathom/test/kit/scenario"
)

func TestRandomKeys(t *testing.T) {
	scenario.UnansweredKeys(t, sample(t), scenario.Mash{Seed: 1, Inputs: 1200})
}

package cluster

import (
	"testing"

	"fathom/test/kit/scenario"
)

func testRandomKeysWithAnswers(t *testing.T) {
	scenario.AnsweredKeys(t, sampleAlone(t), scenario.Mash{Seed: 2, Inputs: 600})
}

func testRandomKeysInDashboard(t *testing.T) {
	scenario.DashboardKeys(t, sampleAlone(t), scenario.Mash{Seed: 4, Inputs: 400})
}

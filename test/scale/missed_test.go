//go:build scale

package scale

import "time"

// The targets that fathom misses with 50,000 pods, always or in some runs. Each limit is the figure at 2 GHz plus its noise.
// docs/dev/performance.md has both, under "Missed targets".
var (
	churnCPUGoal    = goal[float64]{target: 10, limit: 14.5} // percent of a core
	filterGoal      = goal[time.Duration]{target: 30 * time.Millisecond, limit: 55 * time.Millisecond}
	sortGoal        = goal[time.Duration]{target: 100 * time.Millisecond, limit: 165 * time.Millisecond}
	answersGoal     = goal[int64]{target: 160e6, limit: 185e6}
	answersCPUGoal  = goal[float64]{target: 12, limit: 25.5}
	answersKeysGoal = goal[time.Duration]{target: 30 * time.Millisecond, limit: 60 * time.Millisecond}
	overviewGoal    = goal[int64]{target: 160e6, limit: 175e6}
	overviewCPUGoal = goal[float64]{target: 3, limit: 6.3}
	fileFirstGoal   = goal[time.Duration]{target: time.Second, limit: 3200 * time.Millisecond}
	pauseGoal       = goal[time.Duration]{target: 100 * time.Millisecond, limit: 155 * time.Millisecond}

	dumpRatioGoal     = goal[float64]{target: 1, limit: 1.5}    // against the API server
	schedulingGoal    = goal[float64]{target: 1.3, limit: 1.56} // a forecast, against print capacity
	recordingCPUGoal  = goal[float64]{target: 3, limit: 4.6}    // against the pod list
	answersSlowerGoal = goal[float64]{target: 1.5, limit: 2}    // keys at p99, against the pod list
	dashboardKeysGoal = goal[float64]{target: 2, limit: 2.2}    // the same
	fleetKeysP99Goal  = goal[float64]{target: 1.5, limit: 1.6}  // against one cluster with as many pods as all contexts together
)

package rules

import (
	"context"

	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Reviewer compares workloads with their previous revisions, and returns the faults that only the present ones have. The gap
// says why there may be more. It is the forecast, which depends on the diagnosis.
type Reviewer func(ctx context.Context, hub *watchers.Hub, workloads []kinds.ObjectName) ([]Regression, []coverage.Gap)

// Reviewers are what the forecast lends to the diagnosis.
type Reviewers struct {
	Review Reviewer
	// IsRoutine reports whether the last rollout of a workload is known to have nothing to review. That takes only two requests.
	IsRoutine func(ctx context.Context, hub *watchers.Hub, workload kinds.ObjectName) bool
}

// Regressions is what the reviews of some namespaces have found.
type Regressions struct {
	Faults []*Fault
	// Hints are about old rollouts, and only add to a fault that their workload has anyway.
	Hints []*Fault
	// Uncompared has the namespaces with a recent rollout whose review has failed or still waits.
	Uncompared map[string]bool
}

// Regression is a fault that a rollout has brought about.
type Regression struct {
	Workload, Object kinds.ObjectName
	Reason           Reason
	Affects          []kinds.ObjectName
	// Severity and IsUnknown are those of the forecast's finding.
	Severity  finding.Severity
	IsUnknown bool
}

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

// Regression is a fault that a rollout has brought about.
type Regression struct {
	Workload, Object kinds.ObjectName
	Reason           Reason
	Affects          []kinds.ObjectName
	// Severity and IsUnknown are those of the forecast's finding.
	Severity  finding.Severity
	IsUnknown bool
}

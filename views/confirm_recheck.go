package views

import (
	"context"
	"time"

	"fathom/internal/impact"
	"fathom/ui/pane"
)

// freshFor is how long the counts of ready pods in a confirmation are taken to hold.
const freshFor = 5 * time.Second

// shownWorkloads are the rows of a confirmation.
type shownWorkloads struct {
	rows []impact.Workload
	at   time.Time
}

// whatWorsened counts the ready pods again if the answer came late, and returns a harm that the confirmation did not show.
func (c *Catalog) whatWorsened(a pane.ActMsg, input string, shown *shownWorkloads) string {
	if shown == nil || len(shown.rows) == 0 || c.env.Now().Sub(shown.at) < freshFor {
		return ""
	}

	ctx, cancel := context.WithTimeout(c.env.Group.Context(), prepareTimeout)
	defer cancel()

	worse := impact.Worsened(shown.rows, c.env.Runner.Losses(ctx, a.Action, input, a.Targets...).OfAll.Workloads)
	return impact.Impact{Workloads: worse}.Report().Verdict()
}

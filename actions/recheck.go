package actions

import (
	"context"
	"slices"
	"time"

	"fathom/internal/kube/impact"
	"fathom/internal/run"
)

// The second check has two parts. All targets are checked together before the first write, so that what has changed while
// the confirmation was open stops the whole change, wherever its target stands. Then each is checked before its own write.

// checkHolds is how long the check of a target may precede its write.
const checkHolds = 2 * time.Second

// checked says which targets of a run have passed the second check, and when.
type checked struct {
	upTo int // the first target that has not; 0 before the check of all
	at   time.Time
	// denied has the targets that the user's rules do not allow, and those that have changed if the user chose to skip such.
	denied map[targetID]error
}

// checkedTogether returns how many neighbours share a check. Each check lists their namespace, which for each of
// thousands of pods would cost far more than the writes.
func checkedTogether(targets int) int { return min(1+targets/100, run.MostAtOnce) }

// recheck returns an [Outdated] error if the write to the target at i would do something that its confirmation did not show.
// It also applies the user's rules, which may have been reloaded since.
func (r *Runner) recheck(ctx context.Context, c *Confirmation, i int) error {
	if err := r.recheckFacts(ctx, c, i); err != nil {
		return err
	}

	return c.checked.denied[c.targets[i].id()]
}

func (r *Runner) recheckFacts(ctx context.Context, c *Confirmation, i int) error {
	isCovered := i < c.checked.upTo && time.Since(c.checked.at) < checkHolds
	isNeeded := c.facts != nil || r.hasRules()
	if c.action.Loses == nil || !isNeeded || isCovered {
		return nil
	}

	if c.checked.upTo == 0 {
		err := r.compareFacts(ctx, c, LossQuery{Input: c.input, Targets: c.toSend(i, len(c.targets))})
		if err != nil || len(c.targets) == 1 {
			return err
		}
	}

	upTo := min(i+checkedTogether(len(c.targets)), len(c.targets))
	err := r.compareFacts(ctx, c, LossQuery{Input: c.input, Targets: c.toSend(i, upTo), Again: true})
	c.checked.upTo, c.checked.at = upTo, time.Now()

	return err
}

func (r *Runner) compareFacts(ctx context.Context, c *Confirmation, query LossQuery) error {
	losses := r.askLosses(ctx, c.action, query)
	if err := ctx.Err(); err != nil {
		return err
	}

	var fresh impact.Facts
	var busy []Busy

	c.checked.denied = map[targetID]error{}
	for i, loss := range losses {
		t := query.Targets[i]

		switch own := c.facts.unaccepted(c.action.busy, t, loss.facts(t)); {
		case len(own) == 0:
			c.checked.denied[t.id()] = r.deniedByEffects(ctx, c, loss)
		case c.skipsChanged():
			c.checked.denied[t.id()] = errChanged(t)
		default:
			fresh = append(fresh, own...)
			busy = append(busy, busyTarget(t, own, c.action.rereads()))
		}
	}

	workloads := slices.DeleteFunc(slices.Clone(losses[0].OfAll.Workloads), c.acceptsAsDependent)
	fresh = append(fresh, c.facts.fresh(Harms(workloads))...)
	if len(fresh) == 0 {
		return nil
	}

	return OutdatedBy(Busy{}.Merge(busy...), "", newsOf(fresh)...)
}

// skipsChanged reports whether a whole target that has changed is left out.
func (c *Confirmation) skipsChanged() bool { return c.action.busy.Choice == Skip && len(c.targets) > 1 }

// acceptsAsDependent reports whether the user has accepted that such a workload is deleted with its owner.
func (c *Confirmation) acceptsAsDependent(w impact.Workload) bool {
	busy := c.action.busy
	acceptsMore := busy.Choice == Include && busy.gainsDependent

	return acceptsMore && w.Fate == impact.Deleted && c.facts.hasKindOf(impact.Fact{Of: w.Object})
}

// freeze sends the step from [Action.Freeze] if a run has stopped before its first step because its confirmation was out of date.
// It returns the outcome with that step.
func (r *Runner) freeze(ctx context.Context, c *Confirmation, run Request, stopped Outcome) Outcome {
	why := stopped.outdated()
	if why == nil || c.action.Freeze == nil || c.stopping() {
		return stopped
	}

	step := c.action.Freeze(ctx, r.cluster, run.Target)
	if step == nil {
		return stopped
	}

	step.Target = run.Target
	steps := []Step{*step}
	forbidden, mustName := r.restrictedSteps(c.action, run.Target, steps)
	lacksName := mustName != "" && !run.named
	if forbidden != "" || lacksName {
		return stopped
	}

	c.track.plan(waiting(steps))
	did := r.step(ctx, c, run, steps, 0)

	switch did.Status {
	case Done:
		stopped.cause = &outdatedError{news: did.Message + ". " + why.news}
		stopped.Steps = []Outcome{did}
		_, stopped.Message = AskAgain([]Outcome{stopped})
	case Unknown:
		return Outcome{Status: Unknown, Message: did.Message, Steps: []Outcome{did}}
	}

	return stopped
}

// toSend returns the targets in a range that are not skipped.
func (c *Confirmation) toSend(from, to int) (targets []Target) {
	for _, t := range c.targets[from:to] {
		if c.skipped[t.id()] == "" {
			targets = append(targets, t)
		}
	}

	return targets
}

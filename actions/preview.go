package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"fathom/analysis/change"
	"fathom/internal/diff/edits"
	"fathom/internal/kube/impact"
	"fathom/internal/run"
)

// Preview is what will happen to one target.
type Preview struct {
	Notes impact.Notes
	OfAll impact.Impact // see [Loss]
	// Effect is what an action with [Action.Try] does to the object.
	Effect Effect
	// MustName is the reason for which the user's configuration asks for the name, if only the steps of the action showed that.
	MustName string
	// Destroys means that data is lost, so that the name has to be typed.
	Destroys bool
	Edits    []edits.Edit     // those of Effect that fathom will send
	Outcomes []change.Outcome // see [Loss]
	// Facts are what the notes stand for. [Action.Try] sets those that Do passes to [Request.Check].
	Facts impact.Facts
	// Loss takes the place of [Action.Loses] if the same read finds the plan and its losses. Do then checks its facts, and
	// calls [Request.CheckRules].
	Loss *Loss
	// Busy are the parts of the target that have changed since the user selected them. It is also set beside a refusal.
	Busy Busy

	hasSecretInput bool // what was typed repeats a secret of the object
}

// Impact returns that of a change with only this target.
func (p Preview) Impact() impact.Impact {
	whole := impact.Impact{Notes: slices.Clone(p.Notes)}
	whole.Add(p.OfAll)

	return whole
}

// Effect is what a change does to an object.
type Effect struct {
	Before map[string]any
	Wanted map[string]any // with the change
	Stored map[string]any // what the API server would store: with its defaults, and with the changes of webhooks
}

// Examined is the result of the preview of one target.
type Examined struct {
	Target Target
	Preview
	// Err is a *[Refusal] if fathom will not perform the action now, a *[ConflictError] if the object is no longer the one
	// that the row showed, or a failed read.
	Err error
}

// Refusal returns Err if it is one, or nil.
func (e *Examined) Refusal() *Refusal {
	refused, _ := errors.AsType[*Refusal](e.Err)
	return refused
}

// PreviewTimeout is how long the preview of one target may take, unless the action has its own limit.
const PreviewTimeout = 8 * time.Second

// Preview is [Runner.Examine] for one target. With a Refusal that can be overridden, it also returns the notes for that case.
func (r *Runner) Preview(ctx context.Context, a Action, t Target, input string) (Preview, error) {
	found := r.Examine(ctx, a, input, []Target{t}, new(atomic.Int64))[0]
	return found.Preview, found.Err
}

// Examine finds out what will happen to each target, several at once. Every target is read and gets its dry run; then
// the safety check judges together those that can be changed. done counts the previews that have ended.
func (r *Runner) Examine(ctx context.Context, a Action, input string, targets []Target, done *atomic.Int64) []Examined {
	if a.Etcd && !asked(r.cluster.Recognition().Etcd) {
		r.Recognize(ctx, a) // finds out which keys belong to Kubernetes
	}

	reads := new(previewReads)
	all := make([]Examined, len(targets))

	run.Each(context.Background(), run.MostAtOnce, targets, func(i int, t Target) {
		ctx, cancel := context.WithTimeout(reads.recording(ctx, t), max(PreviewTimeout, a.PreviewTimeout))
		defer cancel()

		if a.busy.Skips(t.String()) {
			all[i] = Examined{Target: t, Err: errChanged(t)}
		} else {
			all[i] = r.previewOne(ctx, a, t, input)
		}
		done.Add(1)
	})

	var possible []*Examined
	for i := range all {
		refused := all[i].Refusal()
		mayOverride := refused != nil && refused.Override != "" && len(targets) == 1
		if all[i].Err == nil || mayOverride {
			possible = append(possible, &all[i])
		}
	}

	r.addLosses(reads.replaying(ctx), a, input, possible)
	r.addRunning(a, possible)
	run.Each(context.Background(), run.MostAtOnce, possible, func(_ int, e *Examined) { r.applyRules(ctx, a, input, e) })

	for i := range all {
		e := &all[i]
		if refused := e.Refusal(); e.Destroys && refused != nil && refused.Override != "" {
			refused.Override += ", " + e.Target.Name // the phrase is typed in place of the answer, which would be the name
		}
		if e.Err != nil {
			e.Err = fmt.Errorf("%s: %w", a.Title, e.Err)
		}
	}

	return all
}

func (r *Runner) previewOne(ctx context.Context, a Action, t Target, input string) Examined {
	e := Examined{Target: t, Err: cmp.Or(check(a, t, input), ctx.Err())}

	ctx, exchanged := withExchange(context.WithValue(ctx, busyKey{}, a.busy))
	switch {
	case e.Err != nil:
	case a.Try != nil:
		e.Preview, e.Err = a.Try(ctx, r.cluster, t, input)
	default:
		e.Notes, e.Err = a.Preview(ctx, r.cluster, t, input)
	}
	e.Err = exchanged.maskError(e.Err)

	if a.Input != nil && !a.Input.Hidden {
		e.hasSecretInput = exchanged.mask(input) != input
	}

	return e
}

// applyRules applies the user's rules to the steps of an action.
func (r *Runner) applyRules(ctx context.Context, a Action, input string, e *Examined) {
	refused := e.Refusal()
	isImpossible := refused != nil && refused.Override == ""
	if a.Steps == nil || !r.hasRules() || isImpossible {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, a.planTimeout())
	defer cancel()

	try := DryRun(e.Target, input)
	if refused != nil {
		try.Override = refused.Override
	}
	steps, err := a.Plan(ctx, r.cluster, try)
	if err != nil { // the run will say why
		return
	}

	forbidden, mustName := r.restrictedSteps(a, e.Target, steps)
	e.MustName = cmp.Or(e.MustName, mustName)
	if forbidden != "" {
		e.Err = &Refusal{Reason: forbidden}
	}
}

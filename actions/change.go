package actions

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/diff/changes"
	"fathom/internal/diff/edits"
)

// Change is what an action does that only changes fields of one object. Everything else follows from it: the question
// names the fields and their values as the API server would store them, and what was confirmed is exactly what is sent.
// If somebody else has changed one of these fields meanwhile, nothing is sent. The change can be taken back later.
type Change struct {
	// Edit changes the object that was just read. It returns a *Refusal if that would be pointless or harmful now. The
	// result must only depend on the arguments.
	Edit func(o *unstructured.Unstructured, r Request) error
	// Preview returns further sentences for the question. It may read. It may be nil.
	Preview func(ctx context.Context, c *cluster.Cluster, t Target, before, after *unstructured.Unstructured) []string
	// Done completes the sentence "Deployment shop/cart ...": "is paused".
	Done func(r Request) string
	// Rollout means that pods are replaced, added or removed, which takes a while and can fail.
	Rollout bool
	// Final means that it makes no sense to take the change back, as for a restart.
	Final bool
}

// With completes an action that only changes fields of an object.
func (a Action) With(ch Change) Action {
	a.Verb, a.Change = "patch", &ch
	if a.Permission == nil {
		a.Permission = func(t Target) []Permission { return patching(t, a.Subresource) }
	}
	a.Preview = func(ctx context.Context, c *cluster.Cluster, t Target, input string) ([]string, error) {
		p, err := a.preview(ctx, c, t, input)
		return p.Lines, err
	}
	a.Do, a.Verify, a.loses = a.change, a.changed, a.lostByEdit
	return a
}

// read reads what the action changes: the object, or its scale. Reading other subresources needs further permissions.
func (a Action) read(ctx context.Context, c *cluster.Cluster, t Target) (*unstructured.Unstructured, error) {
	if a.Subresource == "scale" {
		return getScale(ctx, c, t)
	}
	return getObject(ctx, c, t, "")
}

// Effect is what a change does to an object.
type Effect struct {
	Before map[string]any
	Wanted map[string]any // with the change
	Stored map[string]any // what the API server would store: with its defaults, and with the changes of webhooks
}

// preview returns the preview of a change. If the object changes while it is tried, it is read again.
func (a Action) preview(ctx context.Context, c *cluster.Cluster, t Target, input string) (p Preview, err error) {
	for left := attempts; ; left-- {
		p, err = a.tryChange(ctx, c, t, input)
		if !apierrors.IsConflict(err) {
			return p, err
		}
		if left == 1 {
			return p, &ConflictError{Reason: judge(err).message}
		}
	}
}

// tryChange makes the change in a dry run. It returns the API server's own error if the object has changed meanwhile.
func (a Action) tryChange(ctx context.Context, c *cluster.Cluster, t Target, input string) (p Preview, err error) {
	before, err := a.read(ctx, c, t)
	if err != nil {
		return p, err
	}
	r, after := dryRun(t, input), before.DeepCopy()
	if err := a.Change.Edit(after, r); err != nil {
		return p, err
	}
	p.edits = edits.Between(before.Object, after.Object)
	if len(p.edits) == 0 {
		return p, refuse("%s %s already: nothing will be sent", t, a.Change.Done(r))
	}
	var lines []string
	stored := after
	if !c.ReadOnly() {
		stored, err = patchObject(ctx, c, r, a.Subresource, before.GetResourceVersion(), edits.Patch(before.Object, after.Object))
	}
	switch {
	case err == nil:
	case apierrors.IsBadRequest(err) && strings.Contains(err.Error(), "dry run"): // a webhook that does not support it
		stored = after
		lines = append(lines, "Whether the API server will accept it could not be tried: "+cluster.Explain(err))
	case apierrors.IsConflict(err):
		return p, err
	case judge(err).status == Conflict: // it was replaced, or is gone
		return p, &ConflictError{Reason: judge(err).message}
	default:
		return p, rejected(err)
	}
	p.Effect = Effect{before.Object, after.Object, stored.Object}
	if what := changes.Between(before.Object, stored.Object, ctx.Err).What; len(what) > 0 {
		lines = append([]string{willChange(t, what)}, lines...)
	}
	if a.Change.Preview != nil {
		lines = append(lines, a.Change.Preview(ctx, c, t, before, stored)...)
	}
	p.Lines = append(lines, whoUndoes(before)...)
	return p, nil
}

// attempts is how often a change is sent if something else in the object changes at the same moment.
const attempts = 4

// decide finds out which edits to make, if nobody was asked about them.
func (a Action) decide(ctx context.Context, c *cluster.Cluster, r Request) ([]edits.Edit, error) {
	before, err := a.read(ctx, c, r.Target)
	if err != nil {
		return nil, err
	}
	after := before.DeepCopy()
	if err := a.Change.Edit(after, r); err != nil {
		return nil, err
	}
	return edits.Between(before.Object, after.Object), nil
}

// change makes the edits that were confirmed. The API server refuses them if the object has changed since it was read.
// Then nothing has happened, and it is read again.
func (a Action) change(ctx context.Context, c *cluster.Cluster, r Request) (string, error) {
	if r.edits == nil {
		var err error
		if r.edits, err = a.decide(ctx, c, r); err != nil {
			return "", err
		}
	}
	for left := attempts; ; left-- {
		before, err := a.read(ctx, c, r.Target)
		if err != nil {
			return "", err
		}
		after := before.DeepCopy()
		if c := edits.Apply(after.Object, r.edits); c != nil {
			return "", overtaken(r.Target, before.Object, r.edits, c)
		}
		all := edits.Between(before.Object, after.Object)
		if len(all) == 0 {
			return fmt.Sprintf("%s %s already: nothing was sent", r.Target, a.Change.Done(r)), nil
		}
		if r.keep != nil && !a.Change.Final {
			r.keep(undoOf(r.Target, a.Subresource, before, after, all))
		}
		stored, err := patchObject(ctx, c, r, a.Subresource, before.GetResourceVersion(), edits.Patch(before.Object, after.Object))
		if apierrors.IsConflict(err) && left > 1 {
			continue
		}
		if err != nil {
			return "", err
		}
		if r.keep != nil && !a.Change.Final { // with what the API server has made of it
			r.keep(undoOf(r.Target, a.Subresource, before, stored, trial{Effect: Effect{Before: before.Object, Stored: stored.Object}}.edits()))
		}
		return fmt.Sprintf("%s %s", r.Target, a.Change.Done(r)), nil
	}
}

// changed finds out whether the edits were made, after the answer was lost.
func (a Action) changed(ctx context.Context, c *cluster.Cluster, r Request) (Status, string, error) {
	return settleObject(ctx, c, r.Target, a.read, func(o *unstructured.Unstructured) (bool, string) {
		if len(r.edits) > 0 && edits.Made(o.Object, r.edits) {
			return true, fmt.Sprintf("%s %s", r.Target, a.Change.Done(r))
		}
		return false, r.Target.String() + " was not changed by this"
	})
}

// willChange says what will happen to an object. what comes from [changes.Between]: "replicas 3 → 5", "restarted".
func willChange(t Target, what []string) string {
	var verbs, others []string
	for _, w := range what {
		if strings.Contains(w, " ") {
			others = append(others, strings.TrimSuffix(w, " changed"))
		} else {
			verbs = append(verbs, w)
		}
	}
	var parts []string
	if len(verbs) > 0 {
		parts = append(parts, "will be "+strings.Join(verbs, " and "))
	}
	if len(others) > 0 {
		parts = append(parts, "will change: "+strings.Join(others, ", "))
	}
	return fmt.Sprintf("%s %s.", t, strings.Join(parts, " and "))
}

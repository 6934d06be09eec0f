package restore

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/analysis/change"
	"fathom/cluster"
	"fathom/internal/run"
)

// This file decides what becomes of an object that changes after the confirmation has shown how it is overwritten.

// hasChanged ignores what a restore does not overwrite, such as the status.
func (it *item) hasChanged(now *unstructured.Unstructured) bool {
	return it.live != nil && revert(now, it.live) != nil
}

// needsConfirmation reports whether the user has made no choice that covers a change of the object.
func (it *item) needsConfirmation(busy actions.Busy) bool {
	return busy.Choice != actions.Skip && !busy.Includes(it.target.String())
}

// outdatedBy returns the error for objects that need another confirmation.
func (p *plan) outdatedBy(changed ...*item) error {
	var names, news []string
	for _, it := range changed {
		names = append(names, it.target.String())
		news = append(news, it.target.String()+" has changed since the confirmation, and was not overwritten.")
	}

	offered := []actions.Choice{actions.Include}
	if len(p.items) > 1 {
		offered = append(offered, actions.Skip)
	}
	return actions.OutdatedBy(actions.BusyParts(names, offered...), "", news...)
}

// checkUnchanged stops a restore before its first step if any object that it overwrites needs another confirmation.
func (p *plan) checkUnchanged(ctx context.Context, c *cluster.Cluster, busy actions.Busy) error {
	hasChanged := make([]bool, len(p.items))

	run.Each(context.Background(), run.MostAtOnce, p.items, func(i int, it *item) {
		if it.fate != overwritten || !it.needsConfirmation(busy) {
			return
		}
		if now, err := actions.GetObject(ctx, c, it.liveTarget(), ""); err == nil { // otherwise its step reports the error
			hasChanged[i] = it.hasChanged(now)
		}
	})

	var changed []*item
	for i, it := range p.items {
		if hasChanged[i] {
			changed = append(changed, it)
		}
	}

	if len(changed) == 0 {
		return nil
	}
	return p.outdatedBy(changed...)
}

// admit returns a *[actions.Refusal] if an object that has changed is skipped, and another error if the user has to be asked
// again. body is what the object would become.
func (p *plan) admit(ctx context.Context, c *cluster.Cluster, r actions.Request, it *item, now, body *unstructured.Unstructured) error {
	switch {
	case !it.hasChanged(now):
		return nil
	case it.needsConfirmation(r.Busy()):
		return p.outdatedBy(it)
	case r.Busy().Choice == actions.Skip:
		return actions.Refuse("%s has changed, and is left out as you chose.", it.target)
	}

	overwrite := []change.Change{it.target.Change(now, body)}
	outcome := change.Assess(ctx, actions.NewSource(c), overwrite, change.Options{IsRecheck: true}).Outcomes[0]
	if unshown := r.Fresh(outcome.Facts()); len(unshown) > 0 {
		return actions.Refuse("%s has changed, and is skipped. %s", it.target, unshown[0].Text)
	}

	r.NoteIncluded()
	return nil
}

// skipping lets the restore go on after a refusal, which its report repeats.
func (e *execution) skipping(it *item, err error) (string, error) {
	refusal, isRefused := errors.AsType[*actions.Refusal](err)
	if !isRefused {
		return "", err
	}

	e.surprises = append(e.surprises, "NOT restored: "+refusal.Reason)
	e.skipped = append(e.skipped, it)

	return refusal.Reason, nil
}

package forecast

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis"
	"fathom/analysis/revisions"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// lastRollout is the change that has given a workload its pod template.
type lastRollout struct {
	workload kinds.ObjectName
	change   Change // zero if there was none
	at       time.Time
	err      error
}

// ReviewRollouts is a [diagnosis.Reviewer].
func ReviewRollouts(ctx context.Context, hub *watchers.Hub, workloads []kinds.ObjectName) (all []diagnosis.Regression, err error) {
	var rollouts []*lastRollout
	for _, name := range workloads {
		rollouts = append(rollouts, &lastRollout{workload: name})
	}

	run.Each(ctx, hub.Group(), hub.ListsAtOnce(), rollouts, func(r *lastRollout) { r.err = r.read(ctx, hub) })

	var made []Change
	for _, r := range rollouts {
		if r.change.After != nil {
			made = append(made, r.change)
		}
		if coverage.LevelOf(r.err) != coverage.NotCollected && r.err != nil {
			err = r.err
		}
	}

	result, failed := Review(ctx, hub, made)
	for _, f := range result.Findings {
		if i := slices.Index(workloads, f.Changed); i >= 0 {
			all = append(all, regressionOf(f, rollouts[i].at))
		}
	}

	if failed != nil {
		return all, failed
	}
	return all, err
}

func (r *lastRollout) read(ctx context.Context, hub *watchers.Hub) error {
	ctx, cancel := context.WithTimeout(ctx, watchers.RequestTimeout)
	defer cancel()

	of, ok := watchers.ResourceNamed(ctx, hub, r.workload)
	if !ok {
		return errors.New("discovery does not list " + r.workload.Kind)
	}

	found := hub.Get(ctx, of.GVR, r.workload.Namespace, r.workload.Name)
	if found.Absent() {
		return nil
	}
	if !found.Found() {
		return found.Err
	}

	all, err := revisions.Read(ctx, hub, found.Object)
	if len(all) == 0 {
		return err
	}

	newest := all[len(all)-1]
	isPaused, _, _ := unstructured.NestedBool(found.Object.Object, "spec", "paused")

	if lacksRevision := isPaused && !reflect.DeepEqual(newest.Template, revisions.PodTemplate(found.Object.Object)); !lacksRevision {
		all, r.at = all[:len(all)-1], revisions.LastRolledOut(all, found.Object)
	}
	if len(all) == 0 {
		return nil
	}

	before := found.Object.DeepCopy()
	r.change = Change{Of: of, Before: before, After: found.Object}

	return unstructured.SetNestedMap(before.Object, all[len(all)-1].Template, "spec", "template")
}

func regressionOf(f Finding, since time.Time) diagnosis.Regression {
	reason := diagnosis.Reason{Cause: f.Cause, Short: f.Why, Why: f.Why, Since: since}
	if f.Object != f.Changed { // a workload's row names its suspect anyway
		reason.Why += " This began with the last rollout of " + f.Changed.Kind + " " + f.Changed.Name + "."
	}

	return diagnosis.Regression{Workload: f.Changed, Object: f.Object, Reason: reason, Affects: f.Affects}
}

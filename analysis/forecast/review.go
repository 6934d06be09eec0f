package forecast

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"fathom/analysis/change"
	"fathom/analysis/diagnosis"
	"fathom/analysis/forecast/internal/projection"
	"fathom/internal/coverage"
	"fathom/internal/diff/edits"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/overlay"
)

// reviewTimeout is for two diagnoses of some namespaces, on a slow line.
const reviewTimeout = time.Minute

var unfinished = coverage.Gap{Resource: "objects to compare", Level: coverage.Failed, Why: "timed out"}

// Review is [Run] for changes that have been made: each After is the live object. It projects the cluster without them, and returns
// the faults that only the present one has. What the new pods report themselves is left out. It sends only reads, and none of a Secret.
// The gaps say why there may be more.
func Review(ctx context.Context, hub *watchers.Hub, made []change.Change) ([]Finding, []coverage.Gap) {
	if ctx.Err() != nil { // made may be incomplete
		return nil, []coverage.Gap{unfinished}
	}

	made = slices.DeleteFunc(effective(made), showsOnlyInPods)
	if len(made) == 0 {
		return nil, nil
	}

	f := &forecaster{changes: made, group: hub.Group()}
	defer f.group.Stop()

	ctx, cancel := context.WithCancel(ctx)
	if hub.Offers().Has(watchers.Watch) { // a file gives the same answer on a slow machine
		defer time.AfterFunc(reviewTimeout, cancel).Stop()
	}
	defer cancel()
	defer context.AfterFunc(f.group.Context(), cancel)()

	var outcomes []change.Outcome // nothing is lost by a change that is only imagined
	for _, c := range made {
		outcomes = append(outcomes, change.Outcome{Change: change.Change{Of: c.Of, Before: c.After, After: c.Before}})
	}

	ctx, ledger := coverage.Track(ctx)
	f.base = overlay.NewBase(ctx, hub)
	undone := change.Resulting(ctx, sourceOn(f.base), outcomes)
	f.start(ctx, hub, undone)

	earlier := projection.NewState(f.group, f.base, f.before.Now())
	defer earlier.Close()

	projection.Project(ctx, f.before, earlier, undone, projection.Options{IsSupplied: func(kinds.ObjectName) bool { return true }})

	known := f.newSuppliers(f.before)
	c := newComparer(made, projection.Outcome{}, f.checksBefore(), f.check(ctx, earlier), func(name kinds.ObjectName) string { return known.of(ctx, name) })

	result := &Result{Findings: slices.DeleteFunc(c.newFindings(), c.isSettledByPods)}
	excuseScalingToZero(ctx, f.before, made, result.Findings)
	result.Sort()

	if ctx.Err() != nil { // a state that was read in part differs from the other
		return nil, []coverage.Gap{unfinished}
	}
	return result.Findings, append(ledger.Gaps(), f.scope().gaps...)
}

// disprovedByReadiness are the causes with which no pod becomes ready, or stays so.
var disprovedByReadiness = []string{"probe", "configuration", "out of memory", "port in use"}

// isSettledByPods reports whether the pods of a changed workload know better. Until all are ready, what is in front of them only waits.
func (c *comparer) isSettledByPods(f Finding) bool {
	i, isChanged := c.at[f.Changed]
	if !isChanged || c.changes[i].After == nil {
		return false
	}

	row, _ := kinds.RowOf(c.changes[i].After.DeepCopy(), c.changes[i].Of)
	w, isWorkload := row.(*kinds.WorkloadRow)

	switch {
	case !isWorkload:
		return false
	case f.Object == f.Changed:
		return w.AtStrength() && w.Updated > 0 && slices.Contains(disprovedByReadiness, f.Cause)
	default:
		return !w.AtStrength()
	}
}

// routineFields change with every release. The rules find a Service that selects one of these labels without a comparison.
var routineFields = []string{"spec.template.metadata.annotations", ".imagePullPolicy", "helm.sh/chart", "app.kubernetes.io/version"}

// showsOnlyInPods spares the usual rollout, of an image, of a version in a variable or by a restart, two diagnoses that cannot differ.
func showsOnlyInPods(c change.Change) bool {
	isJudged := func(e edits.Edit) bool {
		isRoutine := func(part string) bool { return strings.Contains(e.Field(), part) }
		return !strings.HasSuffix(e.Field(), ".image") && !slices.ContainsFunc(routineFields, isRoutine) && !isUnjudgedValue(e)
	}

	return c.Of.GVR.Group == "apps" && c.Before != nil && c.After != nil && !slices.ContainsFunc(editsOf(c), isJudged)
}

// literalValue matches the field with the value of an environment variable.
var literalValue = regexp.MustCompile(`^spec\.template\.spec\.(?:containers|initContainers)\[[^]]+\]\.env\[([^]]+)\]\.value$`)

// isUnjudgedValue reports whether an edit only replaces one value of a variable that no rule looks at by another.
func isUnjudgedValue(e edits.Edit) bool {
	field := literalValue.FindStringSubmatch(e.Field())
	was, wasText := e.Was.(string)
	is, isText := e.Is.(string)
	if field == nil || !wasText || !isText {
		return false
	}

	return !diagnosis.JudgesVariable(field[1], was) && !diagnosis.JudgesVariable(field[1], is)
}

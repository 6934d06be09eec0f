package loss

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
)

// Change is one write of an object, whichever action makes it.
type Change struct {
	Target actions.Target
	Before *unstructured.Unstructured // nil if the object is created
	After  *unstructured.Unstructured
	// Recorded is a version that remains available, as in a Helm revision, or nil.
	Recorded *unstructured.Unstructured
	// Kept means that whoever manages the object leaves this change alone.
	Kept bool
	// Scales means that the write goes to the scale subresource.
	Scales bool
}

// Result is what follows from a change. Its lines are untrusted text.
type Result struct {
	Lost     []string // data that is destroyed, which requires typing the name
	Warnings []string // other consequences, such as who will revert the change
}

func lost(lines ...string) Result    { return Result{Lost: lines} }
func warning(lines ...string) Result { return Result{Warnings: lines} }

// rule finds one consequence of a change. An error means that a loss cannot be ruled out.
type rule struct {
	resource   string // named in full; empty for all
	onCreation bool   // the rule also judges a change without Before
	check      func(*Survey, context.Context, Change) (Result, error)
}

const (
	statefulSets = "statefulsets.apps"
	crds         = "customresourcedefinitions.apiextensions.k8s.io"
)

// maxNamed is how many names a line lists.
const maxNamed = 8

// rules are in the order of the confirmation. docs/actions.md lists them for users.
var rules = []rule{
	{check: (*Survey).checkOwners, onCreation: true},
	{check: (*Survey).checkFinalizers},
	{check: (*Survey).checkScaleDown, resource: statefulSets},
	{check: (*Survey).checkAdoption, resource: statefulSets, onCreation: true},
	{check: (*Survey).checkRetention, resource: statefulSets},
	{check: (*Survey).checkAutoscaler, onCreation: true},
	{check: (*Survey).checkReclaiming, resource: "persistentvolumes", onCreation: true},
	{check: (*Survey).checkSnapshotPolicy, resource: "volumesnapshotcontents.snapshot.storage.k8s.io"},
	{check: (*Survey).checkDefinition, resource: crds},
	{check: (*Survey).checkSecretValues, resource: "secrets"},
	{check: (*Survey).checkTokenAccount, resource: "secrets"},
	{check: (*Survey).checkTaints, resource: "nodes"},
	{check: (*Survey).checkTTL, resource: "jobs.batch"},
	{check: (*Survey).checkActivePods, resource: "jobs.batch"},
	{check: (*Survey).checkNodeSelection, resource: "daemonsets.apps"},
	{check: (*Survey).checkPodLabels, resource: "pods"},
	{check: (*Survey).checkLoadBalancer, resource: "services"},
	{check: (*Survey).checkHistoryLimits},
	{check: (*Survey).checkReplicas},
	{check: (*Survey).checkManagers, onCreation: true},
}

// Check is the one safety check of every write. With an error, the result has what could be found out.
func (s *Survey) Check(ctx context.Context, change Change) (Result, error) {
	change.Target.UID = ""
	if change.Before != nil {
		change.Target.UID = string(change.Before.GetUID())
	}

	var result Result
	var errs []error

	for _, r := range rules {
		ofKind := r.resource == "" || r.resource == groupResource(change.Target)
		applies := change.Before != nil || r.onCreation
		if !ofKind || !applies {
			continue
		}

		found, err := r.check(s, ctx, change)
		result.Lost = append(result.Lost, found.Lost...)
		result.Warnings = append(result.Warnings, found.Warnings...)
		errs = append(errs, err)
	}

	return result, errors.Join(errs...)
}

// Writes calls check, possibly concurrently, with each change that an action would make for a target. place is the
// change's position in the confirmation.
type Writes func(ctx context.Context, c *cluster.Cluster, t actions.Target, input string, check func(place int, change Change)) error

// OfWrites returns [actions.Action.Loses] for an action that creates or updates objects.
func OfWrites(writes Writes) actions.LossCheck {
	return func(ctx context.Context, c *cluster.Cluster, input string, targets ...actions.Target) actions.Losses {
		s := NewSurvey(c)
		losses := make([]actions.Loss, len(targets))
		actions.AtOnce(targets, func(i int, t actions.Target) { losses[i] = s.checkWrites(ctx, writes, t, input) })

		return actions.Losses{Each: losses, Claims: s.deleted}
	}
}

type checkedWrite struct {
	Result
	place  int
	target actions.Target
	err    error
}

func (s *Survey) checkWrites(ctx context.Context, writes Writes, t actions.Target, input string) actions.Loss {
	if t.Several() {
		_ = writes(ctx, s.Cluster, t, input, s.Expect) // the next call returns the error
	}

	var all []checkedWrite

	err := writes(ctx, s.Cluster, t, input, func(place int, change Change) {
		result, err := s.Check(ctx, change)

		s.mu.Lock()
		defer s.mu.Unlock()
		all = append(all, checkedWrite{result, place, change.Target, err})
	})
	slices.SortFunc(all, func(a, b checkedWrite) int { return a.place - b.place })

	var loss actions.Loss
	if !harmless(err) {
		loss.Unread = err
	}

	var warnings actions.Warnings
	for _, write := range all {
		loss.Checked = append(loss.Checked, write.target)
		if len(write.Lost) > 0 || write.err != nil {
			loss.AtRisk = append(loss.AtRisk, write.target)
		}
		if loss.Unread == nil {
			loss.Unread = write.err
		}

		if t.Several() {
			loss.Lines = append(loss.Lines, actions.Headed(write.target, write.Lost)...)
			warnings.Add(write.target, write.Warnings)
		} else {
			loss.Lines = append(loss.Lines, write.Lost...)
			loss.Warnings = append(loss.Warnings, write.Warnings...)
		}
	}
	loss.Warnings = append(loss.Warnings, warnings.Lines()...)

	return loss
}

// stringAt returns "" for a field that is missing or no string, and for a nil object.
func stringAt(o *unstructured.Unstructured, path ...string) string {
	if o == nil {
		return ""
	}

	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

// numberAt returns a field or its default. Numbers in Helm's manifests are decoded as floats.
func numberAt(o *unstructured.Unstructured, fallback int, path ...string) int {
	value, found, err := unstructured.NestedNumberAsFloat64(o.Object, path...)
	if !found || err != nil {
		return fallback
	}

	return int(value)
}

// becomes reports whether the change gives a field a value that it did not have.
func (c Change) becomes(value string, path ...string) bool {
	return stringAt(c.After, path...) == value && stringAt(c.Before, path...) != value
}

// Package rules is what all rules share: their record, what they read, and what they find. The rules themselves are in the
// packages below it, by subject.
package rules

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Rule is one way in which objects can have a fault. The engine derives from these records what to read and what to run.
// Resources are named in full: "deployments.apps".
type Rule struct {
	// Judges are the resources on which it gives verdicts. Without any, these are all that are judged by their status.
	Judges []string
	// ScannedWith is the resource during whose scan it runs, if that is not the one that it judges.
	ScannedWith string
	// OnRow judges one watched row, and returns nil for the rows of other kinds. It may be nil.
	OnRow func(*Index, feed.Row, *Clock) *Fault
	// ReadFor lists what decides about one object, in place of its Watches. It may be nil.
	ReadFor func(context.Context, *One)
	// Start begins a pass over the objects of a kind. It may be nil.
	Start func(s *Facts, of kinds.Resource) Pass

	Inputs
}

// ForRows makes a [Rule.OnRow] of a function for one type of row.
func ForRows[R feed.Row](judge func(*Index, R, *Clock) *Fault) func(*Index, feed.Row, *Clock) *Fault {
	return func(index *Index, row feed.Row, clock *Clock) *Fault {
		if typed, ok := row.(R); ok {
			return judge(index, typed, clock)
		}
		return nil
	}
}

// Inputs are what a view of one resource has to read for a rule.
type Inputs struct {
	Watches  []schema.GroupVersionResource // for the [Index]
	Scans    []string                      // whose findings explain its own
	Siblings bool                          // one object cannot be judged without the others in its namespace

	// DecidedBy are the resources without which there is no verdict; others only explain it. If it is nil, these are all but events.
	DecidedBy []string
	// Ignores are read by the same pass, but for the verdicts on another resource.
	Ignores []string
}

func (plan *Inputs) Include(other Inputs) {
	plan.Watches = append(plan.Watches, other.Watches...)
	plan.Scans = append(plan.Scans, other.Scans...)
	plan.DecidedBy = append(plan.DecidedBy, other.DecidedBy...)
	plan.Ignores = append(plan.Ignores, other.Ignores...)
	plan.Siblings = plan.Siblings || other.Siblings
}

// OnlyExplains reports whether a resource gives the cause of a fault, but does not decide whether there is one.
func (plan *Inputs) OnlyExplains(resource string) bool {
	if plan.DecidedBy == nil {
		return resource == "events"
	}

	return !slices.Contains(plan.DecidedBy, resource)
}

// Pass applies a rule to the objects of one kind. Each function may be nil. There may be very many objects, so a pass
// keeps only what it needs.
type Pass struct {
	Take func(*unstructured.Unstructured)
	// TakeAny saves the conversion of the kinds with a pod template, which are read typed.
	TakeAny func(watchers.Object)
	// Finish adds the findings. It sees those of the rules before it.
	Finish func(context.Context, *Scanned)
}

func (p Pass) Offer(o watchers.Object) {
	if p.TakeAny != nil {
		p.TakeAny(o)
	}
	if p.Take == nil {
		return
	}

	if fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o); err == nil { // free unless it is typed
		p.Take(&unstructured.Unstructured{Object: fields})
	}
}

func FullName(of kinds.Resource) string { return of.GVR.GroupResource().String() }

func (r *Rule) Names(of kinds.Resource) bool { return slices.Contains(r.Judges, FullName(of)) }

func (r *Rule) AppliesTo(of kinds.Resource) bool {
	if r.Judges == nil {
		return !slices.Contains(NeverScanned, FullName(of)) && of.GVR != kinds.Services()
	}

	return r.Names(of)
}

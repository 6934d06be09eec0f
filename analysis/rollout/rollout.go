// Package rollout follows a workload or a Job until its rollout ends. It judges nothing itself: the diagnosis says what is in
// the way, and this package decides how long to wait for that.
package rollout

import (
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/watchers/kinds"
)

// DefaultSettle is long enough for the default liveness probe to fail.
const DefaultSettle = 30 * time.Second

// Target is a workload or a Job.
type Target struct {
	Of              kinds.Resource
	Namespace, Name string

	// Images have to be in the pod template before its rollout counts.
	Images []string
	// IsAlone means that only the workload has just been changed, so that no earlier write belongs to this rollout.
	IsAlone bool
	// IsScaled means that this change went to the scale subresource, whose writes leave no time in the object.
	IsScaled bool
	// Masker has learned the manifests that the target is from. It may be nil.
	Masker *mask.Exporter
	// Observe gets the state after each look, in the tracker's goroutine. It may be nil.
	Observe func(State)

	manifest *unstructured.Unstructured // may be nil
	release  *Release                   // likewise
}

// ObjectName returns the target's name.
func (t Target) ObjectName() kinds.ObjectName {
	return kinds.ObjectName{Group: t.Of.GVR.Group, Kind: t.Of.Kind, Namespace: t.Namespace, Name: t.Name}
}

func (t Target) String() string { return diagnosis.Describe(t.ObjectName()) }

// isBeingApplied reports whether the object may still be created or changed as a part of the same release.
func (t Target) isBeingApplied() bool { return t.release != nil && t.release.isPending.Load() }

// Outcome is how a rollout has ended. The values appear in JSON.
type Outcome string

// The outcomes.
const (
	Complete   Outcome = "complete"
	Failed     Outcome = "failed"
	Paused     Outcome = "paused"
	Superseded Outcome = "superseded"
	Deleted    Outcome = "deleted"
	TimedOut   Outcome = "timed out"
	Unknown    Outcome = "unknown" // the object does not exist, or could not be read
)

// StepType says what a step reports. The values appear in JSON.
type StepType string

// The types of steps.
const (
	Progress StepType = "progress"
	Waiting  StepType = "waiting" // for something that has not failed
	Cause    StepType = "cause"
	Warning  StepType = "warning"
	End      StepType = "end"
	Result   StepType = "result" // of a whole batch, by whoever has judged its summary
)

// Step is one piece of news about a rollout. Its texts are masked, and untrusted.
type Step struct {
	Time      time.Time `json:"time"`
	Type      StepType  `json:"type"`
	Kind      string    `json:"kind"`
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Revision  int64     `json:"revision,omitempty"`
	Message   string    `json:"message"`
	// Summary is the fact of a cause in a few words.
	Summary string   `json:"summary,omitempty"`
	Log     []string `json:"log,omitempty"` // of the first cause that was not traced to a setting

	// Only a warning about the change has these, and none about fathom's own reads.
	Bearing  Bearing `json:"bearing,omitempty"`
	Severity string  `json:"severity,omitempty"`

	// Only the last step has an outcome, and only a bad ending the rest.
	Outcome Outcome  `json:"outcome,omitempty"`
	Chain   []Link   `json:"chain,omitempty"`
	Diff    []string `json:"diff,omitempty"` // of the pod template, against the previous revision
	// Warnings repeats those of its earlier steps that concern the rollout.
	Warnings []Concern `json:"warnings,omitempty"`
	// Unread says what is forbidden, and so may hide a fault of a complete rollout.
	Unread string `json:"unread,omitempty"`

	gaps          []coverage.Gap // as in Unread
	concern       *Concern       // of a warning with a bearing
	isProvisional bool           // the concern counts only if the last step repeats it
}

// IsHarmful reports whether a rollout is complete, but has broken something.
func (s Step) IsHarmful() bool {
	return s.Outcome == Complete && slices.ContainsFunc(s.Warnings, Concern.isHarm)
}

// Ending returns the outcome in words.
func (s Step) Ending() string {
	if s.IsHarmful() {
		return "caused a fault"
	}

	return string(s.Outcome)
}

// Text returns the step in one line, without its target.
func (s Step) Text() string {
	switch {
	case s.Type != End:
		return string(s.Type) + ": " + s.Message
	case s.Outcome == Complete:
		return s.Ending() + ": " + JoinClauses(s.Message, s.Unread, JoinWarnings(s.Warnings))
	case s.Summary == "", s.Summary == s.Message:
		return string(s.Outcome) + ": " + s.Message
	default:
		return string(s.Outcome) + ": " + s.Summary + " (" + s.Message + ")"
	}
}

// JoinClauses leaves out the empty ones.
func JoinClauses(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "; ")
}

// Link is a fault on the way from the symptom to its cause.
type Link struct {
	Object string   `json:"object"`
	Cause  string   `json:"cause"`
	Why    string   `json:"why"`
	Pod    string   `json:"pod,omitempty"`
	Log    []string `json:"log,omitempty"`

	name kinds.ObjectName
}

func (t Target) step(of StepType, message string) Step {
	return Step{Time: time.Now().UTC().Truncate(time.Second), Type: of, Kind: t.Of.Kind, Namespace: t.Namespace, Name: t.Name, Message: message}
}

func (t Target) end(outcome Outcome, message string) Step {
	step := t.step(End, t.Masker.Text(message))
	step.Outcome = outcome

	return step
}

// Follow reports each step in the caller's goroutine, and returns the last one. A rollout is complete once it has been stable
// for settle. It times out when ctx ends. Follow only reads.
func Follow(ctx context.Context, service *diagnosis.Service, target Target, settle time.Duration, report func(Step)) Step {
	t := newTracker(service, target, settle, report)
	defer t.close()

	return t.describeEnd(t.run(mask.Learning(ctx, t.masker)))
}

package loss

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/impact"
)

// Helm is what a change of a release destroys beyond the objects themselves.
type Helm struct {
	Lines    []string // untrusted text
	Versions []actions.Versions
	survey   *Survey
	claims   []actions.Target

	reconcilers []string
	notes       impact.Notes
	mustName    bool
}

// Claims returns the volume claims that go, although they are not in the manifests.
func (l *Helm) Claims() []actions.Target { return l.claims }

// Check checks all that one command of Helm writes and deletes. Each change has the object's manifest in the current revision
// as Recorded, if there is one.
func (l *Helm) Check(ctx context.Context, c *cluster.Cluster, changes ...Change) {
	l.survey = NewSurvey(c)
	for i, change := range changes {
		l.survey.Expect(i, change)
	}

	all := make([]checkedChange, len(changes))
	actions.AtOnce(changes, func(i int, change Change) {
		change.Kept = true
		all[i] = l.survey.checkAt(ctx, i, change)
		all[i].add(l.survey.checkDrift(ctx, change))
	})

	for _, checked := range all {
		l.note(checked.target, checked.Result, checked.err)
		l.Versions = append(l.Versions, checked.versions...)
	}
}

// NoteUnread records that an object could not be read. Any object may hold a value that no revision has.
func (l *Helm) NoteUnread(t actions.Target, err error) { l.note(t, Result{}, err) }

// NoteReconciler records the GitOps controller that an object of the release names, in its manifest or in the cluster.
func (l *Helm) NoteReconciler(o *unstructured.Unstructured) {
	if by, ok := findReconciler(o); ok && !slices.Contains(l.reconcilers, by.name) {
		l.reconcilers = append(l.reconcilers, by.name)
	}
}

// MustName reports whether the name of the release has to be typed.
func (l *Helm) MustName() bool { return len(l.Lines) > 0 || l.mustName }

// Impact returns all that the checks have found. Call it after the last.
func (l *Helm) Impact(ctx context.Context) impact.Impact {
	found := impact.Impact{Notes: impact.Loss.Each(l.Lines...)}
	for _, name := range l.reconcilers {
		found.Notes = append(found.Notes, impact.Warning.Says("Managed by "+name+", which may revert this: suspend it first, or change its source instead."))
	}

	found.Notes = append(found.Notes, l.notes...)
	if l.survey != nil {
		found.Add(l.survey.Workloads(ctx))
	}
	return found
}

func (l *Helm) note(t actions.Target, result Result, err error) {
	if err != nil {
		result.Lost = append(result.Lost, actions.DescribeUnread(err))
	}

	l.Lines = append(l.Lines, actions.Headed(t, result.Lost)...)
	l.claims = append(l.claims, result.Claims...)
	l.notes = append(l.notes, result.Notes.About(t.Object())...)
	l.mustName = l.mustName || result.DeletesEmptyClaims
}

// HoldsData reports whether a change of such a manifest can destroy data, so that it matters if the object is unreadable.
func HoldsData(t actions.Target) bool {
	return slices.Contains([]string{statefulSets, crds, "persistentvolumes", "secrets"}, groupResource(t))
}

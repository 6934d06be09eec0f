package loss

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/impact"
	"fathom/internal/manifests"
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

func (l *Helm) surveyOf(c *cluster.Cluster) *Survey {
	if l.survey == nil {
		l.survey = NewSurvey(c)
	}
	return l.survey
}

// Delete checks the objects that Helm deletes together. Each change has the live object, and its manifest as Recorded.
func (l *Helm) Delete(ctx context.Context, c *cluster.Cluster, deletions ...Change) {
	survey := l.surveyOf(c)
	for i, change := range deletions {
		survey.Expect(i, change)
	}

	all := make([]checkedChange, len(deletions))
	actions.AtOnce(deletions, func(i int, change Change) {
		change.Kept = true
		all[i] = survey.checkAt(ctx, i, change)
	})

	for _, checked := range all {
		l.note(checked.target, checked.Result, checked.err)
		l.Versions = append(l.Versions, checked.versions...)
	}
}

// NoteUnread records that an object which holds no data could not be read before its deletion.
func (l *Helm) NoteUnread(t actions.Target, err error) {
	l.note(t, unchecked("its pods and dependents", err), nil)
}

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

// Apply checks what Helm writes to take an object from one manifest to another. live and from are nil if there is none.
// As in Helm's three-way merge, a field that neither manifest has stays as it is in the cluster.
func (l *Helm) Apply(ctx context.Context, c *cluster.Cluster, t actions.Target, live, from, to *unstructured.Unstructured) {
	change := Change{Target: t, Before: live, After: to, Recorded: from, Kept: true}

	var result Result
	var err error

	if live != nil {
		change.After, err = manifests.MergeThreeWay(kindOf(t).GroupVersionKind, live, cmp.Or(from, to), to)
	}
	if err == nil {
		result, err = l.surveyOf(c).Check(ctx, change)
		l.Versions = append(l.Versions, l.survey.versionsOf(change, result)...)
	}

	l.note(t, result, err)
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

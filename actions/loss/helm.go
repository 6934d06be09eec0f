package loss

import (
	"cmp"
	"context"
	"errors"
	"slices"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"

	"fathom/actions"
	"fathom/cluster"
)

// Helm is what a change of a release destroys beyond the objects themselves.
type Helm struct {
	Lines  []string // untrusted text
	survey *Survey

	reconcilers []string
	warnings    actions.Warnings
}

// Claims returns the volume claims that go, although they are not in the manifests.
func (l *Helm) Claims() []actions.Target {
	if l.survey == nil {
		return nil
	}
	return l.survey.deleted
}

func (l *Helm) surveyOf(c *cluster.Cluster) *Survey {
	if l.survey == nil {
		l.survey = NewSurvey(c)
	}
	return l.survey
}

// Delete adds what is lost with an object that Helm deletes. A Secret's values are not, if its manifest has them.
func (l *Helm) Delete(ctx context.Context, c *cluster.Cluster, t actions.Target, live, manifest *unstructured.Unstructured) {
	var lines []string
	switch t.UID = string(live.GetUID()); groupResource(t) {
	case "persistentvolumeclaims", "persistentvolumes":
		lines = StoredData(ctx, c, t, live)
	case "secrets":
		result, _ := l.surveyOf(c).checkSecretValues(ctx, Change{Before: live, Recorded: manifest}) // it reads nothing
		lines = result.Lost
	case "namespaces", "customresourcedefinitions.apiextensions.k8s.io":
		lines = Contents(ctx, c, t, live)
	}
	l.Lines = append(l.Lines, actions.Headed(t, append(lines, l.surveyOf(c).With(ctx, t, live, false)...))...)
}

// NoteReconciler records the GitOps controller that an object of the release names, in its manifest or in the cluster.
func (l *Helm) NoteReconciler(o *unstructured.Unstructured) {
	if by, ok := findReconciler(o); ok && !slices.Contains(l.reconcilers, by.name) {
		l.reconcilers = append(l.reconcilers, by.name)
	}
}

// Warnings returns the consequences that destroy no data, as untrusted text.
func (l *Helm) Warnings() []string {
	var lines []string
	for _, name := range l.reconcilers {
		lines = append(lines, "Managed by "+name+", which may revert this: suspend it first, or change its source instead.")
	}

	return append(lines, l.warnings.Lines()...)
}

// Apply checks what Helm writes to take an object from one manifest to another. live and from are nil if there is none.
// As in Helm's three-way merge, a field that neither manifest has stays as it is in the cluster.
func (l *Helm) Apply(ctx context.Context, c *cluster.Cluster, t actions.Target, live, from, to *unstructured.Unstructured) {
	change := Change{Target: t, Before: live, After: to, Recorded: from, Kept: true}

	var result Result
	var err error

	if live != nil {
		change.After, err = mergeThreeWay(live, cmp.Or(from, to), to)
	}
	if err == nil {
		result, err = l.surveyOf(c).Check(ctx, change)
	}
	if err != nil {
		result.Lost = append(result.Lost, actions.DescribeUnread(err))
	}

	l.Lines = append(l.Lines, actions.Headed(t, result.Lost)...)
	l.warnings.Add(t, result.Warnings)
}

// mergeThreeWay replaces lists whole, where Helm merges those of built-in kinds by key.
func mergeThreeWay(live, from, to *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	current, errLive := json.Marshal(live.Object)
	original, errFrom := json.Marshal(from.Object)
	modified, errTo := json.Marshal(to.Object)
	if err := errors.Join(errLive, errFrom, errTo); err != nil {
		return nil, err
	}

	patch, err := jsonmergepatch.CreateThreeWayJSONMergePatch(original, modified, current)
	if err != nil {
		return nil, err
	}

	merged, err := jsonpatch.MergePatch(current, patch)
	if err != nil {
		return nil, err
	}

	after := &unstructured.Unstructured{}
	return after, json.Unmarshal(merged, &after.Object)
}

// HoldsData reports whether a change of such a manifest can destroy data, so that it matters if the object is unreadable.
func HoldsData(t actions.Target) bool {
	return slices.Contains([]string{statefulSets, crds, "persistentvolumes", "secrets"}, groupResource(t))
}

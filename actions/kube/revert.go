package kube

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/internal/diff/edits"
	"fathom/internal/mask"
)

// RevertID is the ID of the action that [Revert] returns.
const RevertID = "timeline.revert"

// generatedMetadata and generatedAnnotations follow from a change, and are not part of it.
var (
	generatedMetadata = []string{
		"managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "selfLink",
		"deletionTimestamp", "deletionGracePeriodSeconds",
	}
	generatedAnnotations = []string{lastApplied, "deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"}
)

// Revert returns the action that takes back anybody's change of an object, given the versions before and after it.
// It sets only the fields that differ between the two, and none that was changed again since. It returns a *Refusal
// if a value is masked. The user's rules for undoing and for editing apply to it.
func Revert(t actions.Target, before, after *unstructured.Unstructured) (actions.Action, error) {
	before = withoutGenerated(before)
	after = withoutGenerated(after)

	undo := undoOf(t, "", before, after, edits.Between(before.Object, after.Object))
	undo.Action = EditObject().ID

	if len(undo.Lost) > 0 {
		return actions.Action{}, actions.Refuse("cannot revert: %s is masked", strings.Join(undo.Lost, ", "))
	}

	if len(undo.Edits) == 0 {
		return actions.Action{}, actions.Refuse("cannot revert: this change set no field of %s", t)
	}

	if len(undo.Edits) == 1 && undo.Edits[0].Field() == "spec.replicas" {
		undo.Action = scale().ID
	}

	return revert(*undo), nil
}

// RevertRecorded is [Revert] for versions whose secrets were replaced by masks when they were recorded.
func RevertRecorded(t actions.Target, before, after *unstructured.Unstructured) (actions.Action, error) {
	for _, edit := range edits.Between(withoutGenerated(before).Object, withoutGenerated(after).Object) {
		if mask.Marked(edit.Field()) || len(mask.RedactedFields(map[string]any{"was": edit.Was, "is": edit.Is})) > 0 {
			return actions.Action{}, actions.Refuse("cannot revert: %s is masked", edit.Field())
		}
	}

	return Revert(t, before, after)
}

func revert(undo actions.Undo) actions.Action {
	action := takeBack(undo, edits.Reverse(undo.Edits), nil, nil)
	action.ID = RevertID
	action.Title = "Revert"

	return action
}

// withoutGenerated returns a copy with only what clients write. Labels and annotations are always present, so that
// the first one to be added is an edit of its key and not of the whole map.
func withoutGenerated(o *unstructured.Unstructured) *unstructured.Unstructured {
	o = o.DeepCopy()
	delete(o.Object, "status")

	for _, field := range generatedMetadata {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	for _, annotation := range generatedAnnotations {
		unstructured.RemoveNestedField(o.Object, "metadata", "annotations", annotation)
	}

	ensureMap(o, "metadata", "labels")
	ensureMap(o, "metadata", "annotations")
	if _, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "template", "metadata"); found {
		ensureMap(o, "spec", "template", "metadata", "annotations")
	}
	if o.GetKind() == "ConfigMap" {
		ensureMap(o, "data")
	}

	return o
}

func ensureMap(o *unstructured.Unstructured, path ...string) {
	if value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...); value == nil {
		_ = unstructured.SetNestedField(o.Object, map[string]any{}, path...) // it fails only for a malformed object
	}
}

package loss

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
)

// withWholeObject turns the change of a Scale into that of its object, which has the policies and the managers.
// A user may be allowed to read only the Scale. That is an error only if data is at stake.
func (s *Survey) withWholeObject(ctx context.Context, change Change) (Change, error) {
	have, want := numberAt(change.Before, 0, "spec", "replicas"), numberAt(change.After, 0, "spec", "replicas")

	whole, err := s.readWorkload(ctx, change.Target)
	if err != nil {
		if want < have && HoldsData(change.Target) && !harmless(err) {
			return change, err
		}
		return change, nil
	}

	// A custom resource may keep its count and its selector in other fields, so the Scale's are set.
	selector := stringAt(change.Before, "status", "selector")
	change.Before, change.After = whole, whole.DeepCopy()

	return change, errors.Join(
		unstructured.SetNestedField(change.Before.Object, selector, "status", "selector"),
		unstructured.SetNestedField(change.Before.Object, int64(have), "spec", "replicas"),
		unstructured.SetNestedField(change.After.Object, int64(want), "spec", "replicas"),
	)
}

// readWorkload returns a copy of the target's object.
func (s *Survey) readWorkload(ctx context.Context, t actions.Target) (*unstructured.Unstructured, error) {
	if s.crowded.Has(t.Namespace) {
		all, _ := s.controllersIn(ctx, kindOf(t), t.Namespace) // the object's own read reports a failure
		if i := slices.IndexFunc(all, func(o *unstructured.Unstructured) bool { return string(o.GetUID()) == t.UID }); i >= 0 {
			return all[i].DeepCopy(), nil
		}
	}

	return actions.GetObject(ctx, s.Cluster, t, "")
}

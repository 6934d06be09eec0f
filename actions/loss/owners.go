package loss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"fathom/actions"
	"fathom/cluster"
)

// errNamespacedOwner is for a reference that the garbage collector never resolves, so that it keeps the object.
var errNamespacedOwner = errors.New("a cluster-scoped object cannot have a namespaced owner")

// ownerKey is all that the garbage collector compares: it looks an owner up by name, and then checks its UID.
type ownerKey struct {
	apiVersion, kind, namespace, name string
	uid                               types.UID
}

func keyOfOwner(namespace string, ref metav1.OwnerReference) ownerKey {
	return ownerKey{ref.APIVersion, ref.Kind, namespace, ref.Name, ref.UID}
}

// checkOwners finds an object that is left only with owners that are gone, as in an old version or export
// (kubernetes pkg/controller/garbagecollector, attemptToDeleteItem).
func (s *Survey) checkOwners(ctx context.Context, c Change) (Result, error) {
	refs := c.After.GetOwnerReferences()
	sameOwner := func(a, b metav1.OwnerReference) bool { return keyOfOwner("", a) == keyOfOwner("", b) }
	unchanged := c.Before != nil && slices.EqualFunc(refs, c.Before.GetOwnerReferences(), sameOwner)
	if len(refs) == 0 || unchanged {
		return Result{}, nil
	}

	var gone []string
	var unread error

	for _, ref := range refs {
		switch why, err := s.whyOwnerIsGone(ctx, c.Target.Namespace, ref); {
		case err != nil:
			unread = err
		case why == "": // one owner is enough
			return Result{}, nil
		default:
			gone = append(gone, fmt.Sprintf("owner %s %s %s", ref.Kind, ref.Name, why))
		}
	}

	switch {
	case unread != nil && c.Before == nil:
		return warning("The garbage collector will delete the object if its owner no longer exists (" + cluster.Explain(unread) + ")."), nil
	case unread != nil:
		return Result{}, unread
	}

	cause := fmt.Sprintf("%s %s will be DELETED by the garbage collector: %s.", c.Target.Kind, c.Target.Name, strings.Join(gone, ", "))
	return s.describeInducedDeletion(ctx, c, cause), nil
}

// whyOwnerIsGone returns "" for an owner that keeps its dependents.
func (s *Survey) whyOwnerIsGone(ctx context.Context, namespace string, ref metav1.OwnerReference) (string, error) {
	owner, err := s.owner(ctx, namespace, ref)
	_, replaced := errors.AsType[*actions.ConflictError](err)

	switch {
	case errors.Is(err, errNamespacedOwner):
		return "", nil
	case !harmless(err):
		return "", err
	case replaced:
		return "has another UID", nil
	case err != nil:
		return "no longer exists", nil
	case owner.GetDeletionTimestamp() != nil && !orphansDependents(owner):
		return "is terminating", nil
	default:
		return "", nil
	}
}

func orphansDependents(o *unstructured.Unstructured) bool {
	return slices.Contains(o.GetFinalizers(), metav1.FinalizerOrphanDependents)
}

// checkFinalizers finds a change that completes a pending deletion (apiserver, ShouldDeleteDuringUpdate).
func (s *Survey) checkFinalizers(ctx context.Context, c Change) (Result, error) {
	held := c.Before.GetDeletionTimestamp() != nil && len(c.Before.GetFinalizers()) > 0
	if !held || len(c.After.GetFinalizers()) > 0 {
		return Result{}, nil
	}

	when := "immediately"
	if waiting, _, _ := unstructured.NestedStringSlice(c.After.Object, "spec", "finalizers"); len(waiting) > 0 && groupResource(c.Target) == "namespaces" {
		when = "once it is empty"
	} else if ptr.Deref(c.Before.GetDeletionGracePeriodSeconds(), 0) > 0 {
		when = "once its containers have stopped"
	}

	cause := fmt.Sprintf("%s %s is terminating: without its last finalizer, it will be deleted %s.", c.Target.Kind, c.Target.Name, when)
	return s.describeInducedDeletion(ctx, c, cause), nil
}

// describeInducedDeletion says what goes with an object that is deleted because of a change.
func (s *Survey) describeInducedDeletion(ctx context.Context, c Change, cause string) Result {
	result := lost(cause)
	result.add(s.describeCascade(ctx, Change{Target: c.Target, Before: c.After, Orphans: orphansDependents(c.After)}, true))

	return result
}

// Package loss finds out what data is destroyed when an object is deleted or changed, whichever action does it: the claims
// that controllers delete after it, the pods that a taint ends, the values of a Secret. It only reads.
// Every creation and update passes [Survey.Check].
package loss

import (
	"context"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"fathom/actions"
	"fathom/cluster"
)

// Of returns [actions.Action.Loses] for a function that says what is lost with one target.
func Of(lose func(ctx context.Context, s *Survey, t actions.Target, input string) ([]string, error)) actions.LossCheck {
	return func(ctx context.Context, c *cluster.Cluster, input string, targets ...actions.Target) actions.Losses {
		s := NewSurvey(c)
		losses := make([]actions.Loss, len(targets))
		actions.AtOnce(targets, func(i int, t actions.Target) {
			lines, err := lose(ctx, s, t, input)
			if losses[i].Lines = lines; !harmless(err) {
				losses[i].Unread = err
			}
		})
		return actions.Losses{Each: losses, Claims: s.deleted}
	}
}

// harmless reports whether there was no error, or one with which the action will send nothing.
func harmless(err error) bool {
	_, conflict := errors.AsType[*actions.ConflictError](err)
	_, refused := errors.AsType[*actions.Refusal](err)
	return err == nil || conflict || refused || apierrors.IsNotFound(err)
}

// With says what data the garbage collector and the controllers delete after an object.
func (s *Survey) With(ctx context.Context, t actions.Target, o *unstructured.Unstructured, orphans bool) (lines []string) {
	custom := !scheme.Scheme.IsGroupRegistered(t.Group) && !slices.Contains([]string{"apiextensions.k8s.io", "apiregistration.k8s.io"}, t.Group)
	switch {
	case t.Resource == "namespaces" && t.Group == "":
		claims, _ := s.claimsIn(ctx, t.Name) // its contents say if they could not be read
		lines = s.fates(ctx, claims)
	case orphans || t.Namespace == "" && !custom:
	case isStatefulSet(t):
		lines = s.lostWithSet(ctx, t, o)
	default:
		claims, err := s.ownedClaims(ctx, t)
		if lines = s.fates(ctx, claims); err != nil && custom {
			lines = append(lines, "Could not check for owned PVCs, which would also be deleted.")
		}
	}
	if custom && len(o.GetFinalizers()) > 0 {
		lines = append(lines, "The object's controller may delete the resources it created, including external ones. This cannot be undone.")
	}
	return lines
}

func groupResource(t actions.Target) string {
	return schema.GroupResource{Group: t.Group, Resource: t.Resource}.String()
}

// WithOwner names the claims that go with a pod or a job. Few own one, and not everybody who deletes them may list claims.
func (s *Survey) WithOwner(ctx context.Context, t actions.Target) []string {
	claims, _ := s.ownedClaims(ctx, t)
	return s.fates(ctx, claims)
}

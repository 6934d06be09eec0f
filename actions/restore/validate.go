package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/actions"
)

// validate sends each change as a dry run, and skips those that are rejected.
func (p *plan) validate(ctx context.Context) error {
	var creating []actions.Target
	var trying []*item

	for _, it := range p.items {
		if it.fate == created {
			creating = append(creating, it.target)
			it.untried = p.needsNewScope(it)
		}

		// The API server reports unknown fields before it looks for the namespace.
		worthTrying := !it.untried || it.isCustom()
		if written := it.fate == overwritten || it.fate == created; written && worthTrying {
			trying = append(trying, it)
		}
	}

	return forEachAtOnce(ctx, trying, func(ctx context.Context, it *item) error {
		err := p.tryWrite(ctx, it)
		answer, answered := errors.AsType[*apierrors.StatusError](err)

		switch {
		case err == nil || it.untried:
		case !answered:
			return fmt.Errorf("dry run of %s: %w", it.target, err)
		case it.fate == created && blamesAnyOf(err, it.target, creating):
			it.untried = true
		default:
			it.skip("rejected by the dry run")
			it.rejected = true
			it.warn("cannot be restored: " + strings.TrimSuffix(answer.Error(), "."))
		}

		return nil
	})
}

func (p *plan) needsNewScope(it *item) bool {
	return slices.ContainsFunc(it.needs, func(key objectKey) bool {
		need := p.byKey[key]
		return need != nil && need.fate == created && (need.resource() == namespaces || need.resource() == crds)
	})
}

func (p *plan) tryWrite(ctx context.Context, it *item) error {
	result, err := writeObject(ctx, p.live.cluster, actions.DryRun(it.target, ""), it.body)

	for left := conflictAttempts; apierrors.IsConflict(err) && it.fate == overwritten && left > 0; left-- {
		now, readErr := actions.GetObject(ctx, p.live.cluster, it.liveTarget(), "")
		if readErr != nil {
			return readErr
		}

		it.body.SetResourceVersion(now.GetResourceVersion()) // the step checks that only the status has changed
		result, err = writeObject(ctx, p.live.cluster, actions.DryRun(it.target, ""), it.body)
	}
	for _, omission := range result.describeOmissions() {
		it.warn(omission)
	}
	if err != nil {
		return err
	}

	if it.fate == overwritten {
		it.planOverwrite(result.stored)
	}

	return nil
}

// blamesAnyOf reports whether admission has rejected an object because of another one that is still to be created.
func blamesAnyOf(err error, rejected actions.Target, others []actions.Target) bool {
	message := strings.ToLower(err.Error())
	if !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err) && !strings.Contains(message, "denied") {
		return false
	}

	words := strings.FieldsFunc(message, func(r rune) bool { return strings.ContainsRune(" \"'/,:", r) })
	missing := strings.Contains(message, "found") || strings.Contains(message, "exist")

	return missing && slices.ContainsFunc(others, func(other actions.Target) bool {
		inScope := other.Namespace == "" || other.Namespace == rejected.Namespace
		named := slices.Contains(words, other.Name) && strings.Contains(message, strings.ToLower(other.Kind))
		return inScope && named && other.Kind != rejected.Kind
	})
}

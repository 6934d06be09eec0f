package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/refs"
	"fathom/internal/coverage"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
	"fathom/watchers/stored"
)

// recordedSlack is how far a time in managedFields may be from the history's estimate for the same write.
const recordedSlack = 10 * time.Second

// recordedKinds are what a pod's configuration comes from, by resource.
var recordedKinds = map[string]string{"configmaps": "ConfigMap", "secrets": "Secret"}

// WithRecorded adds the changes of a pod's ConfigMaps and Secrets from etcd's history to those that [Configured] has
// found. The history also has earlier writes, deletions and the keys that changed. It may be nil.
func WithRecorded(ctx context.Context, past *stored.History, namespace string, spec *corev1.PodSpec, inferred []Suspect) []Suspect {
	if past == nil || past.Origin == nil {
		return inferred
	}

	used := refs.OfPod(spec)
	query := stored.ChangeQuery{Select: func(id codec.ObjectID) bool {
		if id.Group != "" || id.Namespace != namespace || refs.IsPublished(id.Name) {
			return false
		}

		return slices.ContainsFunc(used, func(reference refs.Reference) bool {
			return reference.Name == id.Name && reference.Kind == recordedKinds[id.Resource]
		})
	}}

	var recorded []Suspect
	_ = past.Changes(coverage.Untracked(ctx), query, func(change stored.Change) error { // what was read before an error counts
		if suspect, ok := suspectOf(ctx, change); ok {
			recorded = append(recorded, suspect)
		}
		return nil
	})

	return mergeSuspects(recorded, inferred)
}

func suspectOf(ctx context.Context, change stored.Change) (Suspect, bool) {
	object := recordedKinds[change.Of.Resource] + " " + change.Name
	suspect := Suspect{at: change.At, what: object + " was changed"}

	switch {
	case change.Created: // [Configured] knows whether that was after the workload's creation
		return suspect, false
	case change.Deleted:
		suspect.what = object + " was deleted"
		return suspect, true
	case change.Before == nil || change.After == nil:
		return suspect, true
	}

	before, beforeErr := watchers.Unstructured(change.Before)
	after, afterErr := watchers.Unstructured(change.After)
	if beforeErr != nil || afterErr != nil {
		return suspect, true
	}

	if writer, ok := changes.Writer(before.Object, after.Object); ok && writer.At.Sub(change.At).Abs() <= recordedSlack {
		suspect.at = writer.At
	}

	delete(before.Object, "metadata") // pods see only the data
	delete(after.Object, "metadata")
	what := changes.Between(before.Object, after.Object, ctx.Err).What
	suspect.what += fmt.Sprintf(" (%s)", figure.Some(what, 2))

	return suspect, len(what) > 0
}

// mergeSuspects leaves out the inferred changes that the history describes too.
func mergeSuspects(recorded, inferred []Suspect) []Suspect {
	all := slices.Clone(recorded)

	for _, suspect := range inferred {
		isRecorded := slices.ContainsFunc(recorded, func(other Suspect) bool {
			return strings.HasPrefix(other.what, suspect.what) && other.at.Sub(suspect.at).Abs() <= recordedSlack
		})
		if !isRecorded {
			all = append(all, suspect)
		}
	}

	return all
}

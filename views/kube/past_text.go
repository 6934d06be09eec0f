package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/history"
	"fathom/internal/figure"
	"fathom/views/document"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/etcd/codec"
)

const (
	mostDiffLines = 5000
	mostStepLines = 200
	// longSummary is the length from which a row may have cut its summary.
	longSummary = 28
)

// DescribeEntry returns the text beside a row: its diff, and whatever else is known.
func DescribeEntry(ctx context.Context, entry *history.Change) []string {
	var lines []string

	inDetails := slices.ContainsFunc(entry.Details, func(detail string) bool { return strings.HasSuffix(detail, entry.Summary) })
	if len(entry.Summary) > longSummary && !inDetails {
		lines = append(lines, "# "+entry.Summary)
	}

	lines = append(lines, entryDiffLines(ctx, entry)...)
	for _, detail := range entry.Details {
		lines = append(lines, "# "+detail)
	}

	return append(lines, stepLines(entry.Steps)...)
}

func entryDiffLines(ctx context.Context, entry *history.Change) []string {
	before := encodeForDiff(entry.Before)
	after := encodeForDiff(entry.After)
	options := codec.Options{Err: ctx.Err}

	switch {
	case before != nil && after != nil, entry.Type == history.Creation && after != nil, before != nil:
		return document.DiffLines(codec.Diff("", before, after, options), mostDiffLines)
	case after != nil:
		lines := document.DiffLines(codec.Diff("", nil, after, options), mostDiffLines)
		return append([]string{"# The previous version is not in the history. This is the version after the change:"}, lines...)
	case history.IsSecret(entry.Object.GVR):
		return []string{"# The history does not have the values of Secrets."}
	case len(entry.Details) == 0 && len(entry.Steps) == 0 && entry.Type != history.Gap:
		return []string{"# No diff is available for this row."}
	default:
		return nil
	}
}

// encodeForDiff leaves out what changes with every write, and kubectl's copy of the manifest.
func encodeForDiff(version []byte) []byte {
	if version == nil {
		return nil
	}

	object, err := watchers.Unstructured(version)
	if err != nil {
		return nil
	}

	return encodeObjectForDiff(object)
}

// encodeObjectForDiff modifies the object.
func encodeObjectForDiff(object *unstructured.Unstructured) []byte {
	delete(object.Object, "status")
	for _, field := range []string{"resourceVersion", "generation", "managedFields"} {
		unstructured.RemoveNestedField(object.Object, "metadata", field)
	}
	unstructured.RemoveNestedField(object.Object, "metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration")
	if len(object.GetAnnotations()) == 0 {
		object.SetAnnotations(nil)
	}

	data, err := json.Marshal(object.Object)
	if err != nil {
		return nil
	}

	return data
}

func stepLines(steps []*history.Change) []string {
	if len(steps) == 0 {
		return nil
	}

	lines := []string{"# " + figure.Plural(len(steps), "step") + " (Enter expands or collapses the row):"}
	for _, step := range slices.Backward(steps[max(0, len(steps)-mostStepLines):]) {
		at := MarkEstimate(step, step.At.Local().Format(time.TimeOnly))
		lines = append(lines, fmt.Sprintf("%9s  %s  %s", at, NameInTimeline(step.Object), step.Summary))
	}

	return lines
}

// MarkEstimate marks the text of an entry's time if that is not exact.
func MarkEstimate(entry *history.Change, text string) string {
	if entry.Estimated {
		return list.EstimateMark + text
	}

	return text
}

// NameInTimeline returns KIND/NAME.
func NameInTimeline(object history.Object) string {
	switch {
	case object.Kind == "":
		return "-"
	case object.Name == "":
		return object.Kind
	default:
		return object.Kind + "/" + object.Name
	}
}

package kube

import (
	"encoding/json"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"fathom/actions"
	"fathom/internal/diff/edits"
	"fathom/internal/mask"
)

// overtaken returns the error for fields that somebody else has changed since the question was asked. now is the object
// with these changes, and all are the edits that were to be made.
func overtaken(t actions.Target, now map[string]any, all, conflicts []edits.Edit) error {
	fields := strings.Join(sides(now, all, conflicts), "; ")
	return &actions.ConflictError{Reason: fmt.Sprintf("%s was modified by another client, so nothing was sent: %s.", t, fields)}
}

// Overtaken says which fields of an object somebody else has changed that the edits change too, with the old value, the
// present one, and the one of the edit. Secrets are masked.
func Overtaken(now map[string]any, all []edits.Edit) []string {
	return sides(now, all, edits.Apply(runtime.DeepCopyJSON(now), all))
}

func sides(now map[string]any, all, conflicts []edits.Edit) []string {
	if len(conflicts) == 0 {
		return nil
	}
	was, wanted := runtime.DeepCopyJSON(now), runtime.DeepCopyJSON(now)
	edits.Force(was, edits.Reverse(all))
	edits.Force(wanted, all)
	known := mask.Knowing(was, now, wanted)
	was, now, wanted = masked(was, known), masked(now, known), masked(wanted, known)
	var out []string
	for _, e := range conflicts {
		out = append(out, fmt.Sprintf("%s was %s, is now %s, and would become %s",
			e.Field(), brief(edits.At(was, e.Path)), brief(edits.At(now, e.Path)), brief(edits.At(wanted, e.Path))))
	}
	return out
}

// maxBrief is how much of a value is shown in a sentence, in bytes.
const maxBrief = 80

// brief returns a value for a sentence.
func brief(v any) string {
	s, isText := v.(string)
	switch {
	case v == nil:
		return "not set"
	case !isText:
		b, err := json.Marshal(v)
		if err != nil {
			return "unknown"
		}
		s = string(b)
	case s == "":
		return "empty"
	}
	if len(s) > maxBrief {
		s = strings.ToValidUTF8(s[:maxBrief], "") + "…"
	}
	return s
}

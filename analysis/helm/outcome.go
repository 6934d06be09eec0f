package helm

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"fathom/internal/mask"
)

// Hook is an object that Helm runs around a release.
type Hook struct {
	Kind     string   `json:"kind"`
	Name     string   `json:"name"`
	Manifest string   `json:"manifest"`
	Events   []string `json:"events"`
	LastRun  struct {
		Phase string `json:"phase"`
	} `json:"last_run"`
}

// FailedHooks leaves out tests, which do not decide a revision's status.
func (r *Release) FailedHooks() (all []Hook) {
	for _, hook := range r.Hooks {
		if hook.LastRun.Phase == "Failed" && !slices.Contains(hook.Events, "test") {
			all = append(all, hook)
		}
	}

	return all
}

// RollsBackTo returns the revision that a rollback has restored, or 0 if this one is no rollback.
func (r *Release) RollsBackTo() int {
	number, isRollback := strings.CutPrefix(r.Info.Description, "Rollback to ")
	if !isRollback {
		return 0
	}

	revision, _ := strconv.Atoi(number)
	return revision
}

// WhyFailed returns what Helm has said of a failed revision, without its secrets. It is "" for any other, also after a rollback has
// superseded it.
func (r *Release) WhyFailed(ctx context.Context) string {
	if !strings.Contains(r.Info.Description, " failed: ") {
		return ""
	}

	masked := &Release{record: r.record}
	if masked.Parse(ctx) != nil {
		return "the reason cannot be masked; see helm history"
	}

	Mask(mask.Options{Err: ctx.Err}, masked)
	return masked.Info.Description
}

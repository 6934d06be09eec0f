package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fathom/analysis/rollout"
	"fathom/internal/finding"
)

// answerOfRollouts leaves out the faults that are older than the change.
func answerOfRollouts(summary rollout.Summary) (a answer) {
	for _, end := range summary.Ends {
		switch end.Outcome {
		case rollout.Complete:
		case rollout.Unknown:
			a.isIncomplete = true
		case rollout.TimedOut:
			a.isTimedOut = true
		default:
			a.hasFailed = true
		}
	}

	for _, warning := range summary.Warnings {
		switch warning.Bearing {
		case rollout.Caused:
			a.found = append(a.found, warning.Severity)
		case rollout.Uncertain:
			a.unknown = append(a.unknown, warning.Severity)
		}
	}

	if summary.Unread != "" {
		a.unknown = append(a.unknown, finding.Warning)
	}
	return a
}

// resultOfRollouts returns the last step, which begins with what has decided the conclusion. It has the fields of the end that has,
// or of the only one.
func (g gate) resultOfRollouts(summary rollout.Summary, concluded conclusion) (result rollout.Step) {
	var decisive, rest []string
	if len(summary.Ends) == 1 {
		result = summary.Ends[0]
	}

	complete := 0
	for _, end := range summary.Ends {
		clause := fmt.Sprintf("%s: %s %s (%s)", end.Outcome, end.Kind, end.Name, cmp.Or(end.Summary, end.Message))

		switch alone := (rollout.Summary{Ends: []rollout.Step{end}}); {
		case end.Outcome == rollout.Complete:
			complete++
		case len(decisive) == 0 && g.judge(answerOfRollouts(alone)) == concluded:
			result = end
			decisive = append(decisive, clause)
		default:
			rest = append(rest, clause)
		}
	}
	isDecidedByEnd := len(decisive) > 0

	var excused []rollout.Concern
	for _, warning := range summary.Warnings {
		if alone := (rollout.Summary{Warnings: []rollout.Concern{warning}}); g.judge(answerOfRollouts(alone)) == bad {
			decisive = append(decisive, fmt.Sprintf("failed: %s %s (%s)", warning.Object.Kind, warning.Object.Name, strings.TrimSuffix(warning.Why, ".")))
		} else {
			excused = append(excused, warning)
		}
	}

	switch {
	case concluded == passed:
		result.Outcome = rollout.Complete
		decisive = []string{fmt.Sprintf("passed: %d of %d complete", complete, summary.Followed)}
	case len(decisive) == 0:
		result.Outcome = rollout.Failed
		decisive = []string{"failed: not everything could be read (--fail-on-unknown)"}
	case !isDecidedByEnd:
		result.Outcome = rollout.Failed
	}

	result.Type, result.Time = rollout.Result, time.Now().UTC().Truncate(time.Second)
	result.Warnings, result.Unread = summary.Warnings, summary.Unread
	result.Message = rollout.JoinClauses(slices.Concat(decisive, rest, []string{summary.Unread, rollout.JoinWarnings(excused)})...)

	return result
}

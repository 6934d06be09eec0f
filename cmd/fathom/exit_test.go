package main

import (
	"testing"

	"fathom/internal/finding"
)

func TestExitCodeRule(t *testing.T) {
	info, warning, critical := []finding.Severity{finding.Info}, []finding.Severity{finding.Warning}, []finding.Severity{finding.Critical}

	for name, c := range map[string]struct {
		gate   gate
		answer answer
		want   int
	}{
		"a check without findings":       {gate{}, answer{}, 0},
		"a check with a note":            {gate{}, answer{found: info}, 0},
		"a check with a warning":         {gate{}, answer{found: warning}, exitBad},
		"a check with its own code":      {gate{badCode: exitFailed}, answer{found: warning}, exitFailed},
		"a lower threshold":              {gate{failOn: "info"}, answer{found: info}, exitBad},
		"a higher threshold":             {gate{failOn: "critical"}, answer{found: warning}, 0},
		"never":                          {gate{failOn: never}, answer{found: critical}, 0},
		"never, but nothing was read":    {gate{failOn: never}, answer{isIncomplete: true}, exitFailed},
		"never, but a rollout failed":    {gate{failOn: never}, answer{hasFailed: true}, exitBad},
		"a report":                       {gate{isReport: true}, answer{found: critical}, 0},
		"a report as a gate":             {gate{isReport: true, failOn: "critical"}, answer{found: critical}, exitBad},
		"an incomplete report":           {gate{isReport: true}, answer{found: critical, isIncomplete: true}, exitFailed},
		"unknown":                        {gate{}, answer{unknown: critical}, 0},
		"unknown on request":             {gate{failOnUnknown: true}, answer{unknown: info}, exitBad},
		"unknown below the threshold":    {gate{failOn: "warning", failOnUnknown: true}, answer{unknown: info}, 0},
		"bad comes before incomplete":    {gate{}, answer{found: warning, isIncomplete: true}, exitBad},
		"incomplete before the deadline": {gate{}, answer{isIncomplete: true, isTimedOut: true}, exitFailed},
		"the deadline":                   {gate{}, answer{isTimedOut: true}, exitTimedOut},
	} {
		code, _ := c.gate.exit(c.gate.judge(c.answer)).(exitCode)
		if got := int(code); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

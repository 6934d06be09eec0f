package views

import (
	"cmp"
	"fmt"

	"fathom/internal/coverage"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// What a command says on stderr, and whether it fails, follows here from the state of its pane.

// failureOf returns an error if a printed pane lacks data because of a server error or a timeout.
func failureOf(p pane.Pane) error {
	if state := p.State(); state.Lacks == coverage.Failed {
		return fmt.Errorf("printing %s: output is incomplete: %s", p.Ref().View, state.Why)
	}

	return nil
}

func timeoutOf(p pane.Pane) error {
	switch state := p.State(); {
	case state.Phase == feed.Live && state.Lacks == coverage.Failed:
		return failureOf(p)
	case state.Phase == feed.Live && state.Doing != "":
		return fmt.Errorf("printing %s: output is incomplete (%s); increase --timeout", p.Ref().View, state.Doing)
	case state.Resource != "" && state.Why != "":
		return fmt.Errorf("printing %s: listing %s: %s; run fathom doctor to check connectivity", p.Ref().View, state.Resource, state.Why)
	default:
		return fmt.Errorf("printing %s: %s; run fathom doctor to check connectivity", p.Ref().View, cmp.Or(state.Why, "timed out"))
	}
}

// Warnings returns what a pane that was printed without an error lacks, as untrusted text.
func Warnings(p pane.Pane) []string {
	var warnings []string

	if doubter, ok := p.(interface{ Doubt() string }); ok && doubter.Doubt() != "" {
		warnings = append(warnings, doubter.Doubt())
	}
	if state := p.State(); state.Partial || state.Phase == feed.Denied {
		warnings = append(warnings, state.Why)
	}
	if state := p.State(); state.Refining {
		warnings = append(warnings, "timed out while "+state.Doing+", so the output may lack verdicts or causes; increase --timeout")
	}

	return warnings
}

package views

import (
	"cmp"
	"errors"
	"fmt"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/watchers"
	"fathom/watchers/feed"
)

// What a command says on stderr, and whether it fails, follows here from the state of its pane.

// failureOf returns an error if a printed pane lacks data because of a server error or a timeout, or lacks a named namespace.
func failureOf(p pane.Pane) error {
	const mostNamed = 3

	state := p.State()
	if state.Lacks == coverage.Failed {
		return fmt.Errorf("printing %s: output is incomplete: %s", p.Ref().View, state.Why)
	}
	if forbidden := watchers.NamedBeyond(p.Ref().Namespace, state.ReadIn); len(forbidden) > 0 {
		return fmt.Errorf("printing %s: output is incomplete: forbidden in namespace %s", p.Ref().View, figure.Some(forbidden, mostNamed))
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
		return &unansweredError{what: fmt.Sprintf("printing %s: listing %s: %s", p.Ref().View, state.Resource, state.Why)}
	default:
		return &unansweredError{what: fmt.Sprintf("printing %s: %s", p.Ref().View, cmp.Or(state.Why, "timed out"))}
	}
}

// unansweredError ends with the next step for its failure, which [Env.WithNextStep] fills in.
type unansweredError struct {
	what    string
	failure cluster.Failure
}

func (e *unansweredError) Error() string { return e.what + "; " + e.failure.NextStep() }

// WithNextStep makes an error of [Print] give the advice that fits the API server's state.
func (e *Env) WithNextStep(err error) error {
	if unanswered, ok := errors.AsType[*unansweredError](err); ok && e.Hub != nil {
		unanswered.failure = e.Hub.Health().Failure
	}

	return err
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

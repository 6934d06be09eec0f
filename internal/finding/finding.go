// Package finding is what all rules about a cluster report: a [Finding], on one scale of [Severity]. The rules are in
// packages of their own, which embed a Finding and add what it is about. It imports nothing of fathom, so that the
// watchers can report findings too.
package finding

import (
	"cmp"
	"time"
)

// Severity is how serious a finding is.
type Severity uint8

// The severities, worst last.
const (
	Info     Severity = iota // everything works, but somebody should look at it
	Warning                  // a part does not work, or soon will not
	Critical                 // nothing of it works, or data are at risk
)

// String returns the severity as one word.
func (s Severity) String() string { return [...]string{"info", "warning", "critical"}[s] }

// Finding is a problem, or something else that the user should know. All texts are untrusted.
type Finding struct {
	Severity Severity
	Cause    string    // the same for all findings with this cause: "image pull", "no-quorum"
	Why      string    // what is the case, in a sentence or two
	Fact     string    // a measurement in a few words, with which a row leads: "98% used"; may be empty
	Unread   string    // what could not be measured for it, in a sentence; may be empty
	Since    time.Time // zero if it is not known
	Meaning  string    // what follows from it; may be empty
	Next     string    // what to do, in the imperative; may be empty
	Source   string    // URL of the documentation; may be empty
}

// Reporter is a Finding, or a type that embeds one.
type Reporter interface{ Found() Finding }

// Found implements Reporter.
func (f Finding) Found() Finding { return f }

// Equal reports whether two findings say the same.
func (f Finding) Equal(g Finding) bool {
	same := f.Since.Equal(g.Since)
	f.Since = g.Since
	return same && f == g
}

// WorstFirst orders findings by their severity.
func WorstFirst[F Reporter](a, b F) int { return cmp.Compare(b.Found().Severity, a.Found().Severity) }

package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"fathom/internal/finding"
)

// exitCode is an error that has already been reported.
type exitCode int

func (e exitCode) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// The exit codes, in addition to 0, to those of diff, and to 128 plus the number of a signal.
const (
	exitFailed   = 1
	exitUsage    = 2
	exitBad      = 3 // so that a script can tell a bad answer from none
	exitTimedOut = 4
)

// answer is what a command has found out.
type answer struct {
	// found has the severity of each finding that counts. For a change, these are the ones that it has caused.
	found []finding.Severity
	// unknown has the severity of each finding that evidence was missing for, such as a kind that the role view withholds.
	unknown []finding.Severity

	hasFailed    bool // a rollout has failed, a file is corrupt or a server is down, which no threshold excuses
	isIncomplete bool // something that was asked for could not be read or judged
	isTimedOut   bool // what was waited for has not ended
}

// conclusion is how a command ends. Its last line and its exit code both follow from it.
type conclusion uint8

const (
	passed conclusion = iota
	bad
	incomplete
	timedOut
)

// gate says which answers are bad. The zero gate is that of a check: a warning or worse.
type gate struct {
	isReport bool // nothing that it shows is bad, unless a flag says so
	badCode  int  // if it is not exitBad

	failOn        string
	failOnUnknown bool
}

const never = "never"

var severities = []string{finding.Info.String(), finding.Warning.String(), finding.Critical.String()}

// addFailOn adds the flag that moves the threshold. subject is what has a severity, such as "a finding".
func (g *gate) addFailOn(flags *pflag.FlagSet, subject string) {
	words := append(slices.Clone(severities), never)

	usual := finding.Warning.String()
	if g.isReport {
		usual = never
	}

	usage := fmt.Sprintf("exit with code 3 on %s of this severity or higher: %s (default %s)", subject, strings.Join(words, ", "), usual)
	flags.Var(oneOf{&g.failOn, words}, "fail-on", usage)
}

func (g *gate) addFailOnUnknown(flags *pflag.FlagSet, subject string) {
	flags.BoolVar(&g.failOnUnknown, "fail-on-unknown", false, "exit with code 3 if "+subject+" is unknown; with --fail-on, only from that severity")
}

// judge is the rule for every command. What is known to be bad comes before what is not known.
func (g gate) judge(a answer) conclusion {
	switch {
	case a.hasFailed, slices.ContainsFunc(a.found, g.failsOnFound), slices.ContainsFunc(a.unknown, g.failsOnUnknown):
		return bad
	case a.isIncomplete:
		return incomplete
	case a.isTimedOut:
		return timedOut
	default:
		return passed
	}
}

func (g gate) failsOnFound(severity finding.Severity) bool {
	switch g.failOn {
	case never:
		return false
	case "":
		return !g.isReport && severity >= finding.Warning
	default:
		return severity >= g.threshold()
	}
}

func (g gate) failsOnUnknown(severity finding.Severity) bool {
	return g.failOnUnknown && severity >= g.threshold()
}

// isAskedFor reports whether a flag makes a report fail on its contents.
func (g gate) isAskedFor() bool { return g.failOnUnknown || slices.Contains(severities, g.failOn) }

// threshold returns the severity that --fail-on names, or the lowest.
func (g gate) threshold() finding.Severity {
	return finding.Severity(max(0, slices.Index(severities, g.failOn)))
}

// end is for a command whose last line needs no more than it has printed.
func (g gate) end(a answer) error { return g.exit(g.judge(a)) }

// exit returns what a command returns once it has reported a conclusion.
func (g gate) exit(o conclusion) error {
	switch o {
	case bad:
		return exitCode(cmp.Or(g.badCode, exitBad))
	case incomplete:
		return exitCode(exitFailed)
	case timedOut:
		return exitCode(exitTimedOut)
	default:
		return nil
	}
}

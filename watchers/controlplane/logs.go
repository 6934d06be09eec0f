package controlplane

import (
	"slices"
	"time"

	"fathom/internal/kube/componentlog"
	"fathom/internal/logline"
	"fathom/internal/mask"
	"fathom/watchers/podlogs"
)

// FromLog is what the end of a static pod's log shows.
type FromLog struct {
	Rejection  Rejection
	FatalError string
}

// Rejection is why a candidate for a Lease cannot read it. Its pod is ready all the same. The texts are masked.
type Rejection struct {
	Class      logline.Class // empty if there is none
	Gist, Line string
}

// RejectionIn reads the end of a candidate's log. client-go tries every few seconds, and logs only its failures.
func RejectionIn(log []podlogs.Line, now time.Time) Rejection {
	const (
		recent = 45 * time.Second
		// An API server that has just started forbids everything until it has loaded its roles.
		leastTries, leastTime = 4, 10 * time.Second
		longestLine           = 240
	)

	var last logline.Failure
	var tries []time.Time

	for _, line := range log {
		if now.Sub(line.Time) > recent || !componentlog.IsOfElection(line.Text) {
			continue
		}

		last = logline.FindFailure([]string{line.Text})
		if last.Class.IsRejection() {
			tries = append(tries, line.Time)
		} else {
			tries = nil
		}
	}
	if len(tries) < leastTries || tries[len(tries)-1].Sub(tries[0]) < leastTime {
		return Rejection{}
	}

	return Rejection{Class: last.Class, Gist: mask.Shorten(last.Gist(), longestLine), Line: mask.Shorten(last.Line, longestLine)}
}

// FatalErrorIn returns the masked error with which a log ends, or "" if the process runs or was told to stop.
func FatalErrorIn(log []podlogs.Line) string {
	const longest = 240

	for _, line := range slices.Backward(log) {
		if line.Time.Before(log[len(log)-1].Time.Add(-time.Second)) { // a stack trace or the usage follows at once
			break
		}
		if componentlog.Parse(line.Text).Level == componentlog.Fatal {
			return mask.Shorten(componentlog.ErrorText(line.Text), longest)
		}
	}

	return ""
}

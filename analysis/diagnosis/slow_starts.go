package diagnosis

import (
	"context"
	"math"
	"slices"

	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// mostSlowStarts leaves most of the budget for logs to the faults.
const mostSlowStarts = 5

// mostStarting is how many slow starts get a row. Panes go through all of these whenever their list changes.
const mostStarting = 100

// findDoomedStarts returns the slow starts whose log leads to a setting, so that waiting is of no use.
func (s *search) findDoomedStarts(ctx context.Context, changed func()) (doomed []*Fault) {
	var members []*member
	slow := s.SlowStarts()

	for _, f := range slow {
		members = append(members, &member{Entry: &Entry{Fault: f}, found: s.examiner.lookupOrNone(f)})
	}

	due := s.examiner.due(members)
	s.examiner.examineAll(ctx, s.cluster, due[:min(len(due), mostSlowStarts, max(0, s.examiner.budget(s.cluster)))], changed)

	return slices.DeleteFunc(slow, func(f *Fault) bool { return !s.examiner.lookupOrNone(f).NeedsChange })
}

// listStarting returns a row for each slow start, and each suspicion in the control plane, that is no fault yet.
// Without them, a workload that has had no ready pod for minutes would look like an all-clear.
func (s *search) listStarting(members []*member) (rows []*Entry) {
	for _, f := range slices.Concat(s.plane.latest().found.suspected, s.SlowStarts()) {
		if len(rows) < mostStarting && !slices.ContainsFunc(members, func(m *member) bool { return m.ID() == f.ID() }) {
			rows = append(rows, asStarting(link([]*Fault{f}, s.examiner.lookup)[0].Entry))
		}
	}

	return rows
}

// CountStarting describes a number of the rows of [Incidents.Starting], as in "3 starting".
func CountStarting(rows int) string {
	if rows >= mostStarting {
		return figure.Count(rows) + "+ starting"
	}

	return figure.Count(rows) + " starting"
}

func asStarting(suspected *Entry) *Entry {
	const beforeEnded = math.MaxInt64 / 2

	entry, fault := new(*suspected), new(*suspected.Fault)
	entry.Fault, entry.Ending, entry.was = fault, Ending{State: Starting}, []*Entry{suspected}
	entry.maskedWhy = sentences(suspected.why(), "This is no fault while the pods have time to start.")
	if isOfControlPlane(fault) {
		entry.maskedWhy = sentences(suspected.why(), "A restart or an upgrade looks the same, so this is a fault only if it lasts.")
	}
	entry.Affected, entry.Order.Number = 0, beforeEnded

	cause := Starting
	if workload, ok := fault.Row.(*kinds.WorkloadRow); ok { // in the word of its own list
		if own := workloadrules.WorkloadHealth(workload); own.Health == finding.Progressing {
			cause = own.Cause
		}
	}
	fault.Verdict = finding.Verdict{Health: finding.Progressing, Finding: finding.Finding{Cause: cause, Why: fault.Why, Since: fault.Since}}

	return entry
}

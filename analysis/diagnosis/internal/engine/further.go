package engine

import (
	"cmp"
	"slices"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// takeFurther notes the faults that no rule finds in the present state: those that take earlier revisions, or logs.
func (v *Verdicts) takeFurther() {
	regressions := v.scanned[reviewScan].Found.Regressions

	for _, f := range regressions.Faults {
		if watchers.Selects(v.judge.namespace, f.Namespace) {
			v.further = append(v.further, f)
		}
	}
	for _, f := range regressions.Hints {
		if v.judge.found[f.ObjectName()] != nil {
			v.further = append(v.further, f)
		}
	}

	for _, f := range v.judge.doomed.faults() {
		if v.isStillStarting(f) {
			v.further = append(v.further, f)
		}
	}
}

// unlessUncompared withdraws the pass of an object that a rollout in its namespace may have broken unseen.
func (v *Verdicts) unlessUncompared(verdict finding.Verdict, of kinds.Resource, namespace string) finding.Verdict {
	isUncompared := v.scanned[reviewScan].Found.Regressions.Uncompared[namespace]
	if !isUncompared || verdict.Health != finding.Fine || !mayRegress(of) {
		return verdict
	}

	// With the workload's name, a filter for that name would match every row of the namespace.
	return verdict.Unmeasured("not compared", "A recent rollout in this namespace has not been compared with its previous revision.")
}

// furtherFault returns an object's whole fault if one of those adds to it, and otherwise nil.
func (v *Verdicts) furtherFault(of kinds.Resource, row feed.Row) *rules.Fault {
	var own, more []*rules.Fault
	for _, f := range v.further {
		if f.ID() == row.ID() {
			more = append(more, f)
		}
	}
	if len(more) == 0 {
		return nil
	}

	if f := cmp.Or(v.fault(of, row), v.scannedFault(row)); f != nil {
		own = append(own, f)
	}
	return withFurther(own, more)[0]
}

// withFurther keeps one fault for each object, which does not say a cause twice.
func withFurther(all, more []*rules.Fault) []*rules.Fault {
	for _, extra := range more {
		name := extra.ObjectName()

		switch i := slices.IndexFunc(all, func(f *rules.Fault) bool { return f.ObjectName() == name || slices.Contains(f.StandsFor, name) }); {
		case i < 0:
			all = append(all, extra)
		case all[i].ObjectName() == name && !all[i].Reason.SaysCause(extra.Cause):
			all[i] = all[i].Restated(all[i].Reason.And(extra.Reason), max(all[i].Severity, extra.Severity))
		}
	}

	return all
}

package engine

import (
	"cmp"
	"slices"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/watchers/kinds"
)

// SlowStarts returns what holds up the workloads that have no fault yet, because a running pod still has time to become ready.
func (s *Subscription) SlowStarts() (all []*rules.Fault) {
	s.read(func(o *outcome) {
		judge, now := o.verdicts.judge, o.scope.hub.Now()

		for id := range judge.Pods {
			w, ok := judge.Owners[id].(*kinds.WorkloadRow)
			if !ok || judge.found[id] != nil {
				continue
			}

			if fault := workloadrules.SlowStart(judge.Index, w, now); fault != nil {
				all = append(all, fault)
			}
		}
	})

	slices.SortFunc(all, func(a, b *rules.Fault) int { return cmp.Compare(a.UID, b.UID) })
	return all
}

// doomedStarts are the slow starts whose logs show that waiting is of no use, by the subscription that reads these logs.
// It is immutable, and may be nil.
type doomedStarts []doomedIn

type doomedIn struct {
	reader *Subscription
	faults []*rules.Fault
}

func (d *doomedStarts) faults() (all []*rules.Fault) {
	if d != nil {
		for _, in := range *d {
			all = append(all, in.faults...)
		}
	}

	return all
}

// SetDoomed makes faults of some of the [Subscription.SlowStarts], until the next call. The caller withdraws them
// when it stops reading logs. Without it, these workloads are progressing, and so never fine.
func (s *Subscription) SetDoomed(faults []*rules.Fault) {
	e := s.engine

	e.mu.Lock()
	defer e.mu.Unlock()

	var next doomedStarts
	var known []*rules.Fault

	if before := e.doomed.Load(); before != nil {
		for _, in := range *before {
			if in.reader == s {
				known = in.faults
			} else {
				next = append(next, in)
			}
		}
	}
	if slices.EqualFunc(known, faults, (*rules.Fault).Same) {
		return
	}

	if len(faults) > 0 {
		next = append(next, doomedIn{s, faults})
	}
	e.doomed.Store(&next)

	for _, scope := range e.scopes {
		scope.wake()
	}
}

// HasDoomed reports whether the verdicts include the last call of SetDoomed.
func (s *Subscription) HasDoomed() bool {
	current := s.current.Load()
	return current != nil && current.doomed == s.engine.doomed.Load()
}

// isStillStarting is false once the pod that explains a fault has moved on.
func (v *Verdicts) isStillStarting(f *rules.Fault) bool {
	isSamePod := func(p *kinds.PodRow) bool {
		return f.PodRow != nil && p.ID() == f.PodRow.ID() && p.Class == f.PodRow.Class
	}
	return v.judge.found[f.ObjectName()] == nil && slices.ContainsFunc(v.judge.PodsOf(f.ObjectName()), isSamePod)
}

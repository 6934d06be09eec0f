package engine

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// furtherKeptFor is how long the faults of a closer look outlast the last one that has confirmed them.
const furtherKeptFor = 2 * time.Minute

// further has the faults that take logs or earlier revisions, by the selection of namespaces in which they were looked for.
// It is immutable, and may be nil.
type further map[string]closerLook

type closerLook struct {
	faults []*rules.Fault
	until  time.Time
}

// SetFurther replaces the faults that the rules cannot find in the subscription's namespaces. Every view then has them.
func (s *Subscription) SetFurther(faults []*rules.Fault) {
	e, now := s.engine, s.engine.hub.Now()

	e.mu.Lock()
	defer e.mu.Unlock()

	next := further{}
	if before := e.further.Load(); before != nil {
		next = maps.Clone(*before)
	}

	known := next[s.plan.Namespace]
	isFresh := len(faults) == 0 || known.until.Sub(now) > furtherKeptFor/2
	if isFresh && slices.EqualFunc(known.faults, faults, (*rules.Fault).Same) {
		return
	}

	maps.DeleteFunc(next, func(_ string, look closerLook) bool { return !now.Before(look.until) })
	next[s.plan.Namespace] = closerLook{faults, now.Add(furtherKeptFor)}
	e.further.Store(&next)

	for _, scope := range e.scopes {
		scope.wake()
	}
}

// HasFurther reports whether the verdicts include the last call of SetFurther.
func (s *Subscription) HasFurther() bool {
	current := s.current.Load()
	return current != nil && current.further == s.engine.further.Load()
}

// takeFurther notes the faults that still hold in the judge's namespaces.
func (v *Verdicts) takeFurther() {
	if v.judge.further == nil {
		return
	}

	looks := *v.judge.further
	for _, selection := range slices.Sorted(maps.Keys(looks)) {
		look := looks[selection]
		if !v.Now.Before(look.until) {
			continue
		}

		v.RerunAt(look.until)
		for _, f := range look.faults {
			if watchers.Selects(v.judge.namespace, f.Namespace) && v.stillHas(f) {
				v.further = append(v.further, f)
			}
		}
	}
}

// stillHas is false once the pod that explains a fault has moved on.
func (v *Verdicts) stillHas(f *rules.Fault) bool {
	if f.PodRow == nil {
		return true
	}

	isSamePod := func(p *kinds.PodRow) bool { return p.ID() == f.PodRow.ID() && p.Class == f.PodRow.Class }
	return v.judge.found[f.ObjectName()] == nil && slices.ContainsFunc(v.judge.PodsOf(f.ObjectName()), isSamePod)
}

// furtherFault returns an object's whole fault if a closer look has added to it, and otherwise nil.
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

package engine

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// inspection is what [Engine.Inspect] returns.
type inspection struct {
	verdict finding.Verdict
	fault   *rules.Fault
}

func (v *Verdicts) inspect(of kinds.Resource, row feed.Row) inspection {
	verdict := v.Of(of, row)
	if verdict.Health == finding.Fine {
		verdict.Why = cmp.Or(verdict.Why, v.scanned[scannedWith(of)].Found.Verdicts[row.ID()].Hint)
	}

	return inspection{verdict, v.faultOf(of, row)}
}

// stored returns what a running subscription says about this version of an object. The whole cluster's scope knows most.
func (e *Engine) stored(of kinds.Resource, row feed.Row) (_ inspection, isCovered bool) {
	e.mu.Lock()
	scopes := slices.SortedFunc(maps.Values(e.scopes), func(a, b *scope) int { return strings.Compare(a.namespace, b.namespace) })
	e.mu.Unlock()

	for _, s := range scopes {
		if found, isCovered := s.stored(of, row); isCovered {
			return found, true
		}
	}

	return inspection{}, false
}

func (s *scope) stored(of kinds.Resource, row feed.Row) (_ inspection, isCovered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.isStale || !watchers.Selects(s.namespace, row.GetNamespace()) {
		return inspection{}, false
	}

	if id := rules.OwnerID(row); id.Name != "" {
		own := s.judge.Owners[id]
		if own == nil || !isSameVersion(kinds.MetaOf(own), kinds.MetaOf(row)) {
			return inspection{}, false
		}
		row = own
	}

	verdicts := s.bestInformed(of)
	if verdicts == nil || !verdicts.hasScanned(of, kinds.MetaOf(row)) {
		return inspection{}, false
	}

	found := verdicts.inspect(of, row)
	// The caller has the object's events, which a plain list of custom resources does without.
	lacksEvents := s.judge.IgnoresEvents && found.fault != nil && found.fault.Reason.Silent != ""

	return found, !lacksEvents && !found.verdict.Equal(rules.Checking)
}

// bestInformed returns the verdicts of the subscription that has read most, if that is all that the rules for a resource need.
func (s *scope) bestInformed(of kinds.Resource) (best *Verdicts) {
	needed := planFor(of)
	if of.GVR == kinds.Pods() { // their list needs nothing, but names no cause either
		needed.Include(workloadrules.WorkloadInputs)
	}

	for _, sub := range s.subscribed() {
		current := sub.current.Load()
		if current == nil || !current.progress.Done || current.turn != s.hub.Turn() {
			continue
		}

		lacksWatch := func(gvr schema.GroupVersionResource) bool { return !slices.Contains(sub.plan.Watches, gvr) }
		lacksScan := func(name string) bool { _, has := current.verdicts.scanned[name]; return !has }
		if slices.ContainsFunc(needed.Watches, lacksWatch) || slices.ContainsFunc(needed.Scans, lacksScan) {
			continue
		}
		if mayRegress(of) && !sub.plan.comparesRollouts() {
			continue
		}

		if best == nil || len(current.verdicts.scanned) > len(best.scanned) {
			best = current.verdicts
		}
	}

	return best
}

// hasScanned reports whether the verdict on an object is on this version. It is true of the kinds that are judged by their rows.
func (v *Verdicts) hasScanned(of kinds.Resource, m *kinds.Meta) bool {
	if slices.Contains(rules.NeverScanned, rules.FullName(of)) {
		return true
	}

	found := v.scanned[scannedWith(of)].Found
	if was, ok := found.Verdicts[m.ID()]; ok {
		return was.Version == m.ResourceVersion
	}

	return slices.ContainsFunc(found.Suspects, func(x *rules.Suspect) bool { return isSameVersion(&x.Meta, m) })
}

// isSameVersion also holds for the objects of a file, which may have no resourceVersion.
func isSameVersion(a, b *kinds.Meta) bool {
	return a.ID() == b.ID() && a.ResourceVersion == b.ResourceVersion
}

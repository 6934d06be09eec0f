package feed

import (
	"cmp"
	"slices"

	"fathom/internal/coverage"
)

// Loading reports whether the first list has neither arrived nor failed.
func (s State) Loading() bool { return s.Phase == Connecting && s.Lacks == coverage.Complete }

// Conclusive reports whether an object without a row does not exist, or did not when the state became Stale.
func (s State) Conclusive() bool { return s.Gap("").Level <= coverage.NotServed }

// Gap returns the coverage of a watched resource.
func (s State) Gap(resource string) coverage.Gap {
	gap := coverage.Gap{Resource: resource, Level: s.Lacks, Why: s.Why, Collected: s.Collected, ReadIn: s.ReadIn}

	switch {
	case s.Lacks == coverage.NotCollected:
	case s.Phase == Denied, s.Lacks == coverage.Forbidden:
		gap.Level = coverage.Forbidden
		gap.Why = "forbidden"
	case s.Phase == Unsupported:
		gap.Level = coverage.NotServed
	case s.Phase == Connecting:
		gap.Level = coverage.Failed
		gap.Why = cmp.Or(s.Why, "no response yet")
	case s.Partial:
		gap.Level = max(s.Lacks, coverage.NotCollected)
	}

	return gap
}

// With returns the state of rows that were computed without some data. The pane's frame, the message on stderr and the
// exit code all follow from it.
func (s State) With(gaps ...coverage.Gap) State {
	// If only some namespaces may be read, that explains what else is forbidden.
	gaps = slices.DeleteFunc(slices.Clone(gaps), func(gap coverage.Gap) bool {
		return gap.Level <= coverage.NotServed || s.SomeNamespaces && gap.Level == coverage.Forbidden
	})
	if len(gaps) == 0 || s.Phase != Live && s.Phase != Stale {
		return s
	}

	for _, gap := range gaps {
		if !gap.Optional {
			s.Lacks = max(s.Lacks, gap.Level)
		}
		if gap.Resource == "pods" { // of a view of many kinds, pods tell best where the user may read
			s.ReadIn = cmp.Or(s.ReadIn, gap.ReadIn)
		}
	}

	switch {
	case s.Phase == Stale: // why the rows are old matters more
	case s.Collected.Covered != nil && s.Resource != "":
		s.Why = coverage.Describe(append(gaps, coverage.Gap{Resource: s.Resource, Level: coverage.NotCollected, Why: s.Why, Collected: s.Collected}))
		s.Resource = ""
	case s.Partial:
		s.Why = coverage.Describe(gaps) + "; " + s.Why
	default:
		s.Why = coverage.Describe(gaps)
	}

	s.Collected = coverage.Collected{Covered: s.Collected.Covered} // the rows now lack more than a part of one list
	s.Partial = true
	return s
}

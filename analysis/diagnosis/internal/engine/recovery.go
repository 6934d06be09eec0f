package engine

import (
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/helm"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// Aftermath is how an object is doing whose fault is no longer listed.
type Aftermath struct {
	Health finding.Health
	Row    feed.Row // nil unless it is a workload or a Job that still exists
}

// AftermathOf goes by the object's name. It takes an object without a row for fine, so the caller has to know that the
// reads are complete.
func (s *Subscription) AftermathOf(f *rules.Fault) (after Aftermath) {
	s.read(func(o *outcome) { after = o.verdicts.aftermathOf(f) })
	return after
}

// IsUnlisted reports whether the last scan of its kind lacks an object with the name of a fault's. That means deleted only if
// the reads are complete, and the kind is not one of those that are watched.
func (s *Subscription) IsUnlisted(f *rules.Fault) (isUnlisted bool) {
	of := f.Of
	if of == rules.Release {
		of, _ = helm.Storage()
	}

	s.read(func(o *outcome) {
		if result, isScanned := o.verdicts.scanned[rules.FullName(of)]; isScanned {
			isUnlisted = coverage.LevelOf(result.Err) != coverage.Failed && !result.Found.Present.Has(f.Namespace, f.Name)
		} else { // its CRD was deleted, whereas a built-in kind may have been judged in the scan of another
			isUnlisted = !scan.IsBuiltIn(of.GVR.Group)
		}
	})

	return isUnlisted
}

func (v *Verdicts) aftermathOf(f *rules.Fault) Aftermath {
	of, row := f.Object()

	switch row.(type) {
	case *kinds.WorkloadRow, *kinds.JobRow:
		current := v.judge.Owners[rules.OwnerID(row)]
		if current == nil {
			return Aftermath{Health: finding.Resting}
		}
		return Aftermath{Health: v.Of(of, current).Health, Row: current}
	case *kinds.PodRow:
		if pod := v.judge.troubled[types.NamespacedName{Namespace: f.Namespace, Name: f.Name}]; pod != nil {
			return Aftermath{Health: v.Of(of, pod).Health}
		}
	}

	if verdict, isSuspect := v.byID[f.ID()]; isSuspect {
		return Aftermath{Health: verdict.Health}
	}
	if known := v.scanned[scannedWith(of)].Found.Verdicts[f.ID()]; !known.Equal(finding.Verdict{}) {
		return Aftermath{Health: known.Health}
	}

	return Aftermath{Health: finding.Fine}
}

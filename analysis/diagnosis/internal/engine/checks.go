package engine

import (
	"cmp"
	"slices"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/refs"
	"fathom/internal/coverage"
)

// Checks returns each reason by itself, in no order. It needs a [Request] with a comparison.
func (s *Subscription) Checks() (all []rules.Check) {
	s.read(func(o *outcome) {
		v := o.verdicts

		for _, faults := range v.judge.found {
			for _, f := range faults {
				all = append(all, rules.Check{Object: f.ObjectName(), Reason: f.Reason, Severity: f.Severity, IsOfPods: true})
			}
		}

		for _, result := range v.scanned {
			all = append(all, result.Found.Checks...)

			for _, x := range result.Found.Suspects {
				// A fault that is seconds old must be in both states, or the change would be blamed for it.
				if why := x.ReasonAt(nil, coverage.NotServed, v.Now.Add(rules.Patience)); why != nil {
					all = append(all, checksOf(x, *why)...)
				}
			}

			for _, router := range result.Found.Routers {
				for _, route := range router.Routes {
					all = append(all, rules.Reliance(router.Name(), refs.Service(route.Namespace, route.Service)))
				}
			}
		}
	})

	return all
}

// repeatable are the causes that one object can have for several things.
var repeatable = []string{"no service", "no backend", "wrong port", "hidden", "certificate", "autoscaler"}

func checksOf(x *rules.Suspect, first rules.Reason) (all []rules.Check) {
	for _, why := range append([]rules.Reason{first}, first.Further...) {
		check := rules.Check{Object: x.Of.NameOf(x), Reason: why, Severity: x.Severity, Affects: x.Affects, IsLatent: why.Cause == "quota"}
		if slices.Contains(repeatable, why.Cause) {
			check.Subject = cmp.Or(why.MissingPort, why.Short, why.Why)
		}

		if !check.Passed() {
			all = append(all, check)
		}
	}

	return all
}

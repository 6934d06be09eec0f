// Package status reads what an object says about itself. It goes by the conventions that controllers share, so that it also
// understands kinds that it has never seen.
package status

import (
	"cmp"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/watchers/kinds"
)

// Reading is what a status says, whatever the time.
type Reading struct {
	finding.Verdict
	Then   finding.Finding // the fault that it has from Then.Since on, unless its status changes; empty if there is none to come
	Silent bool            // the status gives no reason for the fault

	// Some faults are about a run that has ended. From Until on, that is history, and the verdict is After.
	Until time.Time
	After finding.Verdict
}

// Read returns what the status of an object says. A fault counts from its first second, and a deletion not at all.
func Read(o *unstructured.Unstructured, of schema.GroupResource) Reading {
	rule, ok := rules[of.String()]
	if !ok {
		rule = usual
	}

	r := rule(o, conditionsOf(o))
	if r.Why == "" && r.Then.Why == "" && r.After.Why == "" {
		return r
	}

	known := mask.Knowing(o.Object) // a controller may quote a password of the spec
	for _, said := range []*string{&r.Why, &r.Cause, &r.Then.Why, &r.After.Why} {
		*said = known.Learned(*said)
	}
	return r
}

// Message returns what a status says beside its state, or "".
func Message(o *unstructured.Unstructured) string {
	status, _ := o.Object["status"].(map[string]any)
	return mask.Message(mask.Knowing(o.Object).Learned(messageIn(status)), kinds.MaxMessage)
}

func is(h finding.Health, cause string) Reading { return Reading{Verdict: finding.Is(h, cause)} }

func fault(f finding.Finding) Reading { return Reading{Verdict: finding.Faulty(f)} }

func fineUntil(f finding.Finding) Reading {
	return Reading{Verdict: finding.Is(finding.Fine, ""), Then: f}
}

// says returns a fault with what the condition says about it.
func (c condition) says(level finding.Severity, cause, what string) Reading {
	r := fault(finding.Finding{Severity: level, Cause: cause, Why: what + ".", Since: c.since})
	said := mask.Message(cmp.Or(c.message, c.reason), kinds.MaxMessage)
	if r.Silent = said == ""; !r.Silent {
		r.Why = what + ": " + withPeriod(said)
	}
	return r
}

func withPeriod(s string) string { return strings.TrimRight(s, ". \n") + "." }

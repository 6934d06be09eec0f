// Package status reads what an object says about itself. It goes by the conventions that controllers share, so that it also
// understands kinds that it has never seen.
package status

import (
	"cmp"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/finding"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Reading is what a status says, whatever the time.
type Reading struct {
	finding.Verdict
	Then   finding.Finding // the fault that it has from Then.Since on, unless its status changes; empty if there is none to come
	Silent bool            // the status gives no reason for the fault
}

// Of returns what the status of an object says now. A fault counts from its first second, and a deletion not at all.
func Of(o *unstructured.Unstructured, of schema.GroupResource) finding.Verdict {
	r := Read(o, of)
	if r.Then.Why != "" && r.Then.Since.Before(time.Now()) {
		return finding.Faulty(r.Then)
	}
	return r.Verdict
}

// Read is [Of] for those who keep the answer for a while.
func Read(o *unstructured.Unstructured, of schema.GroupResource) Reading {
	if rule, ok := rules[of.String()]; ok {
		return rule(o, conditionsOf(o))
	}
	return usual(o, conditionsOf(o))
}

func is(h finding.Health, cause string) Reading { return Reading{Verdict: finding.Is(h, cause)} }

func fault(f finding.Finding) Reading { return Reading{Verdict: finding.Faulty(f)} }

func fineUntil(f finding.Finding) Reading {
	return Reading{Verdict: finding.Is(finding.Fine, ""), Then: f}
}

// condition is an entry of status.conditions.
type condition struct {
	kind, status, reason, message string
	since                         time.Time
}

func conditionsOf(o *unstructured.Unstructured) (all []condition) {
	list := watchers.ObjectsAt(o.Object, "status", "conditions")
	for _, parts := range []string{"parents", "listeners", "ancestors"} { // in the Gateway API: of a route, a gateway and a policy
		for _, part := range watchers.ObjectsAt(o.Object, "status", parts) {
			list = append(list, watchers.ObjectsAt(part, "conditions")...)
		}
	}
	for _, m := range list {
		text := func(key string) string { s, _ := m[key].(string); return s }
		at, _ := time.Parse(time.RFC3339, text("lastTransitionTime"))
		if at.After(time.Now()) { // a controller's wrong clock must not hide a fault
			at = time.Time{}
		}
		all = append(all, condition{text("type"), text("status"), text("reason"), mask.Message(text("message"), kinds.MaxMessage), at})
	}
	return all
}

// says returns a fault with what the condition says about it.
func (c condition) says(level finding.Severity, cause, what string) Reading {
	r := fault(finding.Finding{Severity: level, Cause: cause, Why: what + ".", Since: c.since})
	said := cmp.Or(c.message, c.reason)
	if r.Silent = said == ""; !r.Silent {
		r.Why = what + ": " + withPeriod(said)
	}
	return r
}

func withPeriod(s string) string { return strings.TrimRight(s, ". \n") + "." }

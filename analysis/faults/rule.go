package faults

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// rule is one way in which objects can have a fault. Lists, previews, :faults, :apps and :xray all derive from these
// records what to read and what to run. Resources are named in full: "deployments.apps".
type rule struct {
	// judges are the resources on which it gives verdicts. Without any, these are all that are judged by their status.
	judges []string
	// scannedWith is the resource during whose scan it runs, if that is not the one that it judges.
	scannedWith string
	// start begins a pass over the objects of a kind. If it is nil, the record only declares the inputs of verdicts that
	// the [Judge] or another pass gives.
	start func(s *sweep, of kinds.Resource) pass

	inputs
}

// inputs are what a view of one resource has to read for a rule.
type inputs struct {
	watches  []schema.GroupVersionResource // for the [Judge]
	scans    []string                      // whose findings explain its own
	triggers []schema.GroupVersionResource // after a change of these, the pass runs again
	siblings bool                          // one object cannot be judged without the others in its namespace

	// decidedBy are the resources without which there is no verdict; others only explain it. If it is nil, these are all but events.
	decidedBy []string
	// ignores are read by the same pass, but for the verdicts on another resource.
	ignores []string
}

// pass applies a rule to the objects of one kind. Each function may be nil. There may be very many objects, so a pass
// keeps only what it needs.
type pass struct {
	take func(*unstructured.Unstructured)
	// takeAny saves the conversion of the kinds with a pod template, which are read typed.
	takeAny func(watchers.Object)
	// finish adds the findings. It sees those of the rules before it.
	finish func(context.Context, *Scanned)
}

func (p pass) offer(o watchers.Object) {
	if p.takeAny != nil {
		p.takeAny(o)
	}
	if p.take == nil {
		return
	}

	if fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o); err == nil { // free unless it is typed
		p.take(&unstructured.Unstructured{Object: fields})
	}
}

// rules has every rule. It is filled by init, because passes look into it.
var rules []rule

func init() {
	rules = []rule{
		workloadRule, deploymentRule, cronJobRule,
		statusRule, controllerRule, webhookRule, conversionRule, templateRule, claimRule, routeRule,
		serviceRule, ingressRule, loadBalancerRule, dnsPolicyRule,
	}
}

func fullName(of kinds.Resource) string { return of.GVR.GroupResource().String() }

func (r *rule) names(of kinds.Resource) bool { return slices.Contains(r.judges, fullName(of)) }

func (r *rule) appliesTo(of kinds.Resource) bool {
	if r.judges == nil {
		return !slices.Contains(never, fullName(of)) && of.GVR != kinds.Services()
	}

	return r.names(of)
}

// hasOwnRule reports whether a resource is judged by more than its status.
func hasOwnRule(of kinds.Resource) bool {
	return slices.ContainsFunc(rules, func(r rule) bool { return r.names(of) })
}

// scannedWith returns the resource whose scan judges the objects of a resource.
func scannedWith(of kinds.Resource) string {
	for i := range rules {
		if r := &rules[i]; r.scannedWith != "" && r.names(of) {
			return r.scannedWith
		}
	}

	return fullName(of)
}

// planFor returns the inputs of all rules that judge a resource.
func planFor(of kinds.Resource) (plan inputs) {
	for _, r := range rules {
		if !r.appliesTo(of) {
			continue
		}

		plan.watches = append(plan.watches, r.watches...)
		plan.scans = append(plan.scans, r.scans...)
		plan.triggers = append(plan.triggers, r.triggers...)
		plan.decidedBy = append(plan.decidedBy, r.decidedBy...)
		plan.ignores = append(plan.ignores, r.ignores...)
		plan.siblings = plan.siblings || r.siblings

		if r.start != nil {
			plan.scans = append(plan.scans, scannedWith(of))
		}
	}

	// A workload's status changes too often to read all templates again; see [sweep.rescanEdited].
	if slices.Contains(workloads, of.GVR) {
		plan.watches = append(plan.watches, of.GVR)
	} else if len(plan.scans) > 0 {
		plan.triggers = append(plan.triggers, of.GVR)
	}

	return plan
}

// onlyExplains reports whether a resource gives the cause of a fault, but does not decide whether there is one.
func (plan inputs) onlyExplains(resource string) bool {
	if plan.decidedBy == nil {
		return resource == "events"
	}

	return !slices.Contains(plan.decidedBy, resource)
}

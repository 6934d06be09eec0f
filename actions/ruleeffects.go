package actions

import (
	"context"
	"slices"
	"strings"

	"fathom/cluster"
)

// definesKind reports whether a change is to the definition of a custom kind that a rule calls by this name.
func (c change) definesKind(kind string, served *cluster.Resources) bool {
	if c.on.Resource != "customresourcedefinitions" {
		return false
	}
	plural, _, _ := strings.Cut(c.on.Name, ".")
	if Matches(kind, plural) || Matches(kind, c.on.Name) {
		return true
	}
	return served != nil && slices.ContainsFunc(served.List, func(r cluster.Resource) bool {
		if r.Name+"."+r.Group != c.on.Name {
			return false
		}
		_, ok := (&cluster.Resources{List: []cluster.Resource{r}}).Lookup(kind)
		return ok
	})
}

// ClaimTarget returns a volume claim as a target.
func ClaimTarget(namespace, name string) Target {
	return Target{Kind: "PersistentVolumeClaim", Version: "v1", Resource: "persistentvolumeclaims", Namespace: namespace, Name: name}
}

// deleting is what the rules see happen to a claim that goes with something else.
var deleting = Action{ID: "objects.delete", Verb: "delete"}

// restrictedClaims applies the rules to the claims that were found to be deleted. It says why the configuration does
// not allow that, and for which reason the name has to be typed. at-most only counts what the user has selected.
func (r *Runner) restrictedClaims(claims []Target) (forbidden, mustName string) {
	for _, rule := range r.rules(changesTo(deleting, claims)) {
		switch {
		case rule.Deny && rule.first.Name == "":
			return rule.forbids("because it deletes PVCs"), ""
		case rule.Deny:
			return rule.forbids("because it deletes PVC " + rule.first.Name), ""
		case rule.TypeName && mustName == "":
			mustName = rule.Because.Value
		}
	}
	return "", mustName
}

// deniedByClaims says why the configuration does not allow a request in view of the claims that it deletes by now, or returns "".
func (r *Runner) deniedByClaims(ctx context.Context, a Action, req Request) string {
	if a.Loses == nil || a.Etcd || !r.hasRules() {
		return ""
	}
	if ns := req.Target.Namespace; ns != "" && r.rules([]change{{deleting, ClaimTarget(ns, "")}}) == nil { // saves the reads
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, planFor)
	defer cancel()
	// What cannot be read now, the action itself reports.
	lost := a.Loses(ctx, r.cluster, LossQuery{Input: req.Input, Targets: []Target{req.Target}, Again: true})[0]
	forbidden, mustName := r.restrictedClaims(lost.Claims)
	if mustName != "" && !req.named {
		return notNamed + mustName
	}
	return forbidden
}

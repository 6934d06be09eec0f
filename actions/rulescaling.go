package actions

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster"
)

// restrictedScaling applies the rules for scaling a workload to a change of its autoscaler. It says why the configuration
// does not allow that, and for which reason the name has to be typed.
func (r *Runner) restrictedScaling(ctx context.Context, a Action, autoscaler Target) (forbidden, mustName string) {
	if a.Scales == nil || !r.hasRules() {
		return "", ""
	}

	ctx, cancel := context.WithTimeout(ctx, planFor)
	defer cancel()

	workload, err := a.Scales(ctx, r.cluster, autoscaler)
	switch {
	case apierrors.IsNotFound(err): // the action reports that
		return "", ""
	case err != nil:
		return "Cannot apply your configuration's rules without reading " + autoscaler.String() + ": " + cluster.Explain(err), ""
	}

	workload.Resource = r.resourceOf(workload)
	scaling := Action{ID: "objects.scale", Verb: "patch", Subresource: "scale"}
	if workload.Group == "apps" && slices.Contains(families["workloads"], workload.Resource) {
		scaling.ID = "workloads.scale"
	}

	for _, rule := range r.rules([]change{{scaling, workload}}) {
		if why := rule.forbids("because it scales " + workload.String()); why != "" {
			return why, ""
		}
		if rule.TypeName && mustName == "" {
			mustName = rule.Because.Value
		}
	}

	return "", mustName
}

// deniedByScaling is [Runner.restrictedScaling] right before a request is sent.
func (r *Runner) deniedByScaling(ctx context.Context, a Action, req Request) string {
	forbidden, mustName := r.restrictedScaling(ctx, a, req.Target)
	if mustName != "" && !req.named {
		return notNamed + mustName
	}

	return forbidden
}

// resourceOf guesses the plural of a kind that was not discovered.
func (r *Runner) resourceOf(t Target) string {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.served != nil {
		if found, ok := r.served.Lookup(t.Kind + "." + t.Group); ok {
			return found.Name
		}
	}

	plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: t.Kind})
	return plural.Resource
}

package audit

import (
	"context"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/webhooks"
)

// webhookOwner is a webhook configuration, or a CRD with a conversion webhook.
type webhookOwner struct {
	object
	hooks []webhooks.Hook
}

// readWebhooks judges the admission webhooks, and those of some CRDs.
func (e *evidence) readWebhooks(ctx context.Context, owners []webhookOwner) {
	for _, p := range []part{validating, mutating} {
		e.objects(ctx, p, func(o *unstructured.Unstructured) {
			owners = append(owners, webhookOwner{objectOf(p, o), webhooks.FailClosed(o)})
		})
	}

	var hooks []webhooks.Hook
	for _, owner := range owners {
		hooks = append(hooks, owner.hooks...)
	}

	backends := webhooks.ReadBackends(ctx, e.Reader, hooks)
	for _, owner := range owners {
		if len(owner.hooks) == 0 {
			e.note("blocking-webhooks", owner.object, remark{})
		}

		for _, hook := range owner.hooks {
			backend := backends.Read(ctx, e.Reader, hook)
			if backend.Gap.Resource == string(services) {
				e.noteGap(services, "get services in "+hook.Service.Namespace, backend.Gap)
			} else {
				e.noteGap(endpointSlices, "list "+string(endpointSlices)+" in "+hook.Service.Namespace, backend.Gap)
			}

			e.note("blocking-webhooks", owner.object, judgeWebhook(hook, backend))
		}
	}
}

func judgeWebhook(hook webhooks.Hook, backend webhooks.Backend) remark {
	if outage := hook.Outage(backend); outage != "" {
		return failure(hook.Field, "%s", outage)
	}

	if backend.Known() && backend.Ready == 1 && slices.ContainsFunc(hook.Rules, matchesPods) {
		return failure(hook.Field, "Service %s has one endpoint. While that endpoint's node is being drained, matching pod requests will be rejected.", hook.Service)
	}

	return remark{}
}

func matchesPods(rule admissionv1.RuleWithOperations) bool {
	isPods := func(name string) bool {
		return slices.Contains([]string{"pods", "pods/*", "pods/eviction", "pods/binding", "*", "*/*"}, name)
	}

	return slices.ContainsFunc(rule.Resources, isPods) && (slices.Contains(rule.APIGroups, "") || slices.Contains(rule.APIGroups, "*"))
}

package networkrules

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/webhooks"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

var webhookConfigurations = []string{
	"validatingwebhookconfigurations.admissionregistration.k8s.io",
	"mutatingwebhookconfigurations.admissionregistration.k8s.io",
}

// These find the admission and conversion webhooks that fail closed, and have no backend.
var (
	WebhookRule    = rules.Rule{Judges: webhookConfigurations, Inputs: rules.Inputs{DecidedBy: webhookConfigurations}, Start: startWebhooks}
	ConversionRule = rules.Rule{Judges: []string{rules.CRDs.GroupResource().String()}, Start: startWebhooks}
)

func startWebhooks(s *rules.Facts, of kinds.Resource) rules.Pass {
	var objects []hooked

	take := func(o *unstructured.Unstructured) {
		if hooks := webhooks.FailClosed(o); hooks != nil {
			objects = append(objects, hooked{kinds.MetaFrom(o), hooks})
		}
	}

	return rules.Pass{Take: take, Finish: func(ctx context.Context, k *rules.Scanned) {
		k.AddUnlessSuspected(deadWebhooks(ctx, s, of, objects, s.Now))
	}}
}

// hooked is a webhook configuration or a CRD, with its webhooks that fail closed.
type hooked struct {
	kinds.Meta
	hooks []webhooks.Hook
}

// deadWebhooks returns a suspect for each object with a webhook that is not known to have a backend.
func deadWebhooks(ctx context.Context, s *rules.Facts, of kinds.Resource, objects []hooked, now time.Time) (found []*rules.Suspect) {
	var hooks []webhooks.Hook
	for _, o := range objects {
		hooks = append(hooks, o.hooks...)
	}
	backends := webhooks.ReadBackends(ctx, s.Hub, hooks)

	for _, o := range objects {
		x := &rules.Suspect{Meta: o.Meta, Of: of, Severity: finding.Critical, ReadAt: now, Grace: rules.Forever}
		var dead []rules.Reason

		for _, hook := range o.hooks {
			backend := backends.Read(ctx, s.Hub, hook)

			switch why := hook.Outage(backend); {
			case rules.IsGap(backend.Gap):
				x.Meanwhile = rules.UnknownWithout(backend.Gap)
			case why == "":
			case s.Comparison == nil && (s.Within(rules.Patience, o.Created) || s.Within(rules.Patience, backend.Changed)): // an installation or a restart
				x.Meanwhile = finding.Is(finding.Progressing, "starting")
				x.Meanwhile.Why = why
			default:
				dead = append(dead, rules.Reason{
					Cause: "webhook", Short: "webhook has no backend: Service " + hook.Service.String(), Why: why, Since: backend.Changed,
					Culprit: rules.CoreObject("Service", hook.Service.Namespace, hook.Service.Name),
				})
				x.StandsFor = append(x.StandsFor, rules.WebhookNamed(hook.Name))
			}
		}

		if len(dead) > 0 {
			x.Reason = dead[0]
			x.Grace = 0
		}
		if len(dead) > 1 {
			x.Reason = x.Reason.And(rules.Reason{Why: figure.IsAre(len(dead)-1, "more webhook") + " also down."})
		}
		if len(dead) > 0 || x.Meanwhile.Why != "" {
			found = append(found, x)
		}
	}

	return found
}

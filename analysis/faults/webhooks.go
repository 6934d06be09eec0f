package faults

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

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
	webhookRule    = rule{judges: webhookConfigurations, inputs: inputs{decidedBy: webhookConfigurations}, start: startWebhooks}
	conversionRule = rule{judges: []string{definitions.GroupResource().String()}, start: startWebhooks}
)

func startWebhooks(s *sweep, of kinds.Resource) pass {
	var objects []hooked

	take := func(o *unstructured.Unstructured) {
		if hooks := webhooks.FailClosed(o); hooks != nil {
			objects = append(objects, hooked{kinds.MetaFrom(o), hooks})
		}
	}

	return pass{take: take, finish: func(ctx context.Context, k *Scanned) {
		k.addUnlessSuspected(s.deadWebhooks(ctx, of, objects, s.Hub.Now()))
	}}
}

// webhookNamed is how the API server's errors name a webhook. They do not have its configuration.
func webhookNamed(name string) kinds.ObjectName { return kinds.ObjectName{Kind: "Webhook", Name: name} }

// hooked is a webhook configuration or a CRD, with its webhooks that fail closed.
type hooked struct {
	kinds.Meta
	hooks []webhooks.Hook
}

// deadWebhooks returns a suspect for each object with a webhook that is not known to have a backend.
func (s *sweep) deadWebhooks(ctx context.Context, of kinds.Resource, objects []hooked, now time.Time) (found []*suspect) {
	backends := webhooks.Backends{}

	for _, o := range objects {
		x := &suspect{Meta: o.Meta, of: of, level: finding.Critical, readAt: now, grace: forever}
		var dead []Reason

		for _, hook := range o.hooks {
			backend := backends.Read(ctx, s.Hub, hook)

			switch why := hook.Outage(backend); {
			case isGap(backend.Gap):
				x.meanwhile = unknownWithout(backend.Gap)
			case why == "":
			case now.Sub(o.Created) < patience || now.Sub(backend.Changed) < patience: // an installation or a restart
				x.meanwhile = finding.Is(finding.Progressing, "starting")
				x.meanwhile.Why = why
			default:
				dead = append(dead, Reason{
					Cause: "webhook", Short: "webhook has no backend: Service " + hook.Service.String(), Why: why, Since: backend.Changed,
					Culprit: coreObject("Service", hook.Service.Namespace, hook.Service.Name),
				})
				x.standsFor = append(x.standsFor, webhookNamed(hook.Name))
			}
		}

		if len(dead) > 0 {
			x.saw = dead[0]
			x.grace = 0
		}
		if len(dead) > 1 {
			x.saw = x.saw.and(Reason{Why: figure.IsAre(len(dead)-1, "more webhook") + " also down."})
		}
		if len(dead) > 0 || x.meanwhile.Why != "" {
			found = append(found, x)
		}
	}

	return found
}

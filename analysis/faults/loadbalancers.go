package faults

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/status"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// loadBalancerRule finds the Services that still wait for their external address.
var loadBalancerRule = rule{
	judges: []string{"services"},
	inputs: inputs{watches: []schema.GroupVersionResource{kinds.Events()}},
	start:  startLoadBalancers,
}

// provisioning is how long a cloud may take to assign an address.
const provisioning = 5 * time.Minute

func startLoadBalancers(s *sweep, of kinds.Resource) pass {
	var pending []*suspect

	take := func(o *unstructured.Unstructured) {
		if watchers.TextAt(o.Object, "spec", "type") != "LoadBalancer" || o.GetDeletionTimestamp() != nil || StatusesRemoved(s.Hub) {
			return
		}

		row, _ := kinds.RowOf(o, of)
		if service, ok := row.(*kinds.ServiceRow); ok && service.External == "<pending>" {
			pending = append(pending, &suspect{
				Meta: service.Meta, of: of, row: service, readAt: s.Hub.Now(),
				level: finding.Warning, // the cluster IP and the node ports work
				grace: provisioning, meanwhile: finding.Is(finding.Progressing, ""),
				saw: Reason{
					Cause: "no address", Short: "load balancer pending", Why: "The load balancer has no address.",
					Since: status.LastChange(o), silent: "The load balancer controller",
				},
			})
		}
	}

	return pass{take: take, finish: func(_ context.Context, k *Scanned) { k.addUnlessSuspected(pending) }}
}

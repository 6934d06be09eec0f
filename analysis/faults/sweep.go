package faults

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/helm"
	"fathom/analysis/refs"
	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// sweep reads all kinds in turn that are not watched, and keeps what may be a fault.
type sweep struct {
	scan.Scanner[scanned]
	certificates certificates
}

// scanned is what is kept of a kind.
type scanned struct {
	suspects []*suspect
	routers  []*refs.Object // what leads to services
	mute     bool           // none of its objects has a status, so nothing can be said about them
}

func newSweep(h *watchers.Hub, namespace string, secrets bool) *sweep {
	s := &sweep{certificates: certificates{never: !secrets}}
	s.Hub, s.Namespace, s.Scan = h, namespace, s.look
	s.Order = scan.Order{First: first, Last: []string{"services"}, Never: never} // services wait for the pods
	s.Seldom = func(k scanned) bool { return k.mute && k.routers == nil }
	return s
}

// AddRouters adds the objects of custom resources that lead to services, as far as they have been read.
func (s *sweep) AddRouters(g *refs.Graph) {
	for _, r := range s.Results() {
		g.Add(r.Found.routers...)
	}
}

// first are the kinds that are most likely to explain something, and therefore read first.
var first = []string{"persistentvolumeclaims", "horizontalpodautoscalers.autoscaling", "apiservices.apiregistration.k8s.io", "certificates.cert-manager.io", "persistentvolumes"}

// never are kinds that have no faults of their own. Those that are watched need not be read.
var never = []string{"pods", "nodes", "namespaces", "events", "events.events.k8s.io", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps",
	"jobs.batch", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
	"controllerrevisions.apps", "componentstatuses", "podtemplates", "replicationcontrollers"}

// look reads all objects of a kind.
func (s *sweep) look(ctx context.Context, r cluster.Resource) (k scanned, err error) {
	if own := map[string]func(context.Context) ([]*suspect, error){"services": s.services, "secrets": s.releases(helm.Secrets),
		"configmaps": s.releases(helm.ConfigMaps)}[r.FullName()]; own != nil {
		k.suspects, err = own(ctx)
		return k, err
	}
	of, status, now := kinds.Discovered(r), false, time.Now()
	holders := refs.Holders{Hub: s.Hub}
	classes := map[string]string{} // the storage classes of claims, by ID
	err = s.Hub.Each(ctx, of.GVR, s.Namespace, func(o *unstructured.Unstructured) {
		_, has := o.Object["status"]
		status = status || has
		k.mute = !status
		if x := suspicion(o, of); x != nil {
			classes[x.ID()] = watchers.TextAt(o.Object, "spec", "storageClassName")
			x.readAt = now
			if x.saw.protected {
				x.saw = deleting(o, holders.Protection(ctx, of, o))
			}
			k.suspects = append(k.suspects, x)
		}
		if refs.LeadsToServices(r.Group, r.Kind) {
			k.routers = append(k.routers, refs.ObjectOf(of, o, s.Namespace))
		}
	})
	if of.GVR.GroupResource() == claims {
		s.waiting(ctx, k.suspects)
		k.suspects = s.wanted(ctx, k.suspects, classes)
	}
	return k, err
}

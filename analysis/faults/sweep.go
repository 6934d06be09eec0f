package faults

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// sweep reads all kinds in turn that are not watched, and keeps what may be a fault.
type sweep struct {
	scan.Scanner
	certificates certificates

	mu       sync.Mutex
	suspects map[string][]*suspect // by the full name of the resource
}

func newSweep(h *watchers.Hub, namespace string, secrets bool) *sweep {
	s := &sweep{certificates: certificates{never: !secrets}, Scanner: scan.Scanner{Hub: h, Namespace: namespace, Order: scan.Order{First: first, Never: never}}, suspects: map[string][]*suspect{}}
	s.Scan, s.Forget = s.look, func(name string) { s.keep(name, nil) }
	return s
}

func (s *sweep) keep(kind string, found []*suspect) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspects[kind] = found
}

func (s *sweep) each(do func(*suspect)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, kind := range s.suspects {
		for _, x := range kind {
			do(x)
		}
	}
}

// first are the kinds that are most likely to explain something, and therefore read first.
var first = []string{"persistentvolumeclaims", "horizontalpodautoscalers.autoscaling", "apiservices.apiregistration.k8s.io", "certificates.cert-manager.io", "persistentvolumes"}

// never are kinds that have no faults of their own. Those that are watched need not be read.
var never = []string{"pods", "nodes", "namespaces", "events", "events.events.k8s.io", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps",
	"jobs.batch", "configmaps", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
	"controllerrevisions.apps", "componentstatuses", "podtemplates", "replicationcontrollers"}

// look reads all objects of a kind. Nothing can be said about those without a status.
func (s *sweep) look(ctx context.Context, r cluster.Resource) (seldom bool, err error) {
	of := kinds.Discovered(r)
	if own := map[string]func(context.Context) ([]*suspect, error){"services": s.services, "secrets": s.releases}[r.FullName()]; own != nil {
		found, err := own(ctx)
		if err == nil {
			s.keep(r.FullName(), found)
		}
		return false, err
	}
	n, status, now := 0, false, time.Now()
	var found []*suspect
	classes := map[string]string{} // the storage classes of claims, by ID
	err = s.Hub.Each(ctx, of.GVR, s.Namespace, func(o *unstructured.Unstructured) {
		n++
		if _, has := o.Object["status"]; has {
			status = true
		}
		if x := suspicion(o, of); x != nil {
			classes[x.ID()] = watchers.TextAt(o.Object, "spec", "storageClassName")
			x.readAt = now
			found = append(found, x)
		}
	})
	if of.GVR.GroupResource() == claims {
		s.waiting(ctx, found)
		found = s.wanted(ctx, found, classes)
	}
	if err == nil && ctx.Err() == nil {
		s.keep(r.FullName(), found)
	}
	return !status && n > 0, err
}

package webhooks

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Backend is the state of a hook's Service.
type Backend struct {
	Gap      coverage.Gap // why it is not known
	Absent   bool
	External bool      // an ExternalName, which has no endpoints
	Ready    int       // endpoints, in the address family that has most
	Changed  time.Time // when its endpoints last did; zero if that is not recorded

	ports []string
}

// Known reports whether the Service and its endpoints could be read.
func (b Backend) Known() bool { return b.Gap.Level == coverage.Complete }

// Backends remembers the Services that were read, because many hooks share one.
type Backends map[types.NamespacedName]Backend

// Read returns the backend of a hook.
func (known Backends) Read(ctx context.Context, r watchers.Reader, hook Hook) Backend {
	if _, ok := known[hook.Service]; !ok {
		known[hook.Service] = readBackend(ctx, r, hook.Service)
	}

	return known[hook.Service]
}

// ReadBackends reads the backends of many hooks in parallel.
func ReadBackends(ctx context.Context, r watchers.Reader, hooks []Hook) Backends {
	var services []types.NamespacedName
	for _, hook := range hooks {
		if !slices.Contains(services, hook.Service) {
			services = append(services, hook.Service)
		}
	}

	var mu sync.Mutex
	known := Backends{}

	run.Each(ctx, run.MostAtOnce, services, func(_ int, service types.NamespacedName) {
		backend := readBackend(ctx, r, service)

		mu.Lock()
		defer mu.Unlock()
		known[service] = backend
	})

	return known
}

func readBackend(ctx context.Context, r watchers.Reader, name types.NamespacedName) (b Backend) {
	service := r.Get(ctx, kinds.Services(), name.Namespace, name.Name)

	switch {
	case service.Absent():
		return Backend{Absent: true}
	case service.Unknown():
		return Backend{Gap: watchers.GapOf("services", service.Err)}
	case watchers.TextAt(service.Object.Object, "spec", "type") == string(corev1.ServiceTypeExternalName):
		return Backend{External: true}
	}

	for _, port := range watchers.ObjectsAt(service.Object.Object, "spec", "ports") {
		b.ports = append(b.ports, fmt.Sprint(port["port"]))
	}

	ready := map[discoveryv1.AddressType]int{}
	query := watchers.Query{GVR: kinds.EndpointSlices(), Namespace: name.Namespace, Labels: discoveryv1.LabelServiceName + "=" + name.Name}

	read := r.List(ctx, query, watchers.AsTyped("EndpointSlice", nil, func(o watchers.Object) {
		slice := o.(*discoveryv1.EndpointSlice)
		for _, endpoint := range slice.Endpoints {
			if ptr.Deref(endpoint.Conditions.Ready, true) {
				ready[slice.AddressType]++
			}
		}
		b.Ready = max(b.Ready, ready[slice.AddressType])

		changed, err := time.Parse(time.RFC3339, slice.Annotations[corev1.EndpointsLastChangeTriggerTime])
		if err == nil && changed.After(b.Changed) {
			b.Changed = changed
		}
	}))

	b.Gap = watchers.GapOf(read.Resource, read.Err) // also if EndpointSlices are not served
	return b
}

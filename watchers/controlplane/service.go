package controlplane

import (
	"maps"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Leases is their resource.
var Leases = kinds.Resource{GVR: coordinationv1.SchemeGroupVersion.WithResource("leases"), Kind: "Lease", Namespaced: true}

// identityLabel is on the Lease that each API server renews every ten seconds. It outlasts the server by an hour or two.
const identityLabel = "apiserver.kubernetes.io/identity"

// defaultLeaseSeconds is the default of --leader-elect-lease-duration.
const defaultLeaseSeconds = 15

// Service is what the components write about themselves while they serve.
type Service struct {
	Addresses []string // of the Service kubernetes
	Port      string   // of its endpoints
	Leases    []*Lease // in kube-system

	LeaseState       feed.State // zero unless they are watched
	IsServiceLoading bool
}

// Lease is the row of a Lease. Its times are on its holder's clock.
type Lease struct {
	kinds.Meta
	Holder            string
	Acquired, Renewed time.Time
	Duration          time.Duration
	Transitions       int
}

var leaseRows = kinds.Project(Leases, nil, func(o runtime.Object, meta kinds.Meta, _ func(string) string) feed.Row {
	return leaseOf(meta, o.(*coordinationv1.Lease).Spec)
})

func leaseOf(meta kinds.Meta, spec coordinationv1.LeaseSpec) *Lease {
	// A leader that stops releases its Lease with a duration of 1 s, but the next one needs as long as after a crash.
	seconds := ptr.Deref(spec.LeaseDurationSeconds, 0)
	if ptr.Deref(spec.HolderIdentity, "") == "" {
		seconds = max(seconds, defaultLeaseSeconds)
	}

	return &Lease{
		Meta:        meta,
		Holder:      ptr.Deref(spec.HolderIdentity, ""),
		Acquired:    ptr.Deref(spec.AcquireTime, metav1.MicroTime{}).Time,
		Renewed:     ptr.Deref(spec.RenewTime, metav1.MicroTime{}).Time,
		Duration:    time.Duration(seconds) * time.Second,
		Transitions: int(ptr.Deref(spec.LeaseTransitions, 0)),
	}
}

var (
	leasesKey    = watchers.Key{GVR: Leases.GVR, Namespace: systemNamespace, As: leaseRows}
	addressesKey = watchers.Key{GVR: kinds.EndpointSlices(), Namespace: metav1.NamespaceDefault, Name: "kubernetes"}
)

// watchService leaves out what is not live, since an old Lease would look expired.
func watchService(hub *watchers.Hub, withAddresses bool) *watchers.Derived[Service] {
	keys := []watchers.Key{leasesKey}
	if withAddresses {
		keys = append(keys, addressesKey)
	}

	return watchers.Derive(hub, keys, 0, func(in watchers.Inputs) *Service {
		service := &Service{}

		for _, row := range liveRows(in, leasesKey) {
			service.Leases = append(service.Leases, row.(*Lease))
		}
		for _, row := range liveRows(in, addressesKey) {
			slice := row.(*kinds.EndpointSliceRow)
			service.Port = string(slice.Ports) // there is only one
			for _, endpoint := range slice.Endpoints {
				service.Addresses = append(service.Addresses, endpoint.Address)
			}
		}

		slices.Sort(service.Addresses)
		return service
	})
}

func serviceOf(latest *watchers.DerivedSnapshot[Service]) Service {
	service := *latest.Value
	service.LeaseState = latest.States[leasesKey]
	service.IsServiceLoading = latest.Gen == 0 || slices.ContainsFunc(slices.Collect(maps.Values(latest.States)), feed.State.Loading)

	return service
}

func liveRows(in watchers.Inputs, key watchers.Key) []feed.Row {
	if in.State(key).Phase != feed.Live {
		return nil
	}

	return in.Rows(key)
}

// LeaseNamed returns nil if there is no such Lease.
func (s Service) LeaseNamed(name string) *Lease {
	for _, lease := range s.Leases {
		if lease.Name == name {
			return lease
		}
	}

	return nil
}

// IdentityHost returns the host name of the API server that holds a Lease, or "" for any other Lease.
func (l *Lease) IdentityHost() string {
	if l.Labels.Get(identityLabel) != APIServer {
		return ""
	}

	return l.Labels.Get(corev1.LabelHostname)
}

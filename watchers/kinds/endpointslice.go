package kinds

import (
	"fmt"
	"slices"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
)

var endpointSliceKind = declare(Kind{
	Resource: Resource{GVR: discoveryv1.SchemeGroupVersion.WithResource("endpointslices"), Kind: "EndpointSlice", Namespaced: true},
}, (*Projector).endpointSlice)

// EndpointSlices returns the resource of EndpointSliceRow.
func EndpointSlices() schema.GroupVersionResource { return endpointSliceKind.GVR }

// EndpointSliceRow is a part of the endpoints of a service. A service with IPv4 and IPv6 has each pod in two slices.
type EndpointSliceRow struct {
	Meta
	Service     string
	AddressType string
	Ports       Names // of the endpoints, not those of the service
	Endpoints   []Endpoint
}

// Endpoint is a place to which a service sends requests.
type Endpoint struct {
	Address string
	Pod     string // empty if it is something else
	Node    string
	Ready   bool
}

func (p *Projector) endpointSlice(o *discoveryv1.EndpointSlice) *EndpointSliceRow {
	r := &EndpointSliceRow{Meta: p.Meta(&o.ObjectMeta), Service: p.share(o.Labels[discoveryv1.LabelServiceName]), AddressType: p.share(string(o.AddressType))}
	var ports []string
	for _, port := range o.Ports {
		if port.Port != nil && !slices.Contains(ports, fmt.Sprint(*port.Port)) { // TCP and UDP may have the same
			ports = append(ports, fmt.Sprint(*port.Port))
		}
	}
	r.Ports = Names(p.share(strings.Join(ports, ",")))
	for _, e := range o.Endpoints {
		at := Endpoint{Node: p.share(ptr.Deref(e.NodeName, "")), Ready: ptr.Deref(e.Conditions.Ready, true)}
		if len(e.Addresses) > 0 { // only the first one is used
			at.Address = e.Addresses[0]
		}
		if e.TargetRef != nil && e.TargetRef.Kind == "Pod" {
			at.Pod = e.TargetRef.Name
		}
		r.Endpoints = append(r.Endpoints, at)
	}
	return r
}

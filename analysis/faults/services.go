package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/finding"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

var (
	serviceResource = kinds.ResourceOf(kinds.Services())
	ingressResource = kinds.ResourceOf(kinds.Ingresses())
)

// settling is how long EndpointSlices may take to follow a change of their service.
const settling = 10 * time.Second

// backend is a service with the pods that it selects.
type backend struct {
	*kinds.ServiceRow
	by         string // the ingress that leads to it
	all, ready int
	partOf     []kinds.ObjectName // the workloads of the pods that are not ready
	workloads  []kinds.ObjectName // and of all
	namesake   *kinds.PodRow      // the latest pod of a workload with the same name as the service
	since      time.Time          // when the last of its pods stopped being ready
}

// port is a port of a service that leads to a port of its pods by name.
type port struct{ service, name, target string }

// lostPorts returns the ports for which the pods have none with that name, by the namespace and name of the service. Such a port is missing
// from its EndpointSlices.
func (s *sweep) lostPorts(ctx context.Context, named []port) (map[string]port, error) {
	if len(named) == 0 {
		return nil, nil
	}
	served := map[string][]string{} // the names of the ports of each service that has endpoints
	err := s.Hub.Each(ctx, kinds.EndpointSlices(), s.Namespace, func(o *unstructured.Unstructured) {
		if len(watchers.ObjectsAt(o.Object, "endpoints")) == 0 {
			return
		}
		service := o.GetNamespace() + "/" + o.GetLabels()[discoveryv1.LabelServiceName]
		names := served[service]
		for _, p := range watchers.ObjectsAt(o.Object, "ports") {
			names = append(names, watchers.TextAt(p, "name"))
		}
		served[service] = names
	})
	if err != nil {
		return nil, ignoreForbidden(err)
	}
	lost := map[string]port{}
	for _, p := range slices.Backward(named) { // the first one counts
		if names, ok := served[p.service]; ok && !slices.Contains(names, p.name) {
			lost[p.service] = p
		}
	}
	return lost, nil
}

// services finds services that nobody answers, and ingresses that lead to none.
func (s *sweep) services(ctx context.Context) ([]*suspect, error) {
	var services []*kinds.ServiceRow
	var ingresses []*kinds.IngressRow
	var named []port
	young := map[string]bool{} // IDs of ingresses whose certificates may not have been issued yet
	err := errors.Join(
		s.Hub.Each(ctx, kinds.Services(), s.Namespace, func(o *unstructured.Unstructured) {
			if r, _ := kinds.RowOf(o, serviceResource); r != nil {
				services = append(services, r.(*kinds.ServiceRow))
			}
			for _, p := range watchers.ObjectsAt(o.Object, "spec", "ports") {
				if target := watchers.TextAt(p, "targetPort"); target != "" && time.Since(lastChange(o)) > settling {
					named = append(named, port{o.GetNamespace() + "/" + o.GetName(), watchers.TextAt(p, "name"), target})
				}
			}
		}),
		s.Hub.Each(ctx, kinds.Ingresses(), s.Namespace, func(o *unstructured.Unstructured) {
			if r, _ := kinds.RowOf(o, ingressResource); r != nil {
				ingresses = append(ingresses, r.(*kinds.IngressRow))
				young[r.ID()] = time.Since(lastChange(o)) < issuing
			}
		}),
	)
	if err != nil {
		return nil, err
	}
	if len(services)+len(ingresses) == 0 {
		return nil, nil
	}
	pods, err := s.Hub.Rows(ctx, watchers.Key{GVR: kinds.Pods(), Namespace: s.Namespace})
	if err != nil {
		return nil, err
	}
	lost, err := s.lostPorts(ctx, named)
	if err != nil {
		return nil, err
	}
	secrets := secretsOf(ingresses)
	absent, err := s.absent(ctx, secrets)
	if err != nil {
		return nil, err
	}
	found, now := unanswered(services, ingresses, pods, lost), time.Now()
	for _, in := range ingresses {
		if x := uncertified(in, absent); x != nil && !young[in.ID()] {
			found = add(found, x)
		}
	}
	found = append(found, s.certificates.expired(ctx, s.Hub, secrets)...)
	for _, x := range found {
		x.readAt = now
	}
	return found, nil
}

// add adds what was found. An object has only one row, so that the reasons are joined.
func add(found []*suspect, x *suspect) []*suspect {
	if i := slices.IndexFunc(found, func(was *suspect) bool { return was.ID() == x.ID() }); i >= 0 {
		found[i].saw.Why += " " + x.saw.Why
		return found
	}
	return append(found, x)
}

// unanswered judges services by their pods. A service without pods is only a fault if it can be reached from outside, or if a workload with the same
// name has pods: many are scaled to zero, not in use yet, or for replicas that an operator does not always run.
func unanswered(services []*kinds.ServiceRow, ingresses []*kinds.IngressRow, pods []feed.Row, lost map[string]port) (found []*suspect) {
	g, backends := refs.NewGraph(), map[kinds.ObjectName]*backend{}
	for _, r := range services {
		backends[serviceResource.NameOf(r)] = &backend{ServiceRow: r}
		g.AddRows(serviceResource, r)
	}
	for _, in := range ingresses {
		for _, name := range in.Undefined.Split() {
			found = add(found, &suspect{Meta: in.Meta, of: ingressResource, row: in, level: finding.Warning, saw: Reason{Cause: "no service",
				Why: fmt.Sprintf("It leads to the load balancer's action %s, which no annotation defines.", name)}})
		}
		for _, name := range in.Services.Split() {
			if b := backends[refs.Service(in.Namespace, name)]; b != nil {
				b.by = in.Name
				continue
			}
			found = add(found, &suspect{Meta: in.Meta, of: ingressResource, row: in, level: finding.Warning, saw: Reason{Cause: "no service",
				Why: fmt.Sprintf("It leads to service %s, which does not exist.", name)}})
		}
	}
	for _, r := range pods {
		p, ok := r.(*kinds.PodRow)
		if !ok || p.Class == kinds.PodCompleted {
			continue
		}
		workload := p.BelongsTo()
		if b := backends[refs.Service(p.Namespace, workload.Name)]; b != nil && (b.namesake == nil || p.Created.After(b.namesake.Created)) {
			b.namesake = p
		}
		for _, s := range g.Selecting(p.Namespace, p.Labels) {
			b := backends[serviceResource.NameOf(s)]
			if !slices.Contains(b.workloads, workload) {
				b.workloads = append(b.workloads, workload)
			}
			if b.all++; p.Class == kinds.PodRunning {
				b.ready++
				continue
			}
			if at := cmp.Or(p.Since, p.Created); at.After(b.since) {
				b.since = at
			}
			if !slices.Contains(b.partOf, workload) {
				b.partOf = append(b.partOf, workload)
			}
		}
	}
	for _, b := range backends {
		if b.Selector == "" || b.Type == "ExternalName" {
			continue
		}
		f, level := Reason{Cause: "no ready pod", Since: b.since}, finding.Critical
		if b.all == 0 && b.namesake != nil {
			f.Cause, b.workloads = "wrong selector", []kinds.ObjectName{b.namesake.BelongsTo()}
		}
		switch p, isLost := lost[b.Namespace+"/"+b.Name]; {
		case b.ready > 0 && isLost:
			f, b.partOf = Reason{Cause: "wrong port", Why: fmt.Sprintf("It sends requests to port %q, but its pods have no port with that name.", p.target)}, nil
			level = partialIf(strings.Contains(b.Ports, ","))
		case b.ready > 0:
			continue
		case b.all > 0:
			f.Why = fmt.Sprintf("Nobody answers its clients: of %s, none is ready.", figure.Plural(b.all, "pod"))
		case b.by != "":
			f.Why = fmt.Sprintf("Ingress %s leads to it, but no pod has the labels that it selects (%s).", b.by, b.Selector)
		case b.Type == "LoadBalancer":
			f.Why = fmt.Sprintf("It has a load balancer, but no pod has the labels that it selects (%s).", b.Selector)
		case b.namesake != nil:
			f.Since = b.namesake.Created
			f.Why = fmt.Sprintf("Nobody answers its clients: no pod has the labels that it selects (%s), not even those of %s %s.",
				b.Selector, b.namesake.BelongsTo().Kind, b.Name)
		default:
			continue
		}
		found = append(found, &suspect{Meta: b.Meta, of: serviceResource, row: b.ServiceRow, level: level, grace: patience, saw: f, partOf: b.partOf, affects: b.workloads})
	}
	return found
}

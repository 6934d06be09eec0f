package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/internal/figure"
	"fathom/watchers"
)

var (
	serviceResource = watchers.ResourceOf(watchers.Services())
	ingressResource = watchers.ResourceOf(watchers.Ingresses())
)

// backend is a service with the pods that it selects.
type backend struct {
	*watchers.ServiceRow
	selects    labels.Selector
	by         string // the ingress that leads to it
	all, ready int
	partOf     []watchers.ObjectName // the workloads of the pods that are not ready
	namesake   *watchers.PodRow      // the latest pod of a workload with the same name as the service, which does not select it
	since      time.Time             // when the last of its pods stopped being ready
}

// errNotAllPods means that services cannot be judged yet.
var errNotAllPods = errors.New("not all pods are known")

// services finds services that nobody answers, and ingresses that lead to none. The pods come from the list that is watched anyway.
func (s *sweep) services(ctx context.Context) ([]*suspect, error) {
	var services []*watchers.ServiceRow
	var ingresses []*watchers.IngressRow
	young := map[string]bool{} // IDs of ingresses whose certificates may not have been issued yet
	err := errors.Join(
		s.Hub.Each(ctx, watchers.Services(), s.Namespace, func(o *unstructured.Unstructured) {
			if r, _ := watchers.RowOf(o, serviceResource); r != nil {
				services = append(services, r.(*watchers.ServiceRow))
			}
		}),
		s.Hub.Each(ctx, watchers.Ingresses(), s.Namespace, func(o *unstructured.Unstructured) {
			if r, _ := watchers.RowOf(o, ingressResource); r != nil {
				ingresses = append(ingresses, r.(*watchers.IngressRow))
				young[r.ID()] = time.Since(lastChange(o)) < issuing
			}
		}),
	)
	if err != nil {
		return nil, err
	}
	pods, more, err := s.Hub.Some(ctx, watchers.Selection{GVR: watchers.Pods(), Namespace: s.Namespace})
	if err != nil || more > 0 {
		return nil, cmp.Or(err, errNotAllPods)
	}
	secrets := secretsOf(ingresses)
	absent, err := s.absent(ctx, secrets)
	if err != nil {
		return nil, err
	}
	found, now := unanswered(services, ingresses, pods), time.Now()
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
func unanswered(services []*watchers.ServiceRow, ingresses []*watchers.IngressRow, pods []watchers.Row) (found []*suspect) {
	byName, byNamespace := map[string]*backend{}, map[string][]*backend{}
	for _, r := range services {
		b := &backend{ServiceRow: r}
		byName[r.Namespace+"/"+r.Name] = b
		if sel, err := labels.Parse(r.Selector); err == nil && r.Selector != "" && r.Type != "ExternalName" {
			b.selects = sel
			byNamespace[r.Namespace] = append(byNamespace[r.Namespace], b)
		}
	}
	for _, in := range ingresses {
		for _, name := range in.Services.Split() {
			if b := byName[in.Namespace+"/"+name]; b != nil {
				b.by = in.Name
				continue
			}
			found = add(found, &suspect{Meta: in.Meta, of: ingressResource, row: in, level: Partial, saw: Reason{Cause: "no service",
				Why: fmt.Sprintf("It leads to service %s, which does not exist.", name)}})
		}
	}
	for _, r := range pods {
		p, ok := r.(*watchers.PodRow)
		if !ok || p.Class == watchers.PodCompleted {
			continue
		}
		workload := p.BelongsTo()
		for _, b := range byNamespace[p.Namespace] {
			if !b.selects.Matches(p.Labels) {
				if workload.Name == b.Name && (b.namesake == nil || p.Created.After(b.namesake.Created)) {
					b.namesake = p
				}
				continue
			}
			if b.all++; p.Class == watchers.PodRunning {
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
	for _, all := range byNamespace {
		for _, b := range all {
			f := Reason{Cause: "no ready pod", Since: b.since}
			switch {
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
			found = append(found, &suspect{Meta: b.Meta, of: serviceResource, row: b.ServiceRow, level: Down, grace: patience, saw: f, partOf: b.partOf})
		}
	}
	return found
}

package faults

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/refs"
	"fathom/analysis/status"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

var (
	serviceResource = kinds.ResourceOf(kinds.Services())
	ingressResource = kinds.ResourceOf(kinds.Ingresses())
)

// backend is a service with the pods that it selects.
type backend struct {
	*kinds.ServiceRow
	by         string // the ingress that leads to it
	all, ready int
	mayBeReady bool               // a pod was saved without its status
	partOf     []kinds.ObjectName // the workloads of the pods that are not ready
	workloads  []kinds.ObjectName // and of all
	namesake   *kinds.PodRow      // the latest pod of a workload with the same name as the service
	idle       *kinds.WorkloadRow // whose pods it would select
	samples    []*kinds.PodRow    // a ready pod for each set of declared ports
	serving    []*kinds.PodRow    // a ready pod of each of the first workloads
	since      time.Time          // when the last of its pods stopped being ready
}

// onlyForIngresses are read by the pass over Services, whose own verdicts do not depend on them.
var onlyForIngresses = []string{"secrets", "ingressclasses.networking.k8s.io", "endpointslices.discovery.k8s.io"}

// These find the Services that nobody answers, and the Ingresses that lead to none, in one pass.
var (
	serviceRule = rule{judges: []string{"services"}, start: startServices, inputs: inputs{
		watches:  []schema.GroupVersionResource{kinds.Pods()},
		triggers: []schema.GroupVersionResource{kinds.EndpointSlices()},
		siblings: true,
		ignores:  onlyForIngresses,
	}}

	ingressRule = rule{judges: []string{fullName(ingressResource)}, scannedWith: "services", inputs: inputs{
		watches:   []schema.GroupVersionResource{kinds.Pods()},
		triggers:  []schema.GroupVersionResource{kinds.Services(), kinds.EndpointSlices()},
		siblings:  true,
		decidedBy: append([]string{"services"}, onlyForIngresses...),
	}}
)

func startServices(s *sweep, _ kinds.Resource) pass {
	var services []*kinds.ServiceRow
	written := selectorTimes{}

	take := func(o *unstructured.Unstructured) {
		if r, _ := kinds.RowOf(o, serviceResource); r != nil {
			services = append(services, r.(*kinds.ServiceRow))
			written[r.ID()] = selectorWritten(o)
		}
	}

	return pass{take: take, finish: func(ctx context.Context, k *Scanned) {
		found := s.judgeWithIngresses(ctx, services, k.read)
		written.dateMismatches(found.suspects)
		k.suspects, k.others, k.gap = found.suspects, found.others, found.gap
	}}
}

func (s *sweep) judgeWithIngresses(ctx context.Context, services []*kinds.ServiceRow, serviceRead coverage.Read) Scanned {
	if serviceRead.Level() == coverage.Failed || !serviceRead.Conclusive() && len(services) == 0 {
		return Scanned{}
	}

	var ingresses []*unstructured.Unstructured
	hasServices := completeIn(serviceRead, services)
	ingressRead := s.listObjects(ctx, ingressResource, func(o *unstructured.Unstructured) {
		if hasServices(o.GetNamespace()) {
			ingresses = append(ingresses, o)
		}
	})
	if len(services)+len(ingresses) == 0 {
		return Scanned{gap: gapOf(ingressRead)}
	}

	pods, podRead := s.watchedPods(ctx)
	hasPods := completeIn(podRead, pods)

	k := s.judgeServices(ctx, services, ingresses, pods, func(namespace string) coverage.Gap {
		if hasPods(namespace) {
			return coverage.Gap{}
		}
		return gapOf(podRead)
	})
	k.gap = cmp.Or(gapOf(serviceRead), gapOf(ingressRead))

	for id, other := range k.others {
		if other.Health == finding.Fine && !s.forOne { // hints are for the preview; a list would show them as problems
			other.Why = ""
			k.others[id] = other
		}
	}

	return k
}

// judgeServices judges Services, and the Ingresses in objects.
func (s *sweep) judgeServices(ctx context.Context, services []*kinds.ServiceRow, objects []*unstructured.Unstructured,
	pods []feed.Row, podGap func(namespace string) coverage.Gap) Scanned {
	var routes []routeObject
	var ingresses []*kinds.IngressRow
	young := map[string]bool{} // IDs of ingresses whose certificates may not have been issued yet
	for _, o := range objects {
		if r, _ := kinds.RowOf(o, ingressResource); r != nil {
			ingresses = append(ingresses, r.(*kinds.IngressRow))
			routes = append(routes, routeObjectOf(o, r))
			young[r.ID()] = s.Hub.Now().Sub(status.LastChange(o)) < issuing
		}
	}
	secrets := secretsOf(ingresses)
	tracked, ledger := coverage.Track(ctx)
	absent, _ := s.absent(tracked, secrets) // the ledger has the error
	secretGaps := ledger.Gaps()
	coverage.Record(ctx, secretGaps...)

	now := s.Hub.Now()
	k, fine := unanswered(services, ingresses, pods, s.idleLister(ctx))
	s.checkProtocols(ctx, &k, fine)
	k.addUnlessSuspected(s.findWideSelectors(ctx, fine))

	k.suspects = slices.DeleteFunc(k.suspects, func(x *suspect) bool { return x.of == serviceResource && isGap(podGap(x.Namespace)) })
	for _, service := range services {
		if gap := podGap(service.Namespace); service.Selector != "" && isGap(gap) {
			k.others[service.ID()] = calm{unknownWithout(gap), service.ResourceVersion}
		}
	}

	k.suspects = append(k.suspects, s.danglingAliases(ctx, services)...)
	s.judgeRoutes(ctx, &k, ingressResource, routes, k.verdictsOn(services, now))

	for _, in := range ingresses {
		if len(secretGaps) > 0 && in.Secrets != "" && isGap(secretGaps[0].In(in.Namespace)) && !k.others[in.ID()].Health.IsFault() {
			k.others[in.ID()] = calm{unknownWithout(secretGaps[0]), in.ResourceVersion}
		}
		if x := uncertified(in, absent); x != nil && !young[in.ID()] {
			k.suspects = add(k.suspects, x)
		}
	}
	k.suspects = append(k.suspects, s.certificates.expired(ctx, s.Hub, secrets)...)
	for _, x := range s.certificates.wrongHosts(ingresses, now) {
		if !young[x.ID()] {
			k.suspects = add(k.suspects, x)
		}
	}
	for _, x := range k.suspects {
		x.readAt = now
	}
	if !s.KeepAll {
		k.others = nil
	}
	return k
}

// idleLister returns the workloads of some namespaces that are scaled to 0, and why there may be more.
type idleLister func(namespaces sets.Set[string]) ([]*kinds.WorkloadRow, coverage.Gap)

func (s *sweep) idleLister(ctx context.Context) idleLister {
	return func(namespaces sets.Set[string]) ([]*kinds.WorkloadRow, coverage.Gap) {
		return listIdleWorkloads(ctx, s.Hub, s.selectionsFor(namespaces))
	}
}

func listIdleWorkloads(ctx context.Context, r watchers.Reader, selections []string) (all []*kinds.WorkloadRow, gap coverage.Gap) {
	isIdle := func(row feed.Row) bool { return row.(*kinds.WorkloadRow).Desired == 0 }
	collect := watchers.AsRows(nil, func(w *kinds.WorkloadRow) { all = append(all, w) })

	for _, gvr := range []schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets()} {
		query := watchers.Query{GVR: gvr, Match: isIdle, From: watchers.FromOpenWatch}
		gap = cmp.Or(gap, listInEach(ctx, r, selections, query, collect))
	}

	return scan.ByName(all), gap
}

// findIdleWorkloads tells the services without pods which workload they would select.
func findIdleWorkloads(g *refs.Graph, backends map[kinds.ObjectName]*backend, listIdle idleLister) coverage.Gap {
	namespaces := sets.New[string]()
	for _, b := range backends {
		if b.all == 0 && b.Selector != "" {
			namespaces.Insert(b.Namespace)
		}
	}
	if len(namespaces) == 0 {
		return coverage.Gap{}
	}

	idle, gap := listIdle(namespaces)
	for _, w := range idle {
		for _, s := range g.Selecting(w.Namespace, kinds.Labels(w.Selector+","+string(w.Labels))) { // its pods would have these labels
			backends[serviceResource.NameOf(s)].idle = w
		}
	}

	return gap
}

// add adds what was found. An object has only one row, so that the reasons are joined.
func add(found []*suspect, x *suspect) []*suspect {
	if i := slices.IndexFunc(found, func(was *suspect) bool { return was.Name == x.Name && was.ID() == x.ID() && was.of == x.of }); i >= 0 {
		found[i].saw = found[i].saw.and(x.saw)
		found[i].grace = min(found[i].grace, x.grace)
		return found
	}
	return append(found, x)
}

// unanswered judges services by their pods. Many without pods are scaled to zero, not in use yet, or for replicas that an operator does not
// always run. Such a service is only a fault if it can be reached from outside, or if it seems to be meant for pods that it does not select.
func unanswered(services []*kinds.ServiceRow, ingresses []*kinds.IngressRow, pods []feed.Row, listIdle idleLister) (_ Scanned, fine []*backend) {
	var found []*suspect
	others := map[string]calm{}
	unselected := map[string]*strays{} // by namespace
	g, backends := refs.NewGraph(), map[kinds.ObjectName]*backend{}
	for _, r := range services {
		backends[serviceResource.NameOf(r)] = &backend{ServiceRow: r}
		g.AddRows(serviceResource, r)
	}
	for _, in := range ingresses {
		others[in.ID()] = calm{finding.Is(finding.Fine, ""), in.ResourceVersion}
		for _, name := range in.Services.Split() {
			if b := backends[refs.Service(in.Namespace, name)]; b != nil {
				b.by = in.Name
			}
		}
		if x := checkALBActions(in, func(name string) bool { return backends[refs.Service(in.Namespace, name)] != nil }); x != nil {
			found = append(found, x)
		}
	}
	for _, r := range pods {
		p, ok := r.(*kinds.PodRow)
		if !ok || p.Ended() {
			continue
		}
		workload := p.BelongsTo()
		if b := backends[refs.Service(p.Namespace, workload.Name)]; b != nil && (b.namesake == nil || p.Created.After(b.namesake.Created)) {
			b.namesake = p
		}
		selecting := g.Selecting(p.Namespace, p.Labels)
		if len(selecting) == 0 {
			if unselected[p.Namespace] == nil {
				unselected[p.Namespace] = &strays{pods: map[kinds.ObjectName]*kinds.PodRow{}}
			}
			unselected[p.Namespace].pods[workload] = p
		}
		for _, s := range selecting {
			b := backends[serviceResource.NameOf(s)]
			if !slices.Contains(b.workloads, workload) {
				b.workloads = append(b.workloads, workload)
			}
			if b.all++; p.Class == kinds.PodRunning {
				b.noteServing(p)
				if b.ready++; p.Ports != "" && !slices.ContainsFunc(b.samples, func(o *kinds.PodRow) bool { return o.Ports == p.Ports }) {
					b.samples = append(b.samples, p)
				}
				continue
			}
			b.mayBeReady = b.mayBeReady || p.LacksStatus()
			if at := cmp.Or(p.Since, p.Created); at.After(b.since) {
				b.since = at
			}
			if !slices.Contains(b.partOf, workload) {
				b.partOf = append(b.partOf, workload)
			}
		}
	}
	idleGap := findIdleWorkloads(g, backends, listIdle)
	for _, b := range backends {
		if b.all == 0 && b.namesake == nil && b.Selector != "" {
			b.namesake = unselected[b.Namespace].nearlySelectedBy(b.Selector)
		}
		if x, v := b.judge(); x != nil && b.all == 0 && isGap(idleGap) { // its workload may be scaled to 0
			others[b.ID()] = calm{unknownWithout(idleGap), b.ResourceVersion}
		} else if x != nil {
			found = append(found, x)
		} else {
			others[b.ID()] = calm{v, b.ResourceVersion}
			if v.Health == finding.Fine {
				fine = append(fine, b)
			}
		}
	}
	return Scanned{suspects: found, others: others}, fine
}

// noPods is the cause of a Service that selects nothing and is no fault by itself.
const noPods = "no pods"

// describeMismatch returns a sentence to append, with the labels in which the intended pods differ from the selector.
func (b *backend) describeMismatch() string {
	if b.namesake == nil {
		return ""
	}

	var differences []string
	for term := range strings.SplitSeq(b.Selector, ",") {
		key, wanted, _ := strings.Cut(term, "=")
		if value, has := b.namesake.Labels.Lookup(key); !has {
			differences = append(differences, "no label "+key)
		} else if value != wanted {
			differences = append(differences, key+"="+value)
		}
	}

	owner := b.namesake.BelongsTo()
	subject := "The pods of " + owner.Kind + " " + owner.Name + " have "
	if owner.Kind == "Pod" {
		subject = "Pod " + owner.Name + " has "
	}

	return " " + subject + strings.Join(differences, ", ") + "."
}

// judge returns a suspect, or else the verdict.
func (b *backend) judge() (*suspect, finding.Verdict) {
	if b.Selector == "" || b.Type == "ExternalName" { // somebody else says where it leads
		return nil, finding.Verdict{}
	}
	x := &suspect{Meta: b.Meta, of: serviceResource, row: b.ServiceRow, level: finding.Critical, grace: patience, partOf: b.partOf, affects: b.workloads,
		saw: Reason{Cause: "no ready pod", Since: b.since}, meanwhile: finding.Is(finding.Progressing, "starting")}
	f := &x.saw
	if f.Short = "no ready pod"; b.all == 0 {
		f.Short = "no pod matches " + b.Selector
	}
	if b.all == 0 && b.namesake != nil {
		f.Cause, x.affects = "wrong selector", []kinds.ObjectName{b.namesake.BelongsTo()}
		x.missedPod = b.namesake
	}
	switch {
	case b.ready > 0:
		why, level := b.wrongPort()
		if why == "" {
			return nil, finding.Verdict{Health: finding.Fine, Finding: finding.Finding{Why: b.undeclaredPortHint()}}
		}
		x.saw, x.level, x.partOf = Reason{Cause: "wrong port", Why: why}, level, nil
	case b.mayBeReady:
		return nil, withoutStatus("The status of the selected pods was not saved.")
	case b.all == 1:
		f.Why = "The only selected pod is not ready."
	case b.all > 0:
		f.Why = fmt.Sprintf("None of the %s is ready.", figure.Plural(b.all, "pod"))
	case b.idle != nil:
		v := finding.Is(finding.Resting, "scaled to 0")
		v.Why = b.idle.Kind + " " + b.idle.Name + " is scaled to 0."
		return nil, v
	case b.by != "":
		f.Why = fmt.Sprintf("Selector %s matches no pods, but Ingress %s routes to this Service.", b.Selector, b.by) + b.describeMismatch()
	case b.Type == "LoadBalancer":
		f.Why = fmt.Sprintf("Selector %s matches no pods, so the load balancer has no backends.", b.Selector) + b.describeMismatch()
	case b.namesake != nil:
		f.Since = b.namesake.Created
		f.Why = "Selector " + b.Selector + " matches no pods." + b.describeMismatch()
	default:
		v := finding.Is(finding.Unknown, noPods)
		v.Meaning = "No running pod matches the selector (" + b.Selector + ")." // for a route, which shows that it is not intended
		v.Why = v.Meaning + " This may be intentional."
		return nil, v
	}
	return x, finding.Verdict{}
}

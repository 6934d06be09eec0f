package engine

import (
	"slices"
	"strings"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/storagerules"
	"fathom/analysis/diagnosis/internal/rules/workloadrules"
	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Demand says which verdicts a view shows. Only what these depend on is read.
type Demand struct {
	Namespace string // a selection; empty for the whole cluster

	Resources []kinds.Resource
	// Kinds selects further resources, which are judged without the watches that may explain their faults. It may be nil.
	// Like Requested, it is called with locks held, so it must not block or use the hub.
	Kinds func(cluster.Resource) bool
	// Workloads are all that make pods, with their pods, nodes and namespaces.
	Workloads bool
	// Affecting adds the templates of workloads, and the objects whose faults affect them.
	Affecting bool
	// Events add what controllers report, which a plain list of custom resources does without.
	Events bool
	// Faults also asks for those that are no verdict on an object, such as an idle operator or a failed Helm release.
	Faults bool
	// Optional means that the view has its rows without these reads, so that a failed one only warns.
	Optional bool
	// Local is for a caller that judges a change, and compares the revisions itself. It also does without the pods of other
	// namespaces, which tell how much room the nodes have left.
	Local bool

	// Requested returns what the user has asked for at the moment. It may be nil.
	Requested func() Request
}

// Request allows reads that stand out in an audit log, so they are for a user who has asked for the faults, or for the PVCs.
type Request struct {
	Secrets  bool                   // those with the certificates of Ingresses and Gateways
	Kubelets *storagerules.Kubelets // may be nil
	// Comparison changes what the rules store, so no view may share the service. It may be nil.
	Comparison *rules.Comparison
}

func (r Request) changesScans() bool { return r.Secrets || r.Kubelets != nil || r.Comparison != nil }

// plan is what a demand needs. It is immutable.
type plan struct {
	Demand
	rules.Inputs
	keys []watchers.Key
}

func newPlan(d Demand) *plan {
	p := &plan{Demand: d, Inputs: planFor(d.Resources...)}

	if d.Workloads {
		p.Watches = slices.Concat(p.Watches, workloadrules.WorkloadInputs.Watches, rules.Workloads)
	}
	if d.Workloads && d.Namespace == "" {
		p.Watches = append(p.Watches, kinds.Namespaces())
	}
	if d.Affecting {
		p.Scans = slices.Concat(p.Scans, rules.WithTemplates, rules.AffectWorkloads)
	}
	if d.Events {
		p.Watches = append(p.Watches, kinds.Events())
	}

	for _, gvr := range p.Watches {
		key := watchers.Key{GVR: gvr}
		if kinds.ResourceOf(gvr).Namespaced {
			key.Namespace = d.Namespace
		}
		if !slices.Contains(p.keys, key) {
			p.keys = append(p.keys, key)
		}
	}

	return p
}

func (p *plan) hasScans() bool { return len(p.Scans) > 0 || p.Kinds != nil }

func (p *plan) comparesRollouts() bool {
	return !p.Local && (p.Workloads || slices.ContainsFunc(p.Resources, mayRegress))
}

func (p *plan) scansKind(r cluster.Resource) bool {
	name := r.FullName()
	isSelected := slices.Contains(p.Scans, name) || p.Kinds != nil && p.Kinds(r)

	switch name {
	case requestsScan:
		return !p.Local && slices.Contains(p.Watches, kinds.Nodes())
	case coverage.Statuses:
		return p.Faults
	case operatorsScan:
		return p.Faults && isSelected
	case reviewScan:
		return p.comparesRollouts()
	case volumeScan:
		return p.Requested != nil && p.scansKind(cluster.Resource{Name: rules.Claims.Resource})
	case rules.FullName(helm.Secrets), rules.FullName(helm.ConfigMaps):
		return p.Faults && isSelected || slices.Contains(p.Resources, rules.Release)
	default:
		return isSelected
	}
}

// gapsOf returns what the verdicts lack. A view of all workloads has their watches itself, and reports those.
func (p *plan) gapsOf(in watchers.Inputs, ofScans []coverage.Gap) []coverage.Gap {
	if p.Workloads {
		return ofScans
	}

	gaps := slices.DeleteFunc(ofScans, func(gap coverage.Gap) bool {
		isOtherAPIGroup := strings.Contains(gap.Resource, "/")
		return isOtherAPIGroup || slices.Contains(p.Ignores, gap.Resource)
	})

	for _, key := range p.keys {
		state := in.State(key)
		expected := state.Phase == feed.Denied && key.Namespace != p.Namespace // a tenant's nodes
		mayBeBehind := state.Partial && state.Lacks == coverage.Complete       // as the list itself then is

		if !state.Loading() && !state.Conclusive() && !expected && !mayBeBehind {
			gaps = append(gaps, state.Gap(key.GVR.GroupResource().String()))
		}
	}

	for i, gap := range gaps {
		isShown := slices.ContainsFunc(p.Resources, func(of kinds.Resource) bool { return rules.FullName(of) == gap.Resource })
		onlyExplains := !isShown && p.Inputs.OnlyExplains(gap.Resource)
		gaps[i].Optional = gap.Optional || p.Optional || onlyExplains
	}

	return gaps
}

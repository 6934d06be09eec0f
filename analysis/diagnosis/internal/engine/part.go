package engine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// part is a fault of an object that is not watched. If it is the same as that of a watched object, there is one row for both.
type part struct {
	*rules.Fault
	told   bool
	folded bool   // its owner has the same fault
	waiter string // see suspect

	finalizers []string
}

// withParts returns the fault with what other objects say about it: a claim says why a workload has no volume, and an object with a finalizer
// keeps its namespace. A service whose pods do not work adds nothing.
func withParts(f *rules.Fault, parts []*part) *rules.Fault {
	var first, obstacle *part // by name, so that the text stays the same
	var told []*part
	for _, p := range parts {
		if p.waiter != "" && (!f.MayAwaitVolume() || p.waiter != cmp.Or(f.Pod, f.Name)) {
			continue
		}
		if p.Cause == rules.Volume && (p.Reason.NoVolume == "" || f.Reason.NoVolume == "") || p.Cause == rules.StuckDeletion && p.Cause != f.Cause {
			continue
		}
		p.told = true
		told = append(told, p)
		if p.waiter != "" && (obstacle == nil || p.Name < obstacle.Name) {
			obstacle = p
		}
		if first == nil || compareParts(p, first) < 0 {
			first = p
		}
	}
	if first == nil {
		return f
	}

	why := f.Reason
	if claim := first.Reason; why.NoVolume != "" && claim.NoVolume != "" {
		why.Why = rules.LacksVolume("PVC "+first.Name, claim.NoVolume).Why
		why.Short, why.Next, why.Culprit = claim.Short, claim.Next, cmp.Or(claim.Culprit, first.ObjectName())
	}
	if obstacle != nil {
		why.Cause, why.Why = rules.Volume, "Waiting for PVC "+obstacle.Name+". "+obstacle.Why
		why.Short, why.Culprit = "PVC "+obstacle.Name+": "+obstacle.Short, obstacle.ObjectName()
	}
	if space, ok := f.Row.(*kinds.NamespaceRow); ok {
		why.Why = describeHolders(space, told)
	}

	out := f.Restated(why, f.Severity)
	for _, p := range told {
		out.StandsFor = append(out.StandsFor, p.ObjectName())
	}
	return out
}

// quotedBy adds what a custom resource says to the fault of its pod or workload, which stands for it.
func (p *part) quotedBy(f *rules.Fault) *rules.Fault {
	if p.ObjectName() != kinds.OwnerOf(f.Row) || !refs.IsCustom(p.Of.GVR.Group) || p.Cause == f.Cause { // its pods may decide its verdict
		return f
	}

	out := *f
	out.Warning = rules.Warning{Source: p.Of.Kind + " " + p.Name, Message: p.Why, IsOfOwner: true}
	out.StandsFor = append(slices.Clip(f.StandsFor), p.ObjectName())
	out.Links = p.Links

	return &out
}

// compareParts puts first what explains most: a PVC without a volume, and then the worst.
func compareParts(a, b *part) int {
	if (a.Reason.NoVolume == "") != (b.Reason.NoVolume == "") {
		return strings.Compare(b.Reason.NoVolume, a.Reason.NoVolume)
	}

	return cmp.Or(cmp.Compare(b.Severity, a.Severity), strings.Compare(a.Of.Kind, b.Of.Kind), strings.Compare(a.Name, b.Name))
}

// describeHolders names the objects that keep a namespace, each with a finalizer that it has itself.
func describeHolders(space *kinds.NamespaceRow, parts []*part) string {
	named := statusrules.RemainingFinalizers.FindStringSubmatch(space.Blocked)

	var holders, others []string
	for _, p := range slices.SortedFunc(slices.Values(parts), compareParts) {
		if name := p.Of.Kind + " " + p.Name; named != nil && slices.Contains(p.finalizers, named[1]) {
			holders = append(holders, name)
		} else if len(p.finalizers) > 0 {
			others = append(others, fmt.Sprintf("%s (%s)", name, strings.Join(p.finalizers, ", ")))
		}
	}

	have := "objects in the namespace have"
	if len(holders) == 1 {
		have = holders[0] + " has"
	} else if len(holders) > 1 {
		have = figure.Some(holders, 1) + " have"
	}

	why := statusrules.Blocked(space.Blocked, have)
	if len(others) > 0 {
		why += " Finalizers also remain on " + figure.Some(others, 2) + "."
	}

	return why
}

// WithLostNodes tells a node that is down or not ready what it has taken along.
func WithLostNodes(all []*rules.Fault) []*rules.Fault {
	all = slices.Clone(all)
	lost := map[string][]*rules.Fault{}
	for _, f := range all {
		if node := f.Reason.Node; node != "" {
			lost[node] = append(lost[node], f)
		}
	}
	for i, f := range all {
		if f.Of != rules.NodeResource || len(lost[f.Name]) == 0 {
			continue
		}
		why, names := f.Reason, map[finding.Health][]string{}
		var affected []kinds.ObjectName
		for _, x := range lost[f.Name] {
			names[x.Health] = append(names[x.Health], x.Namespace+"/"+x.Name)
			affected = append(affected, x.ObjectName())
		}
		if down := names[finding.Down]; len(down) > 0 {
			why = why.And(rules.Reason{Why: "Workloads down: " + figure.Some(slices.Sorted(slices.Values(down)), 5) + "."})
		}
		if weak := names[finding.Degraded]; len(weak) > 0 {
			why = why.And(rules.Reason{Why: "Workloads degraded: " + figure.Some(slices.Sorted(slices.Values(weak)), 5) + "."})
		}
		all[i] = f.Restated(why, f.Severity)
		all[i].Affects = affected
	}
	return all
}

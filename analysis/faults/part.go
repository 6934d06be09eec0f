package faults

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/finding"
	"fathom/analysis/refs"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// part is a fault of an object that is not watched. If it is the same as that of a watched object, there is one row for both.
type part struct {
	*Fault
	told bool
}

// with returns the fault with what other objects say about it: a claim says why a workload has no volume, and an object with a finalizer
// keeps its namespace. A service whose pods do not work adds nothing.
func (f *Fault) with(parts []*part) *Fault {
	var first *part // by name, so that the text stays the same
	n := 0
	for _, p := range parts {
		if p.Cause == volume && (p.noVolume == "" || f.noVolume == "") || p.Cause == StuckDeletion && p.Cause != f.Cause {
			continue
		}
		p.told = true
		n++
		if first == nil || cmp.Or(strings.Compare(p.Of.Kind, first.Of.Kind), strings.Compare(p.Name, first.Name)) < 0 {
			first = p
		}
	}
	if first == nil {
		return f
	}
	out := *f
	if f.noVolume != "" && first.noVolume != "" {
		out.Why = f.before + lacksVolume("Volume claim "+first.Name, first.noVolume).Why
	}
	if space, ok := f.Row.(*kinds.NamespaceRow); ok {
		have := first.Of.Kind + " " + first.Name + " has"
		if n > 1 {
			have = fmt.Sprintf("%s %s and %d more have", first.Of.Kind, first.Name, n-1)
		}
		out.Why = Blocked(space.Blocked, have)
	}
	return &out
}

var claims = schema.GroupResource{Resource: "persistentvolumeclaims"}

// waiting finds out which workloads wait for claims that have no volume.
func (s *sweep) waiting(ctx context.Context, found []*suspect) {
	byNamespace := map[string][]*suspect{}
	for _, x := range found {
		byNamespace[x.Namespace] = append(byNamespace[x.Namespace], x)
	}
	for namespace, found := range byNamespace {
		pods, _, err := s.Hub.Objects(ctx, watchers.Selection{GVR: kinds.Pods(), Namespace: namespace, Fields: "spec.nodeName="})
		if err != nil {
			return // then the claims have rows of their own
		}
		for _, pod := range pods {
			row, _ := kinds.RowOf(pod, podResource)
			uses := refs.Of(pod)
			for _, x := range found {
				if row != nil && slices.ContainsFunc(uses, func(u refs.Reference) bool { return u.Means(x.of.NameOf(x)) && !u.Made }) {
					x.partOf = append(x.partOf, row.(*kinds.PodRow).BelongsTo())
				}
			}
		}
	}
}

// wanted leaves out claims that get a volume only with their first pod, if they have none yet.
func (s *sweep) wanted(ctx context.Context, found []*suspect, classes map[string]string) []*suspect {
	if !slices.ContainsFunc(found, func(x *suspect) bool { return len(x.partOf) == 0 }) {
		return found
	}
	later := map[string]bool{}
	gvr := schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1", Resource: "storageclasses"}
	if s.Hub.Each(ctx, gvr, "", func(o *unstructured.Unstructured) {
		later[o.GetName()] = o.Object["volumeBindingMode"] == "WaitForFirstConsumer"
	}) != nil {
		return found
	}
	return slices.DeleteFunc(found, func(x *suspect) bool { return len(x.partOf) == 0 && later[classes[x.ID()]] })
}

// withLostNodes makes one fault of a lost node and the workloads that have lost some pods with it. A workload that is completely down
// keeps its own fault.
func withLostNodes(all []*Fault) []*Fault {
	lost := map[string][]string{} // the names of the workloads, by node
	for _, f := range all {
		if f.Of == nodeResource && f.Severity == finding.Critical {
			lost[f.Name] = nil
		}
	}
	all = slices.DeleteFunc(all, func(f *Fault) bool {
		names, isLost := lost[f.node]
		if !isLost || f.Severity == finding.Critical || f.Of == podResource {
			return false
		}
		lost[f.node] = append(names, f.Namespace+"/"+f.Name)
		return true
	})
	for i, f := range all {
		if names := lost[f.Name]; f.Of == nodeResource && len(names) > 0 {
			slices.Sort(names)
			node := *f
			node.Why += " These have lost pods with it, but still run on other nodes: " + figure.Some(names, 3) + "."
			all[i] = &node
		}
	}
	return all
}

package workloadrules

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// ControllerRule judges custom resources with replicas by their pods; see [failingControllers].
var ControllerRule = rules.Rule{Start: func(s *rules.Facts, of kinds.Resource) rules.Pass {
	var controllers []*rules.Suspect
	now := s.Now

	take := func(o *unstructured.Unstructured) {
		if !hasReplicas(o) {
			return
		}

		x, verdict := statusrules.Suspicion(o, of)
		if notOverdue := x != nil && s.Within(0, x.Reason.Since); notOverdue || verdict.Health == finding.Progressing {
			controllers = append(controllers, &rules.Suspect{Meta: kinds.MetaFrom(o), Of: of, ReadAt: now})
		}
	}

	return rules.Pass{Take: take, Finish: func(ctx context.Context, k *rules.Scanned) {
		k.Suspects = append(k.Suspects, failingControllers(ctx, s, controllers)...)
	}}
}}

func hasReplicas(o *unstructured.Unstructured) bool {
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
	return n > 0
}

// failingControllers judges custom resources that say that their replicas are on their way, such as an Argo Rollout, by the ReplicaSets, StatefulSets and
// pods that they own. It returns those with a fault.
func failingControllers(ctx context.Context, s *rules.Facts, controllers []*rules.Suspect) (found []*rules.Suspect) {
	indexes := map[string]*rules.Index{}
	for _, x := range controllers {
		if indexes[x.Namespace] == nil {
			indexes[x.Namespace] = rules.NewIndex(s.Hub)
		}
	}

	run.Each(context.Background(), s.Hub.ListsAtOnce(), slices.Collect(maps.Keys(indexes)), func(_ int, namespace string) {
		j := indexes[namespace]
		for _, of := range []watchers.Query{{GVR: kinds.Pods()}, {GVR: kinds.ReplicaSets()}, {GVR: kinds.StatefulSets()}, {GVR: kinds.Events(), Fields: "type=Warning"}} {
			of.Namespace = namespace
			rows, _ := j.ReadFirstPage(ctx, s.Hub, of) // without them, its own word counts
			for _, r := range rows {
				j.Insert(r)
			}
		}
	})

	for _, x := range controllers {
		j := indexes[x.Namespace]
		id := x.Of.NameOf(x)
		worst := worstFaultOwnedBy(j, id, &s.Clock)
		if worst == nil {
			continue
		}
		x.Reason, x.Severity, x.PartOf = rules.Reason{Cause: worst.Cause, Short: worst.Short, Why: worst.Why, Since: worst.Since}, worst.Severity, []kinds.ObjectName{id}
		if worst.Of == rules.PodResource { // its other pods may work
			x.Severity = min(x.Severity, finding.Warning)
		}
		for _, r := range j.Owners {
			if w, ok := r.(*kinds.WorkloadRow); ok && w.Owner == id && w != worst.Row && w.Ready > 0 { // a canary fails, and the stable version serves
				x.Severity = min(x.Severity, finding.Warning)
			}
		}
		found = append(found, x)
	}
	return found
}

// worstFaultOwnedBy returns nil if no workload or pod of an owner has a fault.
func worstFaultOwnedBy(j *rules.Index, owner kinds.ObjectName, clock *rules.Clock) *rules.Fault {
	var all []*rules.Fault
	for _, row := range j.Owners {
		if kinds.OwnerOf(row) == owner {
			all = append(all, WorkloadRule.OnRow(j, row, clock))
		}
	}
	for pod := range j.Pods[owner] {
		all = append(all, podrules.PodRule.OnRow(j, pod, clock))
	}

	if all = slices.DeleteFunc(all, func(f *rules.Fault) bool { return f == nil }); len(all) == 0 {
		return nil
	}
	return slices.MinFunc(all, func(a, b *rules.Fault) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Name, b.Name))
	})
}

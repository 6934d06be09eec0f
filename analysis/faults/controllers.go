package faults

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// controllerRule judges custom resources with replicas by their pods; see [sweep.failing].
var controllerRule = rule{start: func(s *sweep, of kinds.Resource) pass {
	var controllers []*suspect
	now := s.Hub.Now()

	take := func(o *unstructured.Unstructured) {
		if !hasReplicas(o) {
			return
		}

		x, verdict := suspicion(o, of)
		if notOverdue := x != nil && x.saw.Since.After(now); notOverdue || verdict.Health == finding.Progressing {
			controllers = append(controllers, &suspect{Meta: kinds.MetaFrom(o), of: of, readAt: now})
		}
	}

	return pass{take: take, finish: func(ctx context.Context, k *Scanned) {
		k.suspects = append(k.suspects, s.failing(ctx, controllers, now)...)
	}}
}}

func hasReplicas(o *unstructured.Unstructured) bool {
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
	return n > 0
}

// failing judges custom resources that say that their replicas are on their way, such as an Argo Rollout, by the ReplicaSets, StatefulSets and
// pods that they own. It returns those with a fault.
func (s *sweep) failing(ctx context.Context, controllers []*suspect, now time.Time) (found []*suspect) {
	judges := map[string]*Judge{}
	for _, x := range controllers {
		j := judges[x.Namespace]
		if j == nil {
			j = newJudgeOf(s.Hub, x.Namespace)
			judges[x.Namespace] = j
			for _, of := range []watchers.Query{{GVR: kinds.Pods()}, {GVR: kinds.ReplicaSets()}, {GVR: kinds.StatefulSets()}, {GVR: kinds.Events(), Fields: "type=Warning"}} {
				of.Namespace = x.Namespace
				rows, _ := j.readFirstPage(ctx, s.Hub, of) // without them, its own word counts
				for _, r := range rows {
					j.add(r)
				}
			}
		}
		id := x.of.NameOf(x)
		var worst *Fault
		j.Each(now, func(f *Fault) {
			if kinds.OwnerOf(f.Row) == id && (worst == nil || f.Severity > worst.Severity || f.Severity == worst.Severity && f.Name < worst.Name) {
				worst = f
			}
		})
		if worst == nil {
			continue
		}
		x.saw, x.level, x.partOf = Reason{Cause: worst.Cause, Short: worst.Short, Why: worst.Why, Since: worst.Since}, worst.Severity, []kinds.ObjectName{id}
		if worst.Of == podResource { // its other pods may work
			x.level = min(x.level, finding.Warning)
		}
		for _, r := range j.owners {
			if w, ok := r.(*kinds.WorkloadRow); ok && w.Owner == id && w != worst.Row && w.Ready > 0 { // a canary fails, and the stable version serves
				x.level = min(x.level, finding.Warning)
			}
		}
		found = append(found, x)
	}
	return found
}

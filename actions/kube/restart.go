package kube

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/keymap"
)

// restartedAt is the annotation that kubectl rollout restart sets in the pod template
// (kubectl/pkg/polymorphichelpers/objectrestarter.go). Its value has a resolution of one second.
const restartedAt = "kubectl.kubernetes.io/restartedAt"

func restart() actions.Action {
	return With(actions.Action{
		ID: "workloads.restart", Title: "Restart rollout", Risk: actions.Reversible,
		Key:       keymap.Key{Keys: "r", Help: "restart", Hint: true},
		Resources: []string{"deployments", "statefulsets", "daemonsets"},
	}, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			if paused(o) {
				return actions.Refuse("%s is paused, so no pod would restart: resume its rollout first", r.Target)
			}
			return unstructured.SetNestedField(o.Object, r.At.Format(time.RFC3339), "spec", "template", "metadata", "annotations", restartedAt)
		},
		Preview: func(ctx context.Context, c *cluster.Cluster, _ actions.Target, before, _ *unstructured.Unstructured) []string {
			return warnOfUnmetNeeds(ctx, c, before)
		},
		Rollout: true,
		Done:    func(actions.Request) string { return "is being restarted" },
		Final:   true,
	})
}

func paused(o *unstructured.Unstructured) bool {
	p, _, _ := unstructured.NestedBool(o.Object, "spec", "paused")
	return p
}

// rollout says how the pods of a workload are replaced after its template has changed.
func rollout(o *unstructured.Unstructured) []string {
	get := func(path ...string) string {
		v, _, _ := unstructured.NestedFieldNoCopy(o.Object, append([]string{"spec"}, path...)...)
		if v == nil {
			return ""
		}
		return fmt.Sprint(v)
	}
	pods := replicas(o)
	if o.GetKind() == "DaemonSet" {
		pods, _, _ = unstructured.NestedInt64(o.Object, "status", "desiredNumberScheduled")
	}
	replaced := figure.Plural(int(pods), "pod") + " will be replaced"
	all, _, _ := unstructured.NestedInt64(o.Object, "status", "replicas")
	ready, _, _ := unstructured.NestedInt64(o.Object, "status", "readyReplicas")
	switch kind := o.GetKind(); {
	case paused(o):
		return []string{"The rollout is paused: no pods will be updated until it is resumed."}
	case get("updateStrategy", "type") == "OnDelete":
		return []string{fmt.Sprintf("The update strategy is OnDelete: %s will keep running until deleted.", figure.Plural(int(pods), "pod"))}
	case get("strategy", "type") == "Recreate":
		return []string{replaced + ". All old pods stop before new ones start (strategy Recreate): expect downtime."}
	case kind == "Deployment" && get("strategy", "rollingUpdate", "maxSurge") != "":
		return []string{fmt.Sprintf("%s in a rolling update: maxUnavailable %s, maxSurge %s.", replaced,
			get("strategy", "rollingUpdate", "maxUnavailable"), get("strategy", "rollingUpdate", "maxSurge"))}
	case kind == "StatefulSet" && get("updateStrategy", "rollingUpdate", "partition") != "" && get("updateStrategy", "rollingUpdate", "partition") != "0":
		return []string{fmt.Sprintf("Only pods with an ordinal of %s or more (rollingUpdate.partition) will be replaced, one at a time.", get("updateStrategy", "rollingUpdate", "partition"))}
	case kind == "StatefulSet" && get("podManagementPolicy") == "OrderedReady" && ready < all:
		return []string{fmt.Sprintf("%s one at a time, but only after all are ready (currently %d/%d ready). Delete any pod that never becomes ready.", replaced, ready, all)}
	case kind == "StatefulSet":
		return []string{replaced + " one at a time, from the highest ordinal down."}
	case kind == "DaemonSet" && get("updateStrategy", "rollingUpdate", "maxUnavailable") != "":
		return []string{fmt.Sprintf("%s node by node (maxUnavailable %s).", replaced, get("updateStrategy", "rollingUpdate", "maxUnavailable"))}
	}
	return []string{replaced + "."}
}

package rightsize

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"

	"fathom/analysis/schedule"
)

// rolloutOf follows k8s.io/kubernetes/pkg/controller: ResolveFenceposts in deployment/util, and daemon/update.go.
func rolloutOf(kind string, workload *unstructured.Unstructured) schedule.Rollout {
	replicas, _, _ := unstructured.NestedInt64(workload.Object, "spec", "replicas")
	strategy := "strategy"

	if kind == "DaemonSet" {
		replicas, _, _ = unstructured.NestedInt64(workload.Object, "status", "desiredNumberScheduled")
		strategy = "updateStrategy"
	}

	rollout := schedule.Rollout{Replicas: replicas}
	if name, _, _ := unstructured.NestedString(workload.Object, "spec", strategy, "type"); name != "RollingUpdate" {
		return rollout
	}

	pods := func(field string, roundUp bool) int { // the API server has defaulted and validated it
		value, _, _ := unstructured.NestedFieldNoCopy(workload.Object, "spec", strategy, "rollingUpdate", field)
		count, _ := intstr.GetScaledValueFromIntOrPercent(new(intstr.Parse(fmt.Sprint(value))), int(replicas), roundUp)

		return count
	}

	rollout.NeedsSurge = pods("maxSurge", true) > 0 && pods("maxUnavailable", false) == 0
	return rollout
}

package rightsize

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"fathom/analysis/schedule"
	"fathom/watchers/kinds"
	"fathom/watchers/prometheus"
)

// recommendPair is for two replicas of two containers, each of which requests 1 CPU and 1000Mi, and uses 100m.
func recommendPair(t *testing.T, w Workload, initContainer string, mebibytes float64) []*Recommendation {
	w.Name, w.Replicas = kinds.ObjectName{Kind: "StatefulSet", Name: "db"}, 2
	w.Pod = schedule.PodOf(parse[corev1.PodTemplateSpec](t, `spec: {initContainers: [`+initContainer+`], containers: [
  {name: app, resources: &same {requests: {cpu: 1, memory: 1000Mi}}}, {name: other, resources: *same}]}`), "shop", nil)

	app, other := measured("db-0", 0, 14*24, 100, mebibytes), measured("db-0", 0, 14*24, 100, mebibytes)
	other.Container = "other"

	return Recommend([]*Workload{&w}, []*prometheus.Evidence{app, other})
}

func TestSavingsAreThoseOfThePod(t *testing.T) {
	all := recommendPair(t, Workload{}, "{name: migrate, resources: {requests: {cpu: 1500m, memory: 4Gi}}}", 100)

	for _, r := range all {
		if r.Input() != r.Container+" cpu=115m" || r.CPU.Freed != 1000 || r.Memory.Freed != 0 || !strings.Contains(r.Why, "init container") {
			t.Errorf("got %+v", r)
		}
	}
	if freed, _ := Totals(all); freed != (kinds.Amount{MilliCPU: 1000}) {
		t.Errorf("both free %+v, want 500m in each pod", freed)
	}
}

func TestQuotaIsThatOfTheRollout(t *testing.T) {
	for _, tt := range []struct {
		hard       string
		needsSurge bool
		mebibytes  float64
		want       string
	}{
		{"memory: 4600Mi", false, 1000, "adjust adjust"},
		{"memory: 4599Mi", false, 1000, "adjust skip"},
		{"memory: 6600Mi", true, 1000, "adjust adjust"},
		{"memory: 6299Mi", true, 1000, "skip skip"},
		{"memory: 5115Mi", true, 100, "lower lower"},
		{"memory: 5114Mi", true, 100, "skip skip"},
		{"memory: 3000Mi", false, 100, "skip skip"},
		{"pods: 2", false, 100, "lower lower"},
		{"pods: 2", true, 100, "skip skip"},
		{"secrets: 1", true, 100, "lower lower"},
	} {
		var w Workload
		w.NeedsSurge = tt.needsSurge
		w.Quotas = append(w.Quotas, parse[corev1.ResourceQuota](t, "status: {hard: {"+tt.hard+"}, used: {memory: 4000Mi, pods: 2, secrets: 5}}"))

		if all := recommendPair(t, w, "", tt.mebibytes); string(all[0].Advice+" "+all[1].Advice) != tt.want {
			t.Errorf("%+v: got %s and %s: %s", tt, all[0].Advice, all[1].Advice, all[1].Why)
		}
	}
}

func TestWhichRolloutsNeedSurge(t *testing.T) {
	for _, tt := range []struct {
		kind, strategy, surge, unavailable string
		replicas                           int64
		want                               bool
	}{
		{"Deployment", "RollingUpdate", "25%", "25%", 3, true},
		{"Deployment", "RollingUpdate", "25%", "25%", 4, false},
		{"Deployment", "RollingUpdate", "1", "0", 10, true},
		{"Deployment", "RollingUpdate", "0", "25%", 1, false},
		{"Deployment", "Recreate", "null", "null", 1, false},
		{"DaemonSet", "RollingUpdate", "0", "1", 3, false},
		{"DaemonSet", "RollingUpdate", "10%", "0", 3, true},
		{"DaemonSet", "OnDelete", "1", "0", 3, false},
	} {
		format := "spec: {replicas: %d, strategy: %s}"
		if tt.kind == "DaemonSet" {
			format = "{status: {desiredNumberScheduled: %d}, spec: {updateStrategy: %s}}"
		}
		strategy := fmt.Sprintf("{type: %s, rollingUpdate: {maxSurge: %s, maxUnavailable: %s}}", tt.strategy, tt.surge, tt.unavailable)

		var workload unstructured.Unstructured
		if err := yaml.Unmarshal(fmt.Appendf(nil, format, tt.replicas, strategy), &workload.Object); err != nil {
			t.Fatal(err)
		}
		if got := rolloutOf(tt.kind, &workload); got != (schedule.Rollout{Replicas: tt.replicas, NeedsSurge: tt.want}) {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}
}

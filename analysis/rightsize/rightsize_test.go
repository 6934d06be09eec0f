package rightsize

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"fathom/analysis/schedule"
	"fathom/watchers/kinds"
	"fathom/watchers/prometheus"
)

func parse[T corev1.PodTemplateSpec | corev1.LimitRange | corev1.ResourceQuota](t *testing.T, text string) *T {
	object := new(T)
	if err := yaml.UnmarshalStrict([]byte(text), object); err != nil {
		t.Fatal(err)
	}

	return object
}

func measured(pod string, from, to int, milliCPU, mebibytes float64) *prometheus.Evidence {
	var hours prometheus.Hours
	for hour := from; hour < to; hour++ {
		hours[hour/64] |= 1 << (hour % 64)
	}

	return &prometheus.Evidence{
		Pod: pod, Container: "app", HasSettled: true, CPU: prometheus.CPULoad{P95: milliCPU, Peak: milliCPU},
		PeakMemory: mebibytes * mebibyte, CPUHours: hours, MemoryHours: hours, RestartHours: hours,
	}
}

func recommend(t *testing.T, w Workload, evidence ...*prometheus.Evidence) *Recommendation {
	w.Name, w.Replicas = kinds.ObjectName{Group: "apps", Kind: "StatefulSet", Namespace: "shop", Name: "db"}, 2
	w.Pod = schedule.PodOf(parse[corev1.PodTemplateSpec](t, `spec: {containers: [
  {name: app, resources: {requests: {cpu: 1}, limits: {memory: 1Gi}}}, {name: other, resources: {limits: {memory: 1Gi}}}]}`), "shop", w.Ranges)

	return Recommend([]*Workload{&w}, evidence)[0]
}

func TestRecommendationsDoNoHarm(t *testing.T) {
	const now = 14 * 24

	idle, full, unwatched := measured("db-0", 0, now, 100, 100), measured("db-0", 0, now, 800, 1000), measured("db-1", 0, now, 100, 100)
	unwatched.RestartHours = prometheus.Hours{}

	restless := measured("db-0", 0, now, 0, 100)
	restless.HasSettled = false

	young := func(load prometheus.CPULoad) *prometheus.Evidence {
		e := measured("db-1", now-7, now, 0, 100)
		e.CPU = load
		return e
	}
	ranged := func(item string) Workload {
		return Workload{Policies: schedule.Policies{Ranges: []*corev1.LimitRange{parse[corev1.LimitRange](t, "spec: {limits: ["+item+"]}")}}}
	}
	quota := parse[corev1.ResourceQuota](t, "status: {hard: {requests.memory: 4300Mi}, used: {requests.memory: 4Gi}}")

	for _, tt := range []struct {
		got  *Recommendation
		want string
	}{
		{recommend(t, Workload{}, idle), "lower app cpu=115m memory=115Mi:"},
		{recommend(t, Workload{}, full), "raise app memory=1150Mi/1150Mi:"},
		{recommend(t, Workload{}, idle, measured("db-1", 50, 51, 4000, 100)), "lower app cpu=115m "},
		{recommend(t, Workload{}, measured("db-0", 0, 8*24, 100, 100)), "keep app: no usage in the last hour"},
		{recommend(t, Workload{}, idle, unwatched), "keep app: OOM kills are unknown"},
		{recommend(t, Workload{Running: []string{"db-0", "db-1"}}, idle), "keep app: no current usage of pod db-1"},
		{recommend(t, Workload{OOMKilled: map[string]int64{"app": 0}}, idle), "keep app: OOM killed"},
		{recommend(t, Workload{OOMKilled: map[string]int64{"app": 1 << 30}}, idle), "raise app memory=1178Mi/1178Mi: OOM killed with a limit of 1"},
		{recommend(t, Workload{OOMKilled: map[string]int64{"app": 512 << 20}}, idle), "keep app: OOM killed with a limit of 512Mi"},
		{recommend(t, Workload{}, idle, young(prometheus.CPULoad{BusiestHour: 400})), "lower app cpu=460m "},
		{recommend(t, Workload{}, idle, young(prometheus.CPULoad{Current: 600})), "lower app cpu=690m "},
		{recommend(t, Workload{}, idle, young(prometheus.CPULoad{P95: 3000, BusiestHour: 3000})), "lower app memory=115Mi:"},
		{recommend(t, Workload{}, restless), "keep app: exited within 15m of each start"},
		{recommend(t, ranged("{type: Container, min: {cpu: 200m}, maxLimitRequestRatio: {memory: 2}}"), idle), "lower app cpu=200m memory=512Mi:"},
		{recommend(t, ranged("{type: Pod, max: {memory: 2Gi}}"), full), "skip app: needs 1 CPU and 1.1Gi, which exceeds the max of LimitRange"},
		{recommend(t, Workload{Policies: schedule.Policies{Quotas: []*corev1.ResourceQuota{quota}}}, full), "exceeds requests.memory of ResourceQuota"},
		{recommend(t, Workload{Nodes: []*kinds.NodeRow{{Allocatable: kinds.Amount{MilliCPU: 4000, Memory: 2 << 30}}}}, full), "exceeds the largest node"},
	} {
		if got := string(tt.got.Advice) + " " + tt.got.Input() + ": " + tt.got.Why; !strings.Contains(got, tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestPatchHasOnlyTheChange(t *testing.T) {
	const want = `{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db","namespace":"shop"},` +
		`"spec":{"template":{"spec":{"containers":[{"name":"app","resources":{"requests":{"cpu":"115m"}}}]}}}}`

	patch, err := recommend(t, Workload{}, measured("db-0", 0, 14*24, 100, 850)).Patch()
	if got, _ := yaml.YAMLToJSON(patch); err != nil || string(got) != want {
		t.Errorf("%v:\n%s", err, patch)
	}
}

package refs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"fathom/watchers/kinds"
)

// Services select the same pods as by Kubernetes' own selectors, in both directions.
func TestSelectors(t *testing.T) {
	r, g := rand.New(rand.NewPCG(1, 2)), NewGraph()
	some := func() labels.Set {
		set := labels.Set{}
		for range r.IntN(4) {
			set[[]string{"a", "ab", "b"}[r.IntN(3)]] = []string{"", "x", "xy"}[r.IntN(3)]
		}
		return set
	}
	selectors, pods := map[name]labels.Set{}, map[name]labels.Set{}
	for i := range 200 {
		m := kinds.Meta{Namespace: fmt.Sprint(i % 2), Name: fmt.Sprint(i)}
		selector, has := some(), some()
		g.AddRows(kinds.ResourceOf(kinds.Services()), &kinds.ServiceRow{Meta: m, Selector: selector.String()})
		m.Labels = kinds.Labels(has.String())
		g.AddRows(kinds.ResourceOf(kinds.Pods()), &kinds.PodRow{Meta: m, PodTemplate: &kinds.PodTemplate{}})
		selectors[Service(m.Namespace, m.Name)], pods[name{Kind: "Pod", Namespace: m.Namespace, Name: m.Name}] = selector, has
	}
	for service, selector := range selectors {
		for pod, has := range pods {
			want := len(selector) > 0 && service.Namespace == pod.Namespace && selector.AsSelector().Matches(has)
			selecting := slices.ContainsFunc(g.Selecting(pod.Namespace, g.PodLabels[pod]), func(s *kinds.ServiceRow) bool { return s.Name == service.Name })
			if selecting != want || slices.Contains(g.Selected(service), pod) != want {
				t.Fatalf("%v selects %v: want %v", selector, has, want)
			}
		}
	}
}

// The pod is found wherever a kind has it, in any version.
func TestReferencesOfTemplates(t *testing.T) {
	const template = "template: {spec: {volumes: [{name: v, secret: {secretName: token}}]}}"
	for object, want := range map[string]bool{
		"apiVersion: v1, kind: PodTemplate, " + template:                                            true,
		"apiVersion: v1, kind: ReplicationController, spec: {" + template + "}":                     true,
		"apiVersion: v1, kind: ReplicationController":                                               false,
		"apiVersion: apps/v1, kind: DaemonSet, spec: {" + template + "}":                            true,
		"apiVersion: batch/v1, kind: Job, spec: {" + template + "}":                                 true,
		"apiVersion: batch/v1beta1, kind: CronJob, spec: {jobTemplate: {spec: {" + template + "}}}": true,
		"apiVersion: apps/v1, kind: ControllerRevision, data: {spec: {" + template + "}}":           true,
		"apiVersion: apps/v1, kind: ControllerRevision, data: {spec: 7}":                            false,
		"apiVersion: example.io/v1, kind: Deployment, spec: {" + template + "}":                     false,
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{"+object+"}"), &o.Object); err != nil {
			t.Fatal(err)
		}
		if got := Of(o); slices.Contains(got, Reference{Kind: "Secret", Name: "token", How: "volume v"}) != want {
			t.Errorf("%s: %v", object, got)
		}
	}
}

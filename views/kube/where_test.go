package kube

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/schedule"
)

func TestVerdictSays(t *testing.T) {
	full, cordoned := schedule.Reason{Short: "not enough cpu", Crowd: true}, schedule.Reason{Short: "cordoned"}
	pool, taint := schedule.Reason{Short: "the node selector requires pool=gpu", Unwanted: true}, schedule.Reason{Short: "taint gpu", If: "the pod tolerated the taint gpu"}
	some := []schedule.Verdict{{Node: "a"}, {Node: "b"}, {Node: "c", Reasons: []schedule.Reason{full}}}
	none := []schedule.Verdict{{Node: "a", Reasons: []schedule.Reason{full}}, {Node: "b", Reasons: []schedule.Reason{cordoned, full}}}
	for name, c := range map[string]struct {
		pod  corev1.PodSpec
		all  []schedule.Verdict
		want string
	}{
		"pending": {all: some, want: "It fits on 2 nodes now, so the scheduler should soon choose one. If it does not, its events say why (v)."},
		"gated": {pod: corev1.PodSpec{SchedulingGates: []corev1.PodSchedulingGate{{Name: "quota"}}}, all: some,
			want: "No node is looked for until somebody removes its scheduling gate quota. Now it would fit on 2 nodes."},
		"a selector that fails": {all: []schedule.Verdict{{Node: "a"}, {Node: "b", Reasons: []schedule.Reason{{Short: "x", Detail: "no such key: model", Fatal: true}}}},
			want: "The scheduler gives up, because of an error on b: no such key: model."},
		"running":      {pod: corev1.PodSpec{NodeName: "a"}, all: some, want: "It runs on a, and could also run on 1 other node."},
		"fits nowhere": {all: none, want: "It fits on no node. a comes closest: not enough cpu. Why not elsewhere? 1 node: cordoned."},
		"its pool is tainted": {all: []schedule.Verdict{{Node: "a", Reasons: []schedule.Reason{pool}}, {Node: "b", Reasons: []schedule.Reason{pool}}, {Node: "gpu", Reasons: []schedule.Reason{taint}}},
			want: "It fits on no node. gpu would take it if the pod tolerated the taint gpu. Why not elsewhere? 2 nodes: the node selector requires pool=gpu."},
		"no such pool": {all: []schedule.Verdict{{Node: "a", Reasons: []schedule.Reason{cordoned, pool}}},
			want: "It fits on no node, because none has the labels that it asks for: the node selector requires pool=gpu."},
	} {
		t.Run(name, func(t *testing.T) {
			if got := verdictSays(&corev1.Pod{Spec: c.pod}, c.all); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

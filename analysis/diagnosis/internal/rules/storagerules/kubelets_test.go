package storagerules

import (
	"slices"
	"testing"
	"time"

	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

func TestLikelyNodes(t *testing.T) {
	pod := func(namespace, node, phase, owner string) feed.Row {
		return &kinds.PodRow{Meta: kinds.Meta{Namespace: namespace}, Node: node, PodState: &kinds.PodState{Phase: phase}, PodTemplate: &kinds.PodTemplate{Workload: kinds.ObjectName{Kind: owner}}}
	}
	pods := []feed.Row{pod("x", "z-database", "Running", "StatefulSet"), pod("x", "a-lost", "Running", "StatefulSet"), pod("x", "a-pending", "Pending", ""), pod("y", "a-other", "Running", "")}
	pods = append(pods, pod("x", "web", "Running", "Deployment"), pod("x", "answered", "Running", "StatefulSet"))
	k := &Kubelets{asked: map[string]time.Time{"answered": time.Now()}}
	got := k.likelyNodes(pods, map[string]bool{"x": true}, []feed.Row{&kinds.NodeRow{Meta: kinds.Meta{Name: "a-lost"}}})
	if !slices.Equal(got, []string{"z-database", "web", "answered"}) {
		t.Error(got)
	}
}

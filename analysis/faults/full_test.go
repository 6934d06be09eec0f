package faults

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"fathom/analysis/kubelet"
	"fathom/internal/testutil/testorigin"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// A preview asks no kubelet. It goes by what one has told another view, says how old that is, and then forgets it.
func TestFullInAPreview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := testorigin.New().Hub(t)
		judged := func(created time.Time) string {
			o := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: x, creationTimestamp: "`+created.Format(time.RFC3339)+`"},
				status: {phase: Bound, capacity: {storage: 1Ki}}}`), o); err != nil {
				t.Fatal(err)
			}
			v, _ := Once(t.Context(), h, kinds.Resource{GVR: claims.WithVersion("v1"), Kind: "PersistentVolumeClaim", Namespaced: true}, nil, o, time.Now())
			return fmt.Sprint(v.Health, " ", v.Why)
		}
		made := time.Now()
		h.NoteVolumes([]watchers.Volume{{UsedBytes: 1000, PVCRef: types.NamespacedName{Namespace: "x", Name: "data"}}})
		for _, c := range []struct {
			wait    time.Duration
			created time.Time
			want    string
		}{
			{0, made, "degraded It has no space left."}, {3 * time.Minute, made, "degraded It has no space left, as of 3 minutes ago."},
			{0, made.Add(time.Minute), "fine "}, {8 * time.Minute, made, "fine "},
		} {
			if <-time.After(c.wait); judged(c.created) != c.want {
				t.Errorf("%+v: %s", c, judged(c.created))
			}
		}
	})
}

func TestLikelyNodes(t *testing.T) {
	pod := func(namespace, node, phase, owner string) feed.Row {
		return &kinds.PodRow{Meta: kinds.Meta{Namespace: namespace}, Node: node, PodState: &kinds.PodState{Phase: phase}, PodTemplate: &kinds.PodTemplate{Workload: kinds.ObjectName{Kind: owner}}}
	}
	pods := []feed.Row{pod("x", "z-database", "Running", "StatefulSet"), pod("x", "a-lost", "Running", "StatefulSet"), pod("x", "a-pending", "Pending", ""), pod("y", "a-other", "Running", "")}
	for i := range kubelet.MostNodes {
		pods = append(pods, pod("x", fmt.Sprintf("web-%03d", i), "Running", "Deployment"))
	}
	got := likelyNodes(pods, map[string]bool{"x": true}, []feed.Row{&kinds.NodeRow{Meta: kinds.Meta{Name: "a-lost"}}})
	if len(got) != kubelet.MostNodes || !slices.Equal(got[:2], []string{"z-database", "web-000"}) {
		t.Error(got)
	}
}

package kube

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"fathom/internal/testutil/testorigin"
	"fathom/watchers"
)

// hubWithPods returns a hub with n pods on 3 nodes.
func hubWithPods(t *testing.T, n int) *watchers.Hub {
	t.Helper()
	var pods, nodes []runtime.Object
	for i := range n {
		pods = append(pods, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{UID: types.UID(fmt.Sprintf("uid-%06d", i)), Namespace: "shop", Name: fmt.Sprintf("pod-%06d", i), ResourceVersion: "1"},
			Spec:   corev1.PodSpec{NodeName: fmt.Sprintf("worker-%04d", i%1000)},
			Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: "app", RestartCount: int32(i)}}}})
	}
	for i := range 3 {
		name := fmt.Sprintf("worker-%04d", i)
		nodes = append(nodes, &corev1.Node{ObjectMeta: metav1.ObjectMeta{UID: types.UID(name), Name: name, ResourceVersion: "1", Labels: map[string]string{"n": fmt.Sprint(i)}}})
	}
	o := testorigin.New()
	o.Put(podKind().Resource, pods...)
	o.Put(nodeKind().Resource, nodes...)
	return o.Hub(t)
}

// synced waits until the pane is live and has n rows.
func synced(t *testing.T, p *resource, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		p.Sync()
		if p.Shown.Len() == n && p.State().Phase == watchers.Live {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("%d rows, %+v, want %d", p.Shown.Len(), p.State(), n)
		case <-tick.C:
		}
	}
}

package seed

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// warehouse is the namespace of what looks like trouble and mostly is none.
const warehouse = "warehouse"

// evict ends the first pods of a deployment as a kubelet does that is short of
// disk space, and waits for those that replace them.
func (s *Sample) evict(ctx context.Context) error {
	pods := s.client.CoreV1().Pods(warehouse)
	picking := metav1.ListOptions{LabelSelector: "app=picking"}
	first, err := pods.List(ctx, picking)
	if err != nil {
		return err
	}
	const evicted = `{"status":{"phase":"Failed","reason":"Evicted","message":"The node was low on resource: ephemeral-storage.","conditions":null,"containerStatuses":null}}`
	for _, p := range first.Items {
		if _, err := pods.Patch(ctx, p.Name, types.MergePatchType, []byte(evicted), metav1.PatchOptions{}, "status"); err != nil {
			return fmt.Errorf("evict %s: %w", p.Name, err)
		}
	}
	picking.FieldSelector = "status.phase=" + string(corev1.PodRunning)
	return keepTrying(ctx, "wait for the evicted pods to be replaced", func(ctx context.Context) error {
		running, err := pods.List(ctx, picking)
		if err == nil && len(running.Items) < len(first.Items) {
			return fmt.Errorf("%d of %d run", len(running.Items), len(first.Items))
		}
		return err
	})
}

// outdate changes the image of a stateful set that does not replace its pods.
func (s *Sample) outdate(ctx context.Context) error {
	const patch = `{"spec":{"template":{"spec":{"containers":[{"name":"ledger","image":"warehouse/ledger:3.1.0"}]}}}}`
	_, err := s.client.AppsV1().StatefulSets(warehouse).Patch(ctx, "ledger", types.StrategicMergePatchType, []byte(patch), metav1.PatchOptions{})
	return err
}

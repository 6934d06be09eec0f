package seed

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// assignLoadBalancer gives Service shop/frontend an address, as a cloud's controller would. Without one, it becomes a fault.
func (s *Sample) assignLoadBalancer(ctx context.Context) error {
	const status = `{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.10"}]}}}`

	return keepTrying(ctx, "assign an address to Service shop/frontend", func(ctx context.Context) error {
		_, err := s.client.CoreV1().Services("shop").Patch(ctx, "frontend", types.MergePatchType, []byte(status), metav1.PatchOptions{}, "status")
		return err
	})
}

package seed

import (
	"context"
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// assignLoadBalancers gives a Service and an Ingress an address, as their controllers would. Without one, they are not healthy.
func (s *Sample) assignLoadBalancers(ctx context.Context) error {
	status := func(ip string) []byte { return []byte(`{"status":{"loadBalancer":{"ingress":[{"ip":"` + ip + `"}]}}}`) }
	services, ingresses := s.client.CoreV1().Services("shop"), s.client.NetworkingV1().Ingresses(warehouse)

	return keepTrying(ctx, "assign load balancer addresses", func(ctx context.Context) error {
		_, serviceErr := services.Patch(ctx, "frontend", types.MergePatchType, status("192.0.2.10"), metav1.PatchOptions{}, "status")
		_, ingressErr := ingresses.Patch(ctx, "tracking", types.MergePatchType, status("192.0.2.11"), metav1.PatchOptions{}, "status")
		return errors.Join(serviceErr, ingressErr)
	})
}

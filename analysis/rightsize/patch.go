package rightsize

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	applyapps "k8s.io/client-go/applyconfigurations/apps/v1"
	applycore "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/yaml"
)

// changed returns only the values that differ.
func (r *Recommendation) changed() (requests, limits corev1.ResourceList) {
	requests, limits = corev1.ResourceList{}, corev1.ResourceList{}

	set := func(name corev1.ResourceName, s Size, quantity func(int64, resource.Format) *resource.Quantity, format resource.Format) {
		if s.NewRequest != s.Request {
			requests[name] = *quantity(s.NewRequest, format)
		}
		if s.NewLimit != s.Limit {
			limits[name] = *quantity(s.NewLimit, format)
		}
	}

	set(corev1.ResourceCPU, r.CPU, resource.NewMilliQuantity, resource.DecimalSI)
	set(corev1.ResourceMemory, r.Memory, resource.NewQuantity, resource.BinarySI)

	return requests, limits
}

// Input returns the change as the action takes it: "app cpu=120m memory=1Gi/1Gi".
func (r *Recommendation) Input() string {
	requests, limits := r.changed()
	input := r.Container

	for _, name := range slices.Sorted(maps.Keys(requests)) {
		input += " " + string(name) + "=" + new(requests[name]).String()
		if limit, ok := limits[name]; ok {
			input += "/" + limit.String()
		}
	}

	return input
}

// Patch returns the change as a strategic merge patch, for kustomize or kubectl patch.
func (r *Recommendation) Patch() ([]byte, error) {
	requests, limits := r.changed()

	resources := applycore.ResourceRequirements().WithRequests(requests)
	if len(limits) > 0 {
		resources.WithLimits(limits)
	}

	pod, container := applycore.PodSpec(), applycore.Container().WithName(r.Container).WithResources(resources)
	if r.IsSidecar {
		pod.WithInitContainers(container)
	} else {
		pod.WithContainers(container)
	}

	// All three kinds have their template in the same place.
	spec := applyapps.DeploymentSpec().WithTemplate(applycore.PodTemplateSpec().WithSpec(pod))
	return yaml.Marshal(applyapps.Deployment(r.Object.Name, r.Object.Namespace).WithKind(r.Object.Kind).WithSpec(spec))
}

// Package typed makes client-go's clients of built-in kinds. They are cheap: make one in the function that uses it, and
// keep it out of fields and exported signatures (see [cluster.REST]).
package typed

import (
	appsv1 "k8s.io/client-go/kubernetes/typed/apps/v1"
	autoscalingv2 "k8s.io/client-go/kubernetes/typed/autoscaling/v2"
	batchv1 "k8s.io/client-go/kubernetes/typed/batch/v1"
	certificatesv1 "k8s.io/client-go/kubernetes/typed/certificates/v1"
	coordinationv1 "k8s.io/client-go/kubernetes/typed/coordination/v1"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	discoveryv1 "k8s.io/client-go/kubernetes/typed/discovery/v1"
	policyv1 "k8s.io/client-go/kubernetes/typed/policy/v1"

	"fathom/cluster"
)

// AppsV1 returns the client of apps/v1.
func AppsV1(r *cluster.REST) appsv1.AppsV1Interface {
	return appsv1.New(r.Group("apps", "v1"))
}

// AutoscalingV2 returns the client of autoscaling/v2.
func AutoscalingV2(r *cluster.REST) autoscalingv2.AutoscalingV2Interface {
	return autoscalingv2.New(r.Group("autoscaling", "v2"))
}

// BatchV1 returns the client of batch/v1.
func BatchV1(r *cluster.REST) batchv1.BatchV1Interface {
	return batchv1.New(r.Group("batch", "v1"))
}

// CertificatesV1 returns the client of certificates.k8s.io/v1.
func CertificatesV1(r *cluster.REST) certificatesv1.CertificatesV1Interface {
	return certificatesv1.New(r.Group("certificates.k8s.io", "v1"))
}

// CoordinationV1 returns the client of coordination.k8s.io/v1.
func CoordinationV1(r *cluster.REST) coordinationv1.CoordinationV1Interface {
	return coordinationv1.New(r.Group("coordination.k8s.io", "v1"))
}

// CoreV1 returns the client of v1.
func CoreV1(r *cluster.REST) corev1.CoreV1Interface {
	return corev1.New(r.Core())
}

// DiscoveryV1 returns the client of discovery.k8s.io/v1.
func DiscoveryV1(r *cluster.REST) discoveryv1.DiscoveryV1Interface {
	return discoveryv1.New(r.Group("discovery.k8s.io", "v1"))
}

// PolicyV1 returns the client of policy/v1.
func PolicyV1(r *cluster.REST) policyv1.PolicyV1Interface {
	return policyv1.New(r.Group("policy", "v1"))
}

package coverage

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// readByView are the resources of the ClusterRole view, by API group, as in viewRules of Kubernetes' bootstrap policy. Namespaces
// and ResourceClaims are left out: a RoleBinding does not grant a list of the first, and older versions lack the second.
var readByView = map[string][]string{
	"": {
		"configmaps", "endpoints", "events", "limitranges", "persistentvolumeclaims", "pods", "replicationcontrollers", "resourcequotas",
		"serviceaccounts", "services",
	},
	"apps":              {"controllerrevisions", "daemonsets", "deployments", "replicasets", "statefulsets"},
	"autoscaling":       {"horizontalpodautoscalers"},
	"batch":             {"cronjobs", "jobs"},
	"discovery.k8s.io":  {"endpointslices"},
	"events.k8s.io":     {"events"},
	"networking.k8s.io": {"ingresses", "networkpolicies"},
	"policy":            {"poddisruptionbudgets"},
}

// IsWithheldFromView reports whether the ClusterRole view does not allow reading a resource, such as Secrets, RBAC, whatever is
// cluster-scoped, and custom resources. A pipeline usually has this role, so being forbidden these makes no command fail.
func IsWithheldFromView(resource schema.GroupResource) bool {
	return !slices.Contains(readByView[resource.Group], resource.Resource)
}

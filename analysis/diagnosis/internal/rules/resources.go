package rules

import (
	"context"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/controllers"
	"fathom/analysis/helm"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Workloads are the resources whose objects explain themselves by their pods.
var Workloads = []schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets(), kinds.ReplicaSets(), kinds.Jobs()}

var (
	PodResource       = kinds.ResourceOf(kinds.Pods())
	JobResource       = kinds.ResourceOf(kinds.Jobs())
	NodeResource      = kinds.ResourceOf(kinds.Nodes())
	NamespaceResource = kinds.ResourceOf(kinds.Namespaces())
)

func WorkloadGVR(kind string) schema.GroupVersionResource {
	for _, gvr := range Workloads {
		if kinds.ResourceOf(gvr).Kind == kind {
			return gvr
		}
	}
	return schema.GroupVersionResource{}
}

// WithTemplates are the resources whose pod templates are checked. Their rows do not have these, so they are scanned.
var WithTemplates = []string{"deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch"}

// AffectWorkloads are the resources whose faults can keep a workload from working although its pods are ready, or explain why
// they are not; see [Fault.Affects]. NetworkPolicies are not among them, because what one blocks may be intended.
var AffectWorkloads = []string{"services", "horizontalpodautoscalers.autoscaling", Claims.Resource}

var CronJobResource = kinds.ResourceOf(kinds.CronJobs())

// WebhookNamed is how the API server's errors name a webhook. They do not have its configuration.
func WebhookNamed(name string) kinds.ObjectName { return kinds.ObjectName{Kind: "Webhook", Name: name} }

var Claims = schema.GroupResource{Resource: "persistentvolumeclaims"}

// Release is the resource of the faults of Helm releases.
var Release = helm.Releases

// Operator is the resource of the faults of operators, each with the name of its controller. The API server does not know it.
var Operator = kinds.Resource{GVR: schema.GroupVersionResource{Group: "fathom", Resource: "operators"}, Kind: "Operator", Namespaced: true}

// The resources of faults in the control plane, named after their members, node or component. The API server does not know them.
var (
	Etcd      = kinds.Resource{GVR: schema.GroupVersionResource{Group: "fathom", Resource: "etcd"}, Kind: "etcd"}
	APIServer = kinds.Resource{GVR: schema.GroupVersionResource{Group: "fathom", Resource: "apiservers"}, Kind: "apiserver"}
	Component = kinds.Resource{GVR: schema.GroupVersionResource{Group: "fathom", Resource: "components"}, Kind: "component"}
)

var (
	CRDs            = schema.ParseGroupResource(controllers.Definitions).WithVersion("v1")
	WorkloadsByKind = map[string]kinds.Resource{"Deployment": kinds.ResourceOf(kinds.Deployments()), "StatefulSet": kinds.ResourceOf(kinds.StatefulSets()), "DaemonSet": kinds.ResourceOf(kinds.DaemonSets())}
)

var (
	ServiceResource = kinds.ResourceOf(kinds.Services())
	IngressResource = kinds.ResourceOf(kinds.Ingresses())
)

var NetworkPolicies = kinds.Resource{GVR: networkingv1.SchemeGroupVersion.WithResource("networkpolicies"), Kind: "NetworkPolicy", Namespaced: true}

// Annotations of a claim: who was asked to make its volume, and for which node.
const (
	ProvisionerAnnotation  = "volume.kubernetes.io/storage-provisioner"
	SelectedNodeAnnotation = "volume.kubernetes.io/selected-node"
)

// NeverScanned are kinds that have no faults of their own. Those that are watched need not be read, except [WithTemplates].
var NeverScanned = []string{"pods", "nodes", "namespaces", "events", "events.events.k8s.io", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps",
	"jobs.batch", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
	"controllerrevisions.apps", "componentstatuses", "podtemplates", "replicationcontrollers"}

// FewNamespaces is in how many namespaces each kind is read for somebody who may not read all at once.
const FewNamespaces = 5

// ListObjects keeps the field sets of managedFields only for Services, where they date the selector.
func (s *Facts) ListObjects(ctx context.Context, of kinds.Resource, take func(*unstructured.Unstructured)) coverage.Read {
	if of.GVR == kinds.Services() {
		return s.List(ctx, of, watchers.AsObjects(take))
	}

	return s.List(ctx, of, watchers.AsObjects(take).WithoutFieldSets())
}

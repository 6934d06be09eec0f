package dump

import (
	"path"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// insightsKinds are the files that the Insights Operator writes from typed clients, and so without a kind.
var insightsKinds = []struct{ glob, apiVersion, kind string }{
	{"config/pod/*/*", "v1", "Pod"},
	{"config/node/*", "v1", "Node"},
	{"config/persistentvolumes/*", "v1", "PersistentVolume"},
	{"config/pdbs/*/*", "policy/v1", "PodDisruptionBudget"},
	{"config/storage/storageclasses/*", "storage.k8s.io/v1", "StorageClass"},
	{"config/crd/*", "apiextensions.k8s.io/v1", "CustomResourceDefinition"},
	{"config/mutatingwebhookconfigurations/*", "admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration"},
	{"config/validatingwebhookconfigurations/*", "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"},
	{"config/clusterrolebinding/*", "rbac.authorization.k8s.io/v1", "ClusterRoleBinding"},
	{"rbac.authorization.k8s.io/clusterroles/*", "rbac.authorization.k8s.io/v1", "ClusterRole"},
	{"conditional/namespaces/*/pods/*/*", "v1", "Pod"},

	{"conditional/namespaces/*/imagestreams/*", "image.openshift.io/v1", "ImageStream"},
	{"config/securitycontextconstraint/*", "security.openshift.io/v1", "SecurityContextConstraints"},
	{"imageregistry.operator.openshift.io/config/*", "imageregistry.operator.openshift.io/v1", "Config"},
	{"imageregistry.operator.openshift.io/imagepruner/*", "imageregistry.operator.openshift.io/v1", "ImagePruner"},
	{"config/clusteroperator/*", openShiftConfig, "ClusterOperator"},
	{"config/schedulers/*", openShiftConfig, "Scheduler"},
	{"config/apiserver", openShiftConfig, "APIServer"},
	{"config/authentication", openShiftConfig, "Authentication"},
	{"config/featuregate", openShiftConfig, "FeatureGate"},
	{"config/image", openShiftConfig, "Image"},
	{"config/infrastructure", openShiftConfig, "Infrastructure"},
	{"config/ingress", openShiftConfig, "Ingress"},
	{"config/network", openShiftConfig, "Network"},
	{"config/oauth", openShiftConfig, "OAuth"},
	{"config/proxy", openShiftConfig, "Proxy"},
	{"config/version", openShiftConfig, "ClusterVersion"},
}

const openShiftConfig = "config.openshift.io/v1"

// kindInInsights returns the kind that the end of a path stands for. It is empty for other files.
func kindInInsights(file string) schema.GroupVersionKind {
	segments := strings.Split(strings.TrimSuffix(file, ".json"), "/")

	for _, k := range insightsKinds {
		first := max(0, len(segments)-1-strings.Count(k.glob, "/"))
		if matches, _ := path.Match(k.glob, path.Join(segments[first:]...)); matches { // the globs are valid
			return schema.FromAPIVersionAndKind(k.apiVersion, k.kind)
		}
	}

	return schema.GroupVersionKind{}
}

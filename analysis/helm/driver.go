package helm

import (
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// The resources in which Helm can keep revisions. Both have the same names and labels.
var (
	Secrets    = kinds.Resource{GVR: watchers.GVR("", "v1", "secrets"), Kind: "Secret", Namespaced: true}
	ConfigMaps = kinds.Resource{GVR: watchers.GVR("", "v1", "configmaps"), Kind: "ConfigMap", Namespaced: true}
)

// Storage returns where the user's helm keeps revisions, by HELM_DRIVER (Helm's pkg/action/action.go). It fails if that is not
// in the cluster.
func Storage() (kinds.Resource, error) {
	switch driver := os.Getenv("HELM_DRIVER"); driver {
	case "", "secret", "secrets":
		return Secrets, nil
	case "configmap", "configmaps":
		return ConfigMaps, nil
	case "sql", "memory":
		return kinds.Resource{}, fmt.Errorf("HELM_DRIVER=%s is not supported: use helm list, or unset HELM_DRIVER to see releases stored in Secrets", driver)
	default:
		return kinds.Resource{}, fmt.Errorf("invalid HELM_DRIVER %q: set it to secret or configmap", driver)
	}
}

// Releases is the resource under which fathom lists releases. The API server does not know it.
var Releases = kinds.Resource{GVR: schema.GroupVersionResource{Group: "helm.sh", Resource: "releases"}, Kind: "Helm release", Namespaced: true}

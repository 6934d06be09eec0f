package collect

import (
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/encoded"
	"fathom/watchers/versions"
)

const definitions = "customresourcedefinitions.apiextensions.k8s.io"

var (
	// commonResources are read first, because most incidents begin with a change of one.
	commonResources = []string{
		"configmaps", "secrets", "services", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "nodes",
	}
	// bulkyResources are read last, so that they delay no others, and are the first not to fit a store.
	bulkyResources = []string{"replicasets.apps", "pods", "events", definitions}
	// usualGroups have the kinds whose first object often breaks something, such as a NetworkPolicy or a webhook.
	usualGroups = []string{
		"", "batch", "autoscaling", "policy", "networking.k8s.io", "rbac.authorization.k8s.io", "admissionregistration.k8s.io",
	}
)

// IsCommon reports whether a resource, such as "deployments.apps", is read first and most often.
func IsCommon(resource string) bool { return slices.Contains(commonResources, resource) }

// isCollected includes events, which are no changes, because they explain the states.
func isCollected(resource cluster.Resource) bool {
	return resource.FullName() == "events" || !versions.IsNoise(resource.FullName())
}

func readOrder(resource cluster.Resource) int {
	if i := slices.Index(commonResources, resource.FullName()); i >= 0 {
		return i - len(commonResources)
	}

	return 1 + slices.Index(bulkyResources, resource.FullName())
}

// formOf asks for JSON where objects may be restored, since it keeps the fields of a newer Kubernetes.
func formOf(resource cluster.Resource) watchers.Form {
	switch resource.FullName() {
	case "secrets":
		return watchers.OnlyMeta
	case "pods", "nodes", "events", "replicasets.apps":
		return watchers.Compact
	default:
		return watchers.Whole
	}
}

// secretMetadata drops the annotations, in which kubectl and others keep copies of the values.
func secretMetadata(value []byte) ([]byte, error) {
	var secret metav1.PartialObjectMetadata
	if err := encoded.Drop().DecodeObject(value, &secret); err != nil {
		return nil, err
	}

	secret.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}
	secret.Annotations = nil

	return json.Marshal(&secret)
}

// describe turns an item of a list or a watch into what the stores take.
func (st *stream) describe(value []byte) (object versions.Object, err error) {
	if formOf(st.Resource) == watchers.OnlyMeta {
		if value, err = secretMetadata(value); err != nil {
			return object, err
		}
	}

	object, err = versions.Describe(st.Resource, encoded.WithKind(value, st.Resource.GVK().GroupVersion().String(), st.Resource.Kind))
	if !st.inMainEtcd {
		object.Revision = 0
	}

	return object, err
}

package timeline

import (
	"bytes"
	"maps"
	"slices"

	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/internal/manifests"
	"fathom/watchers/encoded"
)

// derivedResources are written by controllers whenever a pod or a node changes.
var derivedResources = []string{
	"endpoints",
	"endpointslices.discovery.k8s.io",
	"resourceslices.resource.k8s.io",
	"csistoragecapacities.storage.k8s.io",
	"ciliumendpoints.cilium.io",
	"ciliumidentities.cilium.io",
}

// isNoise reports whether all writes to a resource are heartbeats or consequences of other changes.
func isNoise(resource schema.GroupResource) bool {
	name := resource.String()
	return manifests.Fleeting(name) || slices.Contains(derivedResources, name)
}

// The fields of an ObjectMeta that change with every write.
const (
	generationField    = 7
	managedFieldsField = 17
)

var (
	bookkeeping         = encoded.Drop(encoded.ResourceVersion, generationField, managedFieldsField)
	withoutBookkeeping  = encoded.Drop().Into(encoded.Metadata, bookkeeping)
	withoutStatus       = encoded.Drop(encoded.Status).Into(encoded.Metadata, bookkeeping)
	groupsWithStatus    = []string{"apps", "batch", "autoscaling", "policy", "networking.k8s.io", "apiregistration.k8s.io"}
	resourcesWithStatus = []string{
		"pods", "nodes", "services", "namespaces", "persistentvolumes", "persistentvolumeclaims", "resourcequotas",
		"replicationcontrollers",
	}
)

// differsOnlyInStatus compares two encoded versions without decoding them. Most writes in a cluster are of this sort.
// It may miss some, which the caller then finds after decoding.
func differsOnlyInStatus(resource schema.GroupResource, before, after []byte) bool {
	if encoded.IsJSON(before) || encoded.IsJSON(after) {
		return encoded.IsJSON(before) && encoded.IsJSON(after) && maps.Equal(specOfJSON(before), specOfJSON(after))
	}

	// In other kinds, the field with the status's number holds data, such as a ConfigMap's binaryData.
	cut := withoutBookkeeping
	if slices.Contains(groupsWithStatus, resource.Group) || slices.Contains(resourcesWithStatus, resource.String()) {
		cut = withoutStatus
	}

	old, oldValid := cut.Apply(nil, encoded.Unwrap(before))
	current, currentValid := cut.Apply(nil, encoded.Unwrap(after))

	return oldValid && currentValid && bytes.Equal(old, current)
}

// specOfJSON returns the raw text of each field, without the status and the bookkeeping.
func specOfJSON(object []byte) map[string]string {
	fields := map[string]string{}

	for key, value := range gjson.ParseBytes(object).ForEach {
		switch key.Str {
		case "status":
		case "metadata":
			for key, value := range value.ForEach {
				if key.Str != "resourceVersion" && key.Str != "generation" && key.Str != "managedFields" {
					fields["metadata."+key.Str] = value.Raw
				}
			}
		default:
			fields[key.Str] = value.Raw
		}
	}

	return fields
}

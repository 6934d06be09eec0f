package helm

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"fathom/watchers"
)

const resourcePolicy = "helm.sh/resource-policy"

// Object is an object in the manifests of a revision.
type Object struct {
	Manifest *unstructured.Unstructured
	// Kept means that an uninstall leaves it. For that, Helm looks at the document, not at the items of a list, and
	// leaves what has any policy (pkg/action/resource_policy.go).
	Kept bool
}

// Objects returns the objects in manifests, and how many documents are not valid YAML.
func Objects(manifests string) (all []Object, invalid int) {
	for part := range strings.SplitSeq("\n"+manifests, "\n---") {
		var fields map[string]any
		if yaml.Unmarshal([]byte(part), &fields) != nil {
			invalid++
			continue
		}
		_, kept, _ := unstructured.NestedFieldNoCopy(fields, "metadata", "annotations", resourcePolicy)
		for _, o := range flatten(fields) {
			all = append(all, Object{o, kept})
		}
	}
	return all, invalid
}

// RollbackKeeps reports whether a rollback leaves an object that the other revision does not have.
func RollbackKeeps(o *unstructured.Unstructured) bool {
	return watchers.TextAt(o.Object, "metadata", "annotations", resourcePolicy) == "keep"
}

// flatten returns an object or, for a list of any kind, its items. Those of a ConfigMapList need not say what they are.
func flatten(fields map[string]any) (all []*unstructured.Unstructured) {
	o := &unstructured.Unstructured{Object: fields}
	if len(fields) == 0 {
		return nil
	}
	if _, isList := fields["items"]; !isList {
		return append(all, o)
	}
	items, _ := fields["items"].([]any)
	for _, item := range items {
		one, _ := item.(map[string]any)
		if len(one) > 0 && one["kind"] == nil && one["apiVersion"] == nil {
			one["kind"], one["apiVersion"] = strings.TrimSuffix(o.GetKind(), "List"), o.GetAPIVersion()
		}
		all = append(all, flatten(one)...)
	}
	return all
}

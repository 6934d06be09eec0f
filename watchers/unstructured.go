package watchers

import "k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

// TextAt returns the string at a path in an object, or "" if there is none.
func TextAt(o map[string]any, path ...string) string {
	s, _, _ := unstructured.NestedString(o, path...)
	return s
}

// ObjectsAt returns the objects of the list at a path in an object. They are not copied.
func ObjectsAt(o map[string]any, path ...string) (all []map[string]any) {
	list, _, _ := unstructured.NestedFieldNoCopy(o, path...)
	items, _ := list.([]any)
	for _, item := range items {
		if m, ok := item.(map[string]any); ok {
			all = append(all, m)
		}
	}
	return all
}

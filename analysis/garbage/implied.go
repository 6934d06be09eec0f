package garbage

import (
	"slices"
	"strings"

	"fathom/watchers/kinds"
)

// Controllers often read a Secret or a ConfigMap in a namespace that the reference does not name: their own, or that of the pods
// which they configure. A reference that leads nowhere in its object's namespace may therefore mean any other.

// referring are parts of the names of fields and annotations that refer to configuration.
var referring = []string{"secret", "configmap", "credential", "cert"}

// implied keeps such references in the value of a field. inside is whether the field above is one that refers.
func (r *reader) implied(namespace, field string, value any, inside bool) {
	refers := func() bool {
		lower := strings.ToLower(field)
		return inside && field == "name" || slices.ContainsFunc(referring, func(part string) bool { return strings.Contains(lower, part) })
	}
	switch v := value.(type) {
	case string:
		// Istio reads a credentialName where its gateway runs, also if there is a copy beside the object.
		if r.names.Has(v) && refers() && (strings.HasPrefix(field, "credentialName") || !has(r.stored, namespace+"/"+v)) {
			r.refs[kinds.ObjectName{Name: v}] = struct{}{}
		}
	case []any:
		for _, item := range v {
			r.implied(namespace, field, item, inside)
		}
	case map[string]any:
		named, _ := v["namespace"].(string)
		inside = named == "" && refers()
		for key, item := range v {
			r.implied(namespace, key, item, inside)
		}
	}
}

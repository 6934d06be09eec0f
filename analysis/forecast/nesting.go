package forecast

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// maxNesting is far more than the schema of a CRD needs. The time to merge an object grows at least with the square of its depth.
const maxNesting = 200

// skipIfTooDeep reports whether it has left the proposal out of the forecast.
func (one *proposal) skipIfTooDeep(what string, o *unstructured.Unstructured) bool {
	if !isDeeper(o.Object, maxNesting) {
		return false
	}

	one.isUnread, one.isTooDeep = true, true
	one.rejections = []rejection{{why: fmt.Sprintf("No forecast, because the %s is nested more than %d levels deep.", what, maxNesting)}}

	return true
}

// isDeeper takes a value of an unstructured object.
func isDeeper(value any, levels int) bool {
	var children []any

	switch value := value.(type) {
	case map[string]any:
		children = slices.Collect(maps.Values(value))
	case []any:
		children = value
	default:
		return false
	}

	return levels == 0 || slices.ContainsFunc(children, func(child any) bool { return isDeeper(child, levels-1) })
}

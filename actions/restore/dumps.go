package restore

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/figure"
	"fathom/internal/mask"
)

// findRedacted also looks at generated fields, because plans request some again, such as a cluster IP.
func findRedacted(o *unstructured.Unstructured) []string {
	fields := maps.Clone(o.Object)
	delete(fields, "status")

	if metadata, ok := fields["metadata"].(map[string]any); ok {
		metadata = maps.Clone(metadata)
		delete(metadata, "managedFields")
		fields["metadata"] = metadata
	}

	return mask.RedactedFields(fields)
}

func (o *savedObject) whyRedacted() string {
	if len(o.redacted) == 0 {
		return ""
	}

	return "redacted in the source: " + figure.Some(o.redacted, maxNamed)
}

// redactedNeeds leaves out rollout history, without which an object works.
func (p *plan) redactedNeeds(it *item) []objectKey {
	return slices.DeleteFunc(slices.Clone(it.needs), func(key objectKey) bool {
		need := p.byKey[key]
		return need == nil || len(need.redacted) == 0 || need.isRevision() || it.isRevision()
	})
}

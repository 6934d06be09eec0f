package controllers

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Census counts the objects of a resource, and finds out who writes their statuses.
type Census struct {
	Objects int
	Writer  string // who has written most; who creates an object may own a few empty fields
	written map[string]int
}

// sampled is of how many objects the managed fields are looked at, which takes long.
const sampled = 100

// Add counts an object.
func (c *Census) Add(o *unstructured.Unstructured) {
	if c.Objects++; c.Objects > sampled {
		return
	}
	if c.written == nil {
		c.written = map[string]int{}
	}
	for _, m := range o.GetManagedFields() {
		if m.FieldsV1 != nil && !strings.HasPrefix(m.Manager, "kubectl") {
			_, fields, _ := strings.Cut(m.FieldsV1.GetRawString(), `"f:status":`)
			if c.written[m.Manager] += len(fields); c.written[m.Manager] > c.written[c.Writer] {
				c.Writer = m.Manager
			}
		}
	}
}

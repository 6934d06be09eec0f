// Package ruletest makes objects for the tests of rules.
package ruletest

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/watchers/kinds"
)

// Object decodes YAML. An object without a name is called web-1.
func Object(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	data, err := yaml.YAMLToJSON([]byte(text))
	if err == nil {
		err = json.Unmarshal(data, &o.Object) // numbers as from an API server
	}
	if err != nil {
		t.Fatal(err)
	}
	if o.GetName() == "" {
		o.SetName("web-1")
	}
	return o
}

// PodRow returns the row of a pod in YAML.
func PodRow(t *testing.T, text string) *kinds.PodRow {
	t.Helper()
	row, _ := kinds.RowOf(Object(t, text), rules.PodResource)
	p, ok := row.(*kinds.PodRow)
	if !ok {
		t.Fatalf("no row for %s", text)
	}
	return p
}

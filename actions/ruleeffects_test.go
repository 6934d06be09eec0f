package actions

import (
	"testing"

	"fathom/cluster"
	"fathom/internal/config/settings"
)

// The objects of a custom kind are deleted with its definition.
func TestRuleForAKindHoldsForItsDefinition(t *testing.T) {
	r := NewRunner(nil, nil, "test", nil)
	r.served = &cluster.Resources{List: []cluster.Resource{{Name: "caches", Kind: "Cache", ShortNames: []string{"ca"}, Group: "example.com", Version: "v1"}}}
	crd := Target{Kind: "CustomResourceDefinition", Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions", Name: "caches.example.com"}
	for rule, holds := range map[string]bool{
		"caches.delete": true, "Cache.delete": true, "ca.delete, in: shop": true, "caches.example.com.delete": true, "cache.v1.example.com.delete": true,
		"caches.other.io.delete": false, "widgets.delete": false, "pods.delete": false, "caches.edit": false,
	} {
		f, err := settings.Parse("config.yaml", []byte("contexts: {prod: {rules: [{for: "+rule+", deny: true, because: x}]}}"))
		if err != nil {
			t.Fatal(err)
		}
		r.Restrict(Restrictions{Rules: f.Contexts[0].Value.Rules})
		if why := r.Forbidden(Action{ID: "objects.delete", Verb: "delete"}, crd); (why != "") != holds || r.Forbidden(Action{ID: "objects.edit", Verb: "patch"}, crd) != "" {
			t.Errorf("%s: %q", rule, why)
		}
	}
}

package kinds

import (
	"slices"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"
)

// A path is a regular expression for some controllers, so it can contain any sign.
func TestRoutesOfIngress(t *testing.T) {
	in := &networkingv1.Ingress{}
	if err := yaml.Unmarshal([]byte("{metadata: {namespace: shop}, spec: {defaultBackend: {service: {name: all}}, rules: [{host: a.example, http: {paths: ["+
		"{path: '/api/v[0-9]{1,2}/(.*)', backend: {service: {name: api}}}, {path: '/hook?token=X', backend: {service: {name: hook}}}, "+
		"{path: /files, backend: {resource: {kind: Bucket, name: files}}}]}}]}}"), in); err != nil {
		t.Fatal(err)
	}
	want := []Route{{"*", "", "shop", "all"}, {"a.example", "/api/v[0-9]{1,2}/(.*)", "shop", "api"}, {"a.example", "/hook?token=X", "shop", "hook"}}
	if got := NewProjector().ingress(in).ToServices; !slices.Equal(got, want) {
		t.Errorf("%v, not %v", got, want)
	}
}

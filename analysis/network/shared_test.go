package network

import (
	"reflect"
	"testing"

	"fathom/watchers/kinds"
)

func TestSharedRoutesEqualThoseOfEachNamespace(t *testing.T) {
	ingress := func(name, host, service string) string {
		return object("networking.k8s.io/v1", "Ingress", name, "spec: {rules: [{host: "+host+
			", http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: "+service+", port: {number: 80}}}}]}}]}")
	}

	hub := origin(t,
		ingress("a/first", "same.example.test", "web"), ingress("b/second", "same.example.test", "web"), ingress("c/own", "c.example.test", "missing"),
		object("v1", "Service", "a/web", "spec: {selector: {app: web}, ports: [{port: 80}]}"),
		object("v1", "Service", "b/web", "spec: {selector: {app: web}, ports: [{port: 81}]}"),
	).Hub(t)

	shared, of := &SharedRoutes{}, kinds.ResourceOf(kinds.Ingresses())
	for _, namespace := range []string{"a", "b", "c"} {
		alone, whole := Diagnose(t.Context(), hub, of, namespace), shared.Diagnose(t.Context(), hub, of, namespace)
		if len(alone) == 0 || len(whole) < 3 {
			t.Fatalf("%s: %d objects alone, %d shared", namespace, len(alone), len(whole))
		}

		for name, want := range alone {
			if name.Namespace == namespace && !reflect.DeepEqual(whole[name], want) {
				t.Errorf("%s: got %+v, want %+v", name.Name, whole[name], want)
			}
		}
	}
}

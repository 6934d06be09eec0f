package refs

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/watchers/kinds"
)

func TestRoutesOf(t *testing.T) {
	for name, c := range map[string]struct {
		object string
		want   []kinds.Route
	}{
		"Gateway API": {"{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {namespace: shop}, spec: {hostnames: [a.example, b.example], rules: [" +
			"{matches: [{path: {type: PathPrefix, value: /pay}}], backendRefs: [{name: pay, port: 80}, {kind: Other, name: other}, {group: serving.knative.dev, kind: Service, name: other}]}, {backendRefs: [{name: web, namespace: front}]}]}}",
			[]kinds.Route{{Host: "a.example", Path: "/pay", Namespace: "shop", Service: "pay"}, {Host: "b.example", Path: "/pay", Namespace: "shop", Service: "pay"}, {Host: "a.example", Path: "", Namespace: "front", Service: "web"}, {Host: "b.example", Path: "", Namespace: "front", Service: "web"}}},
		"any host": {"{apiVersion: gateway.networking.k8s.io/v1, kind: GRPCRoute, metadata: {namespace: shop}, spec: {rules: [{backendRefs: [{name: web}]}]}}", []kinds.Route{{Host: "", Path: "", Namespace: "shop", Service: "web"}}},
		"Istio": {"{apiVersion: networking.istio.io/v1, kind: VirtualService, metadata: {namespace: shop}, spec: {hosts: [a.example], http: [{match: [{uri: {prefix: /v2}}], " +
			"route: [{destination: {host: web}}, {destination: {host: api.pay.example}}, {destination: {host: old.back.svc.cluster.local}}]}]}}", []kinds.Route{{Host: "a.example", Path: "/v2", Namespace: "shop", Service: "web"}, {Host: "a.example", Path: "/v2", Namespace: "back", Service: "old"}}},
		"OpenShift": {"{apiVersion: route.openshift.io/v1, kind: Route, metadata: {namespace: shop}, spec: {host: a.example, to: {kind: Service, name: web}, alternateBackends: [{name: new}]}}",
			[]kinds.Route{{Host: "a.example", Path: "", Namespace: "shop", Service: "web"}, {Host: "a.example", Path: "", Namespace: "shop", Service: "new"}}},
		"Traefik": {"{apiVersion: traefik.io/v1alpha1, kind: IngressRoute, metadata: {namespace: shop}, spec: {routes: [{match: 'Host(`a.example`) && PathPrefix(`/x`, `/y`)', " +
			"services: [{name: web}, {name: spread, kind: TraefikService}, {name: api@internal}]}]}}", []kinds.Route{{Host: "a.example", Path: "/x", Namespace: "shop", Service: "web"}, {Host: "a.example", Path: "/y", Namespace: "shop", Service: "web"}}},
		"Contour": {"{apiVersion: projectcontour.io/v1, kind: HTTPProxy, metadata: {namespace: shop}, spec: {virtualhost: {fqdn: a.example}, routes: [{conditions: [{prefix: /x}], services: [{name: web}]}]}}",
			[]kinds.Route{{Host: "a.example", Path: "/x", Namespace: "shop", Service: "web"}}},
		"nonsense":     {"{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, spec: {hostnames: 7, rules: [x, {backendRefs: {}}, {matches: [3], backendRefs: [null]}]}}", nil},
		"another kind": {"{apiVersion: v1, kind: Service, spec: {hostnames: [a.example]}}", nil},
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(c.object), &o.Object); err != nil {
			t.Fatal(err)
		}
		if got := routesOf(o); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, not %v", name, got, c.want)
		}
	}
}

package network

import (
	"slices"
	"strings"
	"testing"

	"fathom/watchers/kinds"
)

func TestUnevaluatedFieldsMakeAPathUnknown(t *testing.T) {
	httpRoute := func(rule string) string {
		return object(gatewayAPI+"/v1", "HTTPRoute", "data/r", "spec: {parentRefs: [{name: front}], rules: [{"+rule+"}]}")
	}
	openShift := func(annotations, spec string) string {
		return object(openShiftGroup+"/v1", "Route", "data/r annotations: {"+annotations+"}", "spec: {host: a.test, to: {name: api}, "+spec+
			"}, status: {ingress: [{routerName: default, conditions: [{type: Admitted, status: 'True'}]}]}")
	}
	annotated := func(class, annotations string) string {
		return ingress("i annotations: {"+annotations+"}", class, rootOf("a.test", "api"))
	}

	for route, field := range map[string]string{
		annotated("nginx", nginx+"proxy-body-size: 8m, team: a, "+traefik+"middlewares: x"): "",
		annotated("nginx", nginx+"auth-url: x"):                                             nginx + "auth-url",
		annotated("nginx", nginx+"denylist-source-range: 0.0.0.0/0"):                        "denylist",
		annotated("nginx", nginx+"backend-protocol: http"):                                  "",
		annotated("nginx", nginx+"backend-protocol: HTTPS"):                                 "backend-protocol",
		annotated("nginx", nginx+"custom-headers: data/headers"):                            "custom-headers", // denies the location if a header is not allowed
		annotated("traefik", traefik+"pathmatcher: Path"):                                   "pathmatcher",

		httpRoute("timeouts: {request: 1s}, backendRefs: [{name: api, port: 80}]"):              "",
		httpRoute("matches: [{cookies: [a]}], backendRefs: [{name: api, port: 80}]"):            "spec.rules.matches.cookies",
		httpRoute("backendRefs: [{name: api, port: 80, filters: [{extensionRef: {name: a}}]}]"): "backendRefs.filters.extensionRef",

		mappingOf("m", "prefix: /, service: api, timeout_ms: 9"):          "",
		mappingOf("m", "prefix: /, service: api, envoy_override: {a: b}"): "spec.envoy_override",

		openShift("haproxy.router.openshift.io/timeout: 5s", ""):              "",
		openShift("haproxy.router.openshift.io/ip_allowlist: 10.0.0.0/8", ""): "ip_allowlist",
		openShift("", "methods: [PUT]"):                                       "spec.methods",
	} {
		answer := follow(t, origin(t, append([]string{route, front}, ingressClasses...)...), Outside, "http://a.test/")
		mustSay(t, answer, either(field == "", allowed, "Inconclusive"), field)
	}
}

func TestAPathNeedsAReadyController(t *testing.T) {
	web, mapped := ingress("i", "nginx", rootOf("a.test", "api")), mappingOf("m", "prefix: /, service: api")
	idle := object("v1", "Service", "shop/edge", "spec: {selector: {app.kubernetes.io/name: ingress-nginx}}")
	pending := object("v1", "Pod", "shop/edge labels: {product: aes, profile: main}",
		"spec: {containers: [{name: c}]}, status: {phase: Pending}")

	for says, objects := range map[[2]string][]string{
		{"Inconclusive", "No pod of ingress-nginx"}:          {web},
		{"Probably fails at the entry", "Service shop/edge"}: {web, idle},
		{"Inconclusive", "No pod of emissary-ingress"}:       {mapped},
		{"Fails at the entry", "No controller pod is ready"}: {mapped, pending},
	} {
		mustSay(t, follow(t, origin(t, append(objects, ingressClasses[0])...), Outside, "http://a.test/"), says[:]...)
	}
}

func TestARouteIsNotReadyWhileItsControllerIsDown(t *testing.T) {
	service := func(name, status string) string {
		return object("v1", "Service", name, "spec: {selector: {app.kubernetes.io/name: ingress-nginx}, ports: [{port: 80}]}, "+status)
	}
	endpoint := func(service, ready string) string {
		return sliceOf(service, "{port: 80}", at("nginx", "n1", "10.1.0.20", "conditions: {ready: "+ready+"}"))
	}

	const address = "status: {loadBalancer: {ingress: [{ip: 198.51.100.1}]}}"
	const down = "unknown The controller may be down: Service shop/edge has no ready endpoints."
	web := object("networking.k8s.io/v1", "Ingress", "data/i", "spec: {ingressClassName: nginx, "+rootOf("a.test", "api")+"}, "+address)
	other := []string{service("shop/internal", ""), endpoint("shop/internal", "true")}

	for name, c := range map[string]struct {
		objects []string
		want    string
	}{
		"no Service":                      {nil, "ready"},
		"ready":                           {[]string{service("shop/edge", ""), endpoint("shop/edge", "true")}, "ready"},
		"not ready":                       {[]string{service("shop/edge", ""), endpoint("shop/edge", "false")}, down},
		"one of two installations":        {append([]string{service("shop/edge", "")}, other...), "ready"},
		"the installation at its address": {append([]string{service("shop/edge", address)}, other...), down},
	} {
		o := origin(t, slices.Concat(c.objects, []string{web, ingressClasses[0]})...)
		route := o.Answer(t, Routes(func(kinds.ObjectName) bool { return true })).Rows[0].(*Route)

		if got := strings.TrimSpace(route.Cause + " " + route.Why); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

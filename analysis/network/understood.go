package network

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"fathom/internal/figure"
)

// understood lists what fathom evaluates in a route, and what cannot keep a plain GET from its backend. Anything else makes
// a path unknown, so a field that a later version adds is never taken for harmless.
type understood []string

var (
	mappingFields = understood(strings.Fields(`
		ambassador_id case_sensitive headers host host_redirect host_regex hostname method method_regex precedence prefix
		prefix_exact prefix_regex query_parameters regex_headers regex_query_parameters resolver service shadow tls weight
		v2BoolHeaders v2BoolQueryParameters

		apiVersion kind name namespace v2ExplicitTLS v3StatsName
		add_linkerd_headers add_request_headers add_response_headers allow_upgrade auto_host_rewrite bypass_auth
		bypass_error_response_overrides circuit_breakers cluster_idle_timeout_ms cluster_max_connection_lifetime_ms cluster_tag
		connect_timeout_ms cors dns_type docs error_response_overrides grpc host_rewrite idle_timeout_ms keepalive load_balancer
		path_redirect prefix_redirect priority redirect_response_code regex_redirect regex_rewrite remove_request_headers
		remove_response_headers respect_dns_ttl retry_policy rewrite stats_name timeout_ms use_websocket`))

	gatewayRouteFields = understood{"parentRefs", "hostnames", "rules"}
	gatewayRuleFields  = understood(strings.Fields(`
		matches.path matches.headers matches.queryParams matches.method filters.type filters.requestRedirect
		backendRefs.group backendRefs.kind backendRefs.namespace backendRefs.name backendRefs.port backendRefs.weight

		name timeouts retry sessionPersistence
		filters.requestHeaderModifier filters.responseHeaderModifier filters.requestMirror filters.urlRewrite filters.cors
		backendRefs.filters.type backendRefs.filters.requestHeaderModifier backendRefs.filters.responseHeaderModifier
		backendRefs.filters.urlRewrite`))

	openShiftFields = understood(strings.Fields(`
		host subdomain path wildcardPolicy to alternateBackends port httpHeaders
		tls.termination tls.insecureEdgeTerminationPolicy tls.certificate tls.externalCertificate
		tls.key tls.caCertificate tls.destinationCACertificate`))
)

// others returns the paths of the fields that are set in a value and not understood.
func (u understood) others(prefix string, value json.RawMessage) (paths []string) {
	var walk func(path string, value json.RawMessage)

	walk = func(path string, value json.RawMessage) {
		var fields map[string]json.RawMessage
		var items []json.RawMessage
		isParent := path == "" || slices.ContainsFunc(u, func(known string) bool { return strings.HasPrefix(known, path+".") })

		switch {
		case slices.Contains(u, path), slices.Contains([]string{"", "null", `""`, "[]"}, string(value)):
		case !isParent:
			paths = append(paths, prefix+path)
		case json.Unmarshal(value, &fields) == nil:
			for name, field := range fields {
				walk(strings.TrimPrefix(path+"."+name, "."), field)
			}
		case json.Unmarshal(value, &items) == nil:
			for _, item := range items {
				walk(path, item)
			}
		}
	}

	walk("", value)
	slices.Sort(paths)

	return slices.Compact(paths)
}

// understoodAnnotations has the names for each domain. A name that ends in "*" is a prefix.
var understoodAnnotations = map[string]understood{
	"nginx.ingress.kubernetes.io": strings.Fields(`
		canary* force-ssl-redirect permanent-redirect* rewrite-target server-alias ssl-redirect temporal-redirect* use-regex

		affinity* client-body-buffer-size connection-proxy-header cors-* custom-http-errors
		enable-access-log enable-cors enable-opentelemetry enable-rewrite-log load-balance mirror-* preserve-trailing-slash
		proxy-body-size proxy-buffer* proxy-busy-buffers-size proxy-connect-timeout proxy-cookie-* proxy-http-version
		proxy-max-temp-file-size proxy-next-upstream* proxy-read-timeout proxy-redirect-* proxy-request-buffering
		proxy-send-timeout service-upstream session-cookie-* upstream-hash-by* upstream-vhost x-forwarded-prefix`),
	"traefik.ingress.kubernetes.io": strings.Fields(`
		router.entrypoints router.priority router.tls router.tls.certresolver router.tls.domains* router.observability.*`),
	"alb.ingress.kubernetes.io": strings.Fields(`
		actions.* certificate-arn conditions.* group.* listen-ports target-type

		healthcheck-* healthy-threshold-count ip-address-type load-balancer-* scheme ssl-policy ssl-redirect
		subnets success-codes tags target-group-attributes unhealthy-threshold-count`),
	"haproxy.router.openshift.io": strings.Fields(`balance disable_cookies hsts_header rewrite-target set-forwarded-headers timeout*`),
	"nginx.org":                   strings.Fields(`client-max-body-size lb-method proxy-* websocket-services`),
	"konghq.com":                  strings.Fields(`preserve-host request-buffering response-buffering strip-path tags`),
	"projectcontour.io":           strings.Fields(`ingress.class num-retries per-try-timeout response-timeout retry-on websocket-routes`),

	// GKE reports its status in annotations.
	"ingress.kubernetes.io":     strings.Fields(`backends forwarding-rule https-* redirect-url-map ssl-cert static-ip target-proxy url-map`),
	"ingress.gcp.kubernetes.io": {"pre-shared-cert"},
	"networking.gke.io":         {"managed-certificates"},
	"kubernetes.io":             {"ingress.class", "ingress.global-static-ip-name", "ingress.regional-static-ip-name"},
}

// readsAnnotation reports whether the controller may act on an annotation. Most others are of tools such as Helm.
func (e *entry) readsAnnotation(key string) bool {
	switch {
	case e.controller == "ingress-nginx":
		return strings.HasPrefix(key, nginx)
	case e.controller == "traefik":
		return strings.HasPrefix(key, traefik)
	case e.inOrder:
		return strings.HasPrefix(key, alb)
	}

	domain, _, _ := strings.Cut(key, "/")
	words := []string{"ingress", "nginx", "haproxy", "konghq", "projectcontour", "networking.gke", "zalando", "apisix"}

	return strings.HasPrefix(key, "kubernetes.io/ingress.") ||
		domain != key && slices.ContainsFunc(words, func(word string) bool { return strings.Contains(domain, word) })
}

// otherAnnotations returns those that a controller reads and fathom does not understand.
func otherAnnotations(all map[string]string, isRead func(key string) bool) (others []string) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		domain, name, _ := strings.Cut(key, "/")
		covers := func(known string) bool {
			prefix, isPrefix := strings.CutSuffix(known, "*")
			return name == known || isPrefix && strings.HasPrefix(name, prefix)
		}

		if isRead(key) && !hasNoEffect(name, all[key]) && !slices.ContainsFunc(understoodAnnotations[domain], covers) {
			others = append(others, "annotation "+key)
		}
	}

	return others
}

func hasNoEffect(annotation, value string) bool {
	switch strings.ToUpper(value) {
	case "", "NONE":
		return true
	case "0.0.0.0/0":
		return !strings.Contains(annotation, "deny")
	case "HTTP", "HTTP1": // any other protocol fails unless the backend speaks it
		return strings.HasPrefix(annotation, "backend-protocol")
	}

	return false
}

// unevaluatedGap names what may change the result for the route, or returns "".
func (r *Route) unevaluatedGap() string {
	if len(r.unevaluated) == 0 {
		return ""
	}

	return "Not evaluated in " + called(r.Object) + ": " + figure.Some(r.unevaluated, 3) + "."
}

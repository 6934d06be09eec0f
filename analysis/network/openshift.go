package network

import (
	"cmp"
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"fathom/analysis/certs"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

const (
	openShiftGroup = "route.openshift.io"
	routerLabel    = "ingresscontroller.operator.openshift.io/deployment-ingresscontroller"
)

// openShiftRoute leaves out spec.tls.key on purpose.
type openShiftRoute struct {
	Spec struct {
		Host, Path, WildcardPolicy string
		To                         routeTarget
		AlternateBackends          []routeTarget
		Port                       *struct{ TargetPort intstr.IntOrString }
		TLS                        *struct {
			Termination, InsecureEdgeTerminationPolicy, Certificate string
			ExternalCertificate                                     struct{ Name string }
		}
	}
	Status struct{ Ingress []routerStatus }

	unevaluated []string
}

func (r *openShiftRoute) UnmarshalJSON(data []byte) error {
	var object struct {
		Metadata struct{ Annotations map[string]string }
		Spec     json.RawMessage
	}
	_ = json.Unmarshal(data, &object)

	isOfRouter := func(key string) bool { return strings.HasPrefix(key, "haproxy.router.openshift.io/") }
	r.unevaluated = append(openShiftFields.others("spec.", object.Spec), otherAnnotations(object.Metadata.Annotations, isOfRouter)...)

	type fields openShiftRoute
	return json.Unmarshal(data, (*fields)(r))
}

type routeTarget struct {
	Name   string
	Weight *float64
}

type routerStatus struct {
	Host, RouterName string
	Conditions       []metav1.Condition
}

// openShiftRoutes returns a route for each router that has reported on a Route.
func (c *cluster) openShiftRoutes() (all []*Route) {
	routers := map[string]*entry{"": {name: "(no router)", state: Unknown, says: "No router has admitted the Route."}}

	for _, row := range scan.ByName(rowsOf[*kinds.Custom[openShiftRoute]](c.lists, openShiftRoutes)) {
		reports := row.Is.Status.Ingress
		if len(reports) == 0 {
			reports = []routerStatus{{}}
		}

		for _, report := range reports {
			rejection := denial(report.Conditions, row.Generation, "Admitted")
			name := when(rejection != "" || meta.IsStatusConditionTrue(report.Conditions, "Admitted"), report.RouterName)
			if routers[name] == nil {
				routers[name] = &entry{name: "router " + name, router: name, says: "Router " + name + " has admitted the Route."}
			}

			r := newOpenShiftRoute(row, cmp.Or(report.Host, row.Is.Spec.Host))
			r.entry = routers[name]
			r.refused = when(rejection != "", "Router "+name+" has not admitted the Route: "+rejection)
			if r.Host != "" { // with only spec.subdomain, a router has yet to choose it
				all = append(all, r)
			}
		}
	}

	return all
}

func newOpenShiftRoute(row *kinds.Custom[openShiftRoute], host string) *Route {
	spec := row.Is.Spec
	if _, domain, ok := strings.Cut(host, "."); ok && spec.WildcardPolicy == "Subdomain" {
		host = "*." + domain
	}

	r := &Route{Host: host, Path: cmp.Or(spec.Path, "/"), pathType: segments, scheme: "http", oneLabel: true, created: row.Created}
	r.Object = kinds.ObjectName{Group: openShiftGroup, Kind: "Route", Namespace: row.Namespace, Name: row.Name}
	r.rank = []int{hostRank(host), len(r.Path)}
	r.unevaluated = row.Is.unevaluated

	for _, to := range append([]routeTarget{spec.To}, spec.AlternateBackends...) {
		if to.Name == "" { // OpenShift requires a name, so this copy of the Route is incomplete
			r.Does = "unknown"
			r.unresolved = "The Route has a backend without a name."
			continue
		}

		b := Backend{Namespace: row.Namespace, Name: to.Name, Weight: ptr.Deref(to.Weight, 100), ofEndpoints: true}
		if spec.Port != nil {
			b.Port = spec.Port.TargetPort.String()
		}
		r.Backends = append(r.Backends, b)
	}

	if tls := spec.TLS; tls != nil {
		r.termination = tls.Termination
		r.leaf = certs.ParseLeaf([]byte(tls.Certificate))

		if strings.EqualFold(tls.Termination, "reencrypt") { // the router answers 503 unless it can verify the pod
			r.doubt = "Termination is reencrypt, and the backend's certificate is not evaluated."
		}

		switch r.scheme = ""; tls.InsecureEdgeTerminationPolicy {
		case "Allow":
		case "Redirect":
			r.toHTTPS = "The router redirects to https with HTTP 302."
		default:
			r.scheme = "https"
		}

		if name := tls.ExternalCertificate.Name; name != "" {
			r.secrets = []kinds.ObjectName{{Kind: "Secret", Namespace: row.Namespace, Name: name}}
		}
	}

	return r
}

package network

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// The prefixes of annotations.
const (
	nginx   = "nginx.ingress.kubernetes.io/"
	traefik = "traefik.ingress.kubernetes.io/router."
	alb     = "alb.ingress.kubernetes.io/"
)

// controllers are words in the names of classes and their controllers, with the name that the pods have. Those of clouds have none.
var controllers = [][2]string{{"nginx.org", "nginx-ingress"}, {"nginx", "ingress-nginx"}, {"traefik", "traefik"}, {"haproxy", "haproxy-ingress"}, {"kong", "kong"},
	{"contour", "contour"}, {"istio", "istio-ingressgateway"}, {"alb", ""}, {"gce", ""}, {"gke", ""}, {"application-gateway", ""}}

func (e *entry) recognise(names string) {
	if i := slices.IndexFunc(controllers, func(c [2]string) bool { return strings.Contains(names, c[0]) }); i >= 0 {
		e.controller, e.cloud = controllers[i][1], controllers[i][1] == ""
	}
}

// ingressEntry returns the controller that takes an ingress.
func (c *cluster) ingressEntry(in *networkingv1.Ingress, all []*kinds.Kept[networkingv1.IngressClass]) *entry {
	annotated := in.Annotations["kubernetes.io/ingress.class"]
	e := &entry{name: cmp.Or(ptr.Deref(in.Spec.IngressClassName, ""), annotated)}
	for _, at := range in.Status.LoadBalancer.Ingress {
		e.addresses = append(e.addresses, cmp.Or(at.IP, at.Hostname))
	}
	controller := ""
	var names []string
	for _, class := range all {
		if names = append(names, class.Name); class.Name == e.name || e.name == "" && class.Object.Annotations[networkingv1.AnnotationIsDefaultIngressClass] == "true" {
			e.name, e.of, controller = class.Name, kinds.ObjectName{Group: networkingv1.GroupName, Kind: "IngressClass", Name: class.Name}, class.Object.Spec.Controller
		}
	}
	e.recognise(cmp.Or(controller, e.name, when(in.Annotations["ingress.kubernetes.io/url-map"] != "", "gce"))) // the default of GKE has no class
	e.inOrder = e.cloud && strings.Contains(controller+" "+e.name, "alb")
	switch has := "Set spec.ingressClassName. Available IngressClasses: " + cmp.Or(strings.Join(names, ", "), "none") + "."; {
	case len(e.addresses) > 0 && in.Spec.IngressClassName != nil && annotated == "" && controller == "" && !e.cloud:
		if c.Unread(classes) {
			e.state = Unknown
			e.says = "The Ingress has an address, but its IngressClass is unknown. " + c.WhyUnread(classes)
			break
		}
		e.state, e.says, e.fix = Suspect, "There is no IngressClass "+e.name+", so the address is probably left over from a removed controller.", has
	case len(e.addresses) > 0:
		e.says = fmt.Sprintf("%s serves the Ingress at %s.", cmp.Or(controller, "A controller"), strings.Join(e.addresses, ", "))
	case annotated == "" && in.Spec.IngressClassName != nil && (e.name == "gce" || e.name == "gce-internal"):
		e.state = Blocks
		e.says = "The Ingress has no address: GKE ignores spec.ingressClassName " + e.name + "."
		e.fix = "Set the annotation kubernetes.io/ingress.class: " + e.name + "."
	case e.cloud:
		e.state, e.says = Suspect, "The Ingress has no load balancer address in status.loadBalancer."
		if controller == "ingress.k8s.aws/alb" && in.Annotations[alb+"target-type"] != "ip" {
			e.fix = "A ClusterIP Service requires the annotation " + alb + "target-type: ip."
		}
	case controller != "": // on one's own machines, a controller often has none to give
		e.state, e.says = when(e.controller == "", Unknown), "Controller "+controller+" has not assigned an address."
	case c.Unread(classes), annotated != "":
		e.state, e.says = Unknown, strings.TrimSpace("No controller has assigned the Ingress an address. "+c.WhyUnread(classes))
	case e.name != "":
		e.state, e.says, e.fix = Blocks, "IngressClass "+e.name+" does not exist, and the Ingress has no address.", has
	default:
		e.noController = !slices.ContainsFunc(all, servesClassless)
		e.state, e.says, e.fix = Suspect, "spec.ingressClassName is not set, there is no default IngressClass, and the Ingress has no address.", has
	}
	e.name = cmp.Or(e.name, "(no class)")
	return e
}

// servesClassless reports whether a class's controller may also serve Ingresses without a class, with its default settings.
func servesClassless(class *kinds.Kept[networkingv1.IngressClass]) bool {
	isController := func(name string) bool { return strings.Contains(class.Object.Spec.Controller, name) }

	return slices.ContainsFunc([]string{"traefik", "contour", "haproxy", "skipper", "openshift"}, isController)
}

func (c *cluster) ingressRoutes() (all []*Route) {
	entries, known := map[string]*entry{}, scan.ByName(rowsOf[*kinds.Kept[networkingv1.IngressClass]](c.lists, classes))
	ofNginx := map[*Route]*networkingv1.Ingress{}
	canaries, rules := map[*Route]float64{}, 0
	for _, row := range scan.ByName(rowsOf[*kinds.Kept[networkingv1.Ingress]](c.lists, ingresses)) {
		in := row.Object
		e := c.ingressEntry(in, known)
		key := e.name
		if e.cloud || e.of.Name == "" || strings.HasSuffix(strings.Join(e.addresses, ""), ".ts.net") { // each may have a load balancer of its own
			key += " " + strings.Join(e.addresses, ",") + when(e.state == Blocks, " unserved")
		}
		if was := entries[key]; was == nil {
			entries[key] = e
		} else if len(was.addresses) == 0 {
			*was = *e
		}
		order, _ := strconv.Atoi(in.Annotations[alb+"group.order"])
		add := func(host string, path networkingv1.HTTPIngressPath) *Route {
			if len(e.addresses) > 0 && strings.HasSuffix(e.addresses[0], ".ts.net") { // Tailscale gives each ingress a host of its own
				host = e.addresses[0]
			}
			r := &Route{Line: scan.Line{Object: kinds.ObjectName{Group: networkingv1.GroupName, Kind: "Ingress", Namespace: in.Namespace, Name: in.Name}},
				Host: host, Path: path.Path, entry: entries[key], created: row.Created, oneLabel: !e.inOrder}
			r.ingressPath(in, ptr.Deref(path.PathType, networkingv1.PathTypeImplementationSpecific))
			r.ingressBackend(in, path.Backend)
			r.annotate(in.Annotations, path.Backend.Service)
			if s := c.services[serviceName(in.Namespace, r.first().Name)]; s != nil && e.controller == "ingress-nginx" { // it also takes a targetPort
				if i := slices.IndexFunc(s.Ports, func(p corev1.ServicePort) bool { return p.TargetPort.String() == r.first().Port }); i >= 0 {
					r.Backends[0].Port = fmt.Sprint(s.Ports[i].Port)
				}
			}
			// A rule before the default; then by host, by the length of the path, and exact before a prefix.
			r.rank = []int{1, hostRank(host), len(strings.TrimRight(r.Path, "/")), -int(r.pathType), when(r.pathType == text, len(r.Path))}
			if e.inOrder { // by group, ingress and rule; then exact, prefixes by length, and the rest as written
				r.rank = []int{1, -order, -rules, -min(int(r.pathType), int(text)), when(r.pathType == segments, len(r.Path)), -len(all)}
			}
			for _, tls := range in.Spec.TLS {
				if tls.SecretName != "" && !e.cloud && (len(tls.Hosts) == 0 || slices.ContainsFunc(tls.Hosts, func(h string) bool { return matchesHost(h, host, true) })) {
					r.secrets = append(r.secrets, kinds.ObjectName{Kind: "Secret", Namespace: in.Namespace, Name: tls.SecretName})
				}
			}
			if in.Annotations[nginx+"canary"] == "true" {
				weight, _ := strconv.ParseFloat(in.Annotations[nginx+"canary-weight"], 64)
				total, _ := strconv.ParseFloat(in.Annotations[nginx+"canary-weight-total"], 64)
				canaries[r] = min(weight/cmp.Or(total, 100), 1)
			} else if e.controller == "ingress-nginx" {
				ofNginx[r] = in
			}
			all = append(all, r)
			return r
		}
		for _, rule := range in.Spec.Rules {
			rules++
			for _, path := range ptr.Deref(rule.HTTP, networkingv1.HTTPIngressRuleValue{}).Paths {
				if to := path.Backend.Service; e.inOrder && to != nil && to.Name == "ssl-redirect" { // only for plain HTTP, whatever follows
					continue
				}
				add(rule.Host, path)
				for alias := range strings.FieldsFuncSeq(in.Annotations[nginx+"server-alias"], func(c rune) bool { return c == ',' || c == ' ' }) {
					add(alias, path)
				}
			}
		}
		if to := in.Spec.DefaultBackend; to != nil {
			own := []string{""}
			if e.controller == "ingress-nginx" && len(in.Spec.Rules) > 0 { // there, it is only for the hosts of its ingress
				own = nil
				for _, rule := range in.Spec.Rules {
					own = append(own, rule.Host)
				}
			}
			for _, host := range slices.Compact(own) {
				r := add(host, networkingv1.HTTPIngressPath{Backend: *to})
				r.pathType, r.rank = fallback, []int{0, hostRank(host)}
			}
		}
	}
	applyNginxHosts(ofNginx)

	// A canary of ingress-nginx takes a share of the route that it repeats.
	for _, r := range all {
		share, is := canaries[r]
		if !is {
			continue
		}
		i := slices.IndexFunc(all, func(o *Route) bool {
			_, too := canaries[o]
			return !too && o.entry == r.entry && o.Host == r.Host && o.Path == r.Path
		})
		switch {
		case i < 0:
			r.refused = "The Ingress is a canary, but no primary Ingress has the same host and path."
		case len(all[i].Backends) != 1 || len(r.Backends) != 1:
			r.refused = "The Ingress is a canary, but " + called(all[i].Object) + " cannot have another canary."
		default:
			all[i].Backends[0].Weight, r.Backends[0].Weight = 1-share, share
			r.Backends[0].declaredBy = r.Object
			all[i].Backends = append(all[i].Backends, r.Backends[0])
		}
	}
	return slices.DeleteFunc(all, func(r *Route) bool { _, is := canaries[r]; return is && r.refused == "" })
}

var (
	entryPointName = regexp.MustCompile(`[^,\s]+`)
	portNumber     = regexp.MustCompile(`\d+`)
)

// annotate reads the annotations that decide which requests a route gets.
func (r *Route) annotate(has map[string]string, to *networkingv1.IngressServiceBackend) {
	r.unevaluated = otherAnnotations(has, r.entry.readsAnnotation)

	switch {
	case r.entry.controller == "traefik":
		r.scheme, r.unranked = map[string]string{"web": "http", "websecure": "https"}[has[traefik+"entrypoints"]], has[traefik+"priority"] != ""
		r.listeners = entryPointName.FindAllString(has[traefik+"entrypoints"], -1)

		if r.tlsAnnotation = traefikTLS(has); r.tlsAnnotation != "" {
			r.doubt = cmp.Or(r.doubt, when(r.scheme == "http", "The route needs TLS, but is only on entry point web."))
			r.scheme = "https"
		}
	case r.entry.inOrder:
		if r.unranked = to != nil && has[alb+"conditions."+to.Name] != ""; r.unranked {
			r.doubt = "The conditions annotation is not evaluated."
		}
		defaultPort := either(has[alb+"certificate-arn"] == "", "80", "443")
		r.listeners = portNumber.FindAllString(cmp.Or(has[alb+"listen-ports"], defaultPort), -1)
	}
}

// traefikTLS returns an annotation that gives Traefik's router a TLS section, or "". Such a router ignores plain HTTP.
func traefikTLS(has map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(has)) {
		if key == traefik+"tls" && strings.EqualFold(has[key], "true") || strings.HasPrefix(key, traefik+"tls.") {
			return key
		}
	}

	return ""
}

// ingressPath sets how a path is matched. What ImplementationSpecific means is known of the most common controllers.
func (r *Route) ingressPath(in *networkingv1.Ingress, is networkingv1.PathType) {
	switch {
	case is == networkingv1.PathTypeExact:
		r.pathType = exact
	case (in.Annotations[nginx+"use-regex"] == "true" || in.Annotations[nginx+"rewrite-target"] != "") && regexp.QuoteMeta(r.Path) != r.Path:
		r.compile("(?i)^" + r.Path)
	case is == networkingv1.PathTypePrefix, r.Path == "", r.Path == "/" && !r.entry.cloud:
		r.pathType = segments
	case r.entry.controller == "" && strings.Index(r.Path, "*") == len(r.Path)-1: // as the load balancers of clouds read it
		r.pathType, r.Path = text, strings.TrimSuffix(r.Path, "*")
	case r.entry.cloud && strings.Contains(r.Path, "*"):
		r.compile("^" + strings.ReplaceAll(regexp.QuoteMeta(r.Path), `\*`, ".*") + "$")
		r.doubt = ""
	case r.entry.cloud:
		r.pathType = exact
	default:
		if r.pathType = text; r.entry.controller != "ingress-nginx" && r.entry.controller != "traefik" {
			r.doubt = "pathType is ImplementationSpecific, so matching depends on the controller."
		}
	}
}

func (r *Route) ingressBackend(in *networkingv1.Ingress, to networkingv1.IngressBackend) {
	switch redirect := cmp.Or(in.Annotations[nginx+"permanent-redirect"], in.Annotations[nginx+"temporal-redirect"]); {
	case redirect != "":
		r.Does = "a redirect to " + redirect
	case to.Resource != nil:
		r.Backends = []Backend{{Name: to.Resource.Kind + " " + to.Resource.Name, Weight: 1}}
	case to.Service == nil:
	case to.Service.Port.Name == "use-annotation":
		r.Backends = []Backend{{Name: fmt.Sprintf("the load balancer's action %q", to.Service.Name), Weight: 1}}
	default:
		r.Backends = []Backend{{Namespace: in.Namespace, Name: to.Service.Name, Port: cmp.Or(to.Service.Port.Name, fmt.Sprint(to.Service.Port.Number)), Weight: 1}}
	}
}

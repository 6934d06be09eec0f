package kinds

import (
	"cmp"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
)

var ingressKind = declare(Kind{
	Resource: Resource{GVR: networkingv1.SchemeGroupVersion.WithResource("ingresses"), Kind: "Ingress", Namespaced: true},
}, (*Projector).ingress)

// Ingresses returns the resource of IngressRow.
func Ingresses() schema.GroupVersionResource { return ingressKind.GVR }

// IngressRow is an ingress.
type IngressRow struct {
	Meta
	Class      string
	Hosts      Names // "*" if a rule has none
	Address    string
	HTTPS      bool   // it has TLS, even if it names no hosts for it
	TLS        Names  // the hosts with TLS
	Secrets    Names  // that have its certificates
	Services   Names  // to which it leads
	Routes     string // host/path=service, separated by commas, for people only: a path can contain these signs too
	ToServices []Route
}

// Route is a way by which a service can be reached from outside.
type Route struct {
	Host      string // empty or "*": any
	Path      string // empty: any
	Namespace string // of the service
	Service   string
}

func (p *Projector) ingress(o *networkingv1.Ingress) *IngressRow {
	r := &IngressRow{Meta: p.Meta(&o.ObjectMeta), Class: p.share(cmp.Or(ptr.Deref(o.Spec.IngressClassName, ""), "<default>")), HTTPS: len(o.Spec.TLS) > 0}
	var hosts, services, routes, tls, secrets, at []string
	leads := func(host, path string, to *networkingv1.IngressBackend) {
		name := ""
		switch {
		case to == nil:
			return
		case to.Service != nil:
			name = to.Service.Name
			services = append(services, name)
			r.ToServices = append(r.ToServices, Route{p.share(host), p.share(path), r.Namespace, p.share(name)})
		case to.Resource != nil:
			name = to.Resource.Kind + "/" + to.Resource.Name
		}
		routes = append(routes, host+path+"="+name)
	}
	leads("*", "", o.Spec.DefaultBackend)
	for i := range o.Spec.Rules {
		rule := &o.Spec.Rules[i]
		host := cmp.Or(rule.Host, "*")
		hosts = append(hosts, host)
		if rule.HTTP != nil {
			for j := range rule.HTTP.Paths {
				leads(host, rule.HTTP.Paths[j].Path, &rule.HTTP.Paths[j].Backend)
			}
		}
	}
	if len(hosts) == 0 {
		hosts = []string{"*"}
	}
	for i := range o.Spec.TLS {
		tls = append(tls, o.Spec.TLS[i].Hosts...)
		if name := o.Spec.TLS[i].SecretName; name != "" {
			secrets = append(secrets, name)
		}
	}
	for _, in := range o.Status.LoadBalancer.Ingress {
		at = append(at, cmp.Or(in.IP, in.Hostname))
	}
	joined := func(list []string) string {
		slices.Sort(list)
		return p.share(strings.Join(slices.Compact(list), ","))
	}
	r.Hosts, r.Services, r.TLS, r.Secrets = Names(joined(hosts)), Names(joined(services)), Names(joined(tls)), Names(joined(secrets))
	r.Routes, r.Address = joined(routes), joined(at)
	return r
}

package kinds

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var serviceKind = declare(Kind{
	Resource: Resource{GVR: corev1.SchemeGroupVersion.WithResource("services"), Kind: "Service", Namespaced: true},
}, (*Projector).service)

// Services returns the resource of ServiceRow.
func Services() schema.GroupVersionResource { return serviceKind.GVR }

// ServiceRow is a service.
type ServiceRow struct {
	Meta
	Judged
	Type      string
	ClusterIP string // "None" for a headless service
	External  string // as kubectl prints it: addresses, a host name, "<pending>" or "<none>"
	Ports     string // as kubectl prints them: "80/TCP,443:30443/TCP"
	Targets   Names  // the ports of its pods to which these lead, by name or number
	PortNames Names  // of its own ports
	Selector  string
	Endpoints *Readiness // nil if they are not known, as in every list except that of services
}

// HasPort reports whether the service has a port with a name or a number.
func (r *ServiceRow) HasPort(port string) bool {
	return slices.Contains(r.PortNames.Split(), port) || strings.Contains(","+r.Ports, ","+port+"/") || strings.Contains(","+r.Ports, ","+port+":")
}

// Readiness counts the endpoints of a service.
type Readiness struct {
	Ready, All int32
	Ports      []string // of the endpoints, by number
}

func (p *Projector) service(o *corev1.Service) *ServiceRow {
	meta, ip := p.metaAnd(&o.ObjectMeta, o.Spec.ClusterIP)
	r := &ServiceRow{
		Meta: meta, Type: p.share(string(o.Spec.Type)), ClusterIP: ip,
		External: p.share(externalIP(o)), Ports: p.share(servicePorts(o.Spec.Ports)),
		Targets:   p.names(len(o.Spec.Ports), func(i int) string { return o.Spec.Ports[i].TargetPort.String() }),
		PortNames: p.names(len(o.Spec.Ports), func(i int) string { return o.Spec.Ports[i].Name }),
	}
	if len(o.Spec.Selector) > 0 {
		r.Selector = p.share(labels.FormatLabels(o.Spec.Selector))
	}
	return r
}

func externalIP(o *corev1.Service) string {
	own := strings.Join(o.Spec.ExternalIPs, ",")
	switch o.Spec.Type {
	case corev1.ServiceTypeClusterIP, corev1.ServiceTypeNodePort:
		return cmp.Or(own, "<none>")
	case corev1.ServiceTypeLoadBalancer:
		var at []string
		for _, in := range o.Status.LoadBalancer.Ingress {
			if a := cmp.Or(in.IP, in.Hostname); a != "" {
				at = append(at, a)
			}
		}
		at = append(at, o.Spec.ExternalIPs...)
		return cmp.Or(strings.Join(at, ","), "<pending>")
	case corev1.ServiceTypeExternalName:
		return o.Spec.ExternalName
	}
	return "<unknown>"
}

func servicePorts(ports []corev1.ServicePort) string {
	var b strings.Builder
	for i := range ports {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(int(ports[i].Port)))
		if ports[i].NodePort > 0 {
			b.WriteString(":" + strconv.Itoa(int(ports[i].NodePort)))
		}
		b.WriteString("/" + string(ports[i].Protocol))
	}
	return cmp.Or(b.String(), "<none>")
}

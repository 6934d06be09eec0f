package kinds

import (
	"fmt"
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

// Controllers give some names another meaning than that of a service, or of a Secret in the same namespace.
func TestConventionsOfIngresses(t *testing.T) {
	const (
		action  = "defaultBackend: {service: {name: x, port: {name: use-annotation}}}"
		defined = "alb.ingress.kubernetes.io/actions.x: "
		tls     = "tls: [{secretName: cert}]"
	)
	for _, c := range []struct{ annotations, spec, want string }{
		{defined + `'{"type":"fixed-response"}'`, action, "services= routes=*=action/x secrets= undefined="},
		{defined + `'{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"new","servicePort":80},{"serviceName":"old"},{"targetGroupARN":"arn"}]}}'`, action,
			"services=new,old routes=*=action/x secrets= undefined="},
		{"", action, "services= routes=*=action/x secrets= undefined=x"},
		{"", "ingressClassName: nginx, " + tls, "services= routes= secrets=cert undefined="},
		{"", "ingressClassName: alb, " + tls, "services= routes= secrets= undefined="},
		{"", "ingressClassName: alb-internal, " + tls, "services= routes= secrets= undefined="},
		{"alb.ingress.kubernetes.io/scheme: internal", "ingressClassName: private, " + tls, "services= routes= secrets= undefined="},
		{"", "ingressClassName: metalbox, " + tls, "services= routes= secrets=cert undefined="},
		{"", "ingressClassName: azure-alb-external, " + tls, "services= routes= secrets=cert undefined="},
		{"kubernetes.io/ingress.class: istio", tls, "services= routes= secrets= undefined="},
		{"projectcontour.io/tls-cert-namespace: certs", tls, "services= routes= secrets= undefined="},
	} {
		in := &networkingv1.Ingress{}
		if err := yaml.UnmarshalStrict([]byte("{metadata: {namespace: shop, annotations: {"+c.annotations+"}}, spec: {"+c.spec+"}}"), in); err != nil {
			t.Fatal(err)
		}
		data, _ := in.Marshal()
		row, err := ingressKind.Decode(NewProjector(), data)
		if err != nil {
			t.Fatal(err)
		}
		r := row.(*IngressRow)
		if got := fmt.Sprintf("services=%s routes=%s secrets=%s undefined=%s", r.Services, r.Routes, r.Secrets, r.Undefined); got != c.want {
			t.Errorf("%s %s: %s, not %s", c.annotations, c.spec, got, c.want)
		}
	}
}

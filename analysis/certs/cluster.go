package certs

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/host"
	"fathom/watchers/kinds"
)

// The kinds of places where a certificate is.
const (
	File   = "file"
	Served = "served"
	Bundle = "CA bundle"
	Secret = "Secret"
)

// Row is a certificate in the list. All its text is untrusted.
type Row struct {
	host.Certificate
	Kind, Renew string
}

// ID implements [feed.Row].
func (r *Row) ID() string { return r.Kind + " " + r.Where + " " + r.Subject }

// GetNamespace implements [feed.Row].
func (r *Row) GetNamespace() string { return "" }

// GetName implements [feed.Row].
func (r *Row) GetName() string { return r.Where }

// List is the certificates that were found, and what could not be read.
type List struct {
	Rows   []feed.Row
	Unread []string
}

func (l *List) add(kind, renew string, c host.Certificate) {
	r := &Row{c, kind, renew}
	if i := slices.IndexFunc(l.Rows, func(o feed.Row) bool { return o.ID() == r.ID() }); i < 0 {
		l.Rows = append(l.Rows, r)
	} else if was := l.Rows[i].(*Row); !slices.Contains(was.UsedBy, c.UsedBy[0]) {
		was.UsedBy = append(was.UsedBy, c.UsedBy...)
	}
}

// OfNode adds the files of a node.
func (l *List) OfNode(e *host.Evidence) {
	for _, c := range e.Certificates {
		l.Rows = append(l.Rows, &Row{c, File, Renewal(e.Distribution, c)})
	}
	if why := e.Unknown[host.OfCertificates]; why != "" {
		l.Unread = append(l.Unread, why)
	}
}

// OfServers adds what the API server and the members of etcd present.
func (l *List) OfServers(ctx context.Context, c *cluster.Cluster) {
	for _, s := range c.ShowCertificates(ctx) {
		if s.Err != nil {
			l.Unread = append(l.Unread, s.Of+" at "+s.Address+" does not answer")
		} else if s.Leaf != nil {
			served := host.Describe(s.Address, s.Leaf)
			served.UsedBy = []string{s.Of}
			l.add(Served, "Renew the file on the server's node, where fathom's :certs says how. A managed control plane renews it by itself.", served)
		}
	}
}

func (l *List) read(ctx context.Context, h *watchers.Hub, group, resource string, take func(*unstructured.Unstructured)) {
	if err := h.Each(ctx, watchers.GVR(group, "v1", resource), "", take); err != nil && !apierrors.IsNotFound(err) {
		l.Unread = append(l.Unread, resource+": "+watchers.Explain(err))
	}
}

// decoded returns the certificate in a field of an object.
func decoded(where, field string, usedBy ...string) (host.Certificate, bool) {
	bundle, _ := base64.StdEncoding.DecodeString(field)
	leaf := host.Last(bundle)
	if leaf == nil {
		return host.Certificate{}, false
	}
	c := host.Describe(where, leaf)
	c.UsedBy = usedBy
	return c, true
}

// OfBundles adds the CAs with which the API server checks webhooks and API services.
func (l *List) OfBundles(ctx context.Context, h *watchers.Hub) {
	add := func(o *unstructured.Unstructured, bundle, usedBy string) {
		renew := "Whatever has installed it has to write a new caBundle, and give its server a certificate of that CA."
		if from := o.GetAnnotations()["cert-manager.io/inject-ca-from"]; from != "" {
			renew = "cert-manager writes it, from the Certificate " + from + "."
		}
		if c, ok := decoded(o.GetKind()+" "+o.GetName(), bundle, usedBy); ok {
			l.add(Bundle, renew, c)
		}
	}
	for _, resource := range []string{"validatingwebhookconfigurations", "mutatingwebhookconfigurations"} {
		l.read(ctx, h, "admissionregistration.k8s.io", resource, func(o *unstructured.Unstructured) {
			for _, hook := range watchers.ObjectsAt(o.Object, "webhooks") {
				add(o, watchers.TextAt(hook, "clientConfig", "caBundle"), "webhook "+watchers.TextAt(hook, "name"))
			}
		})
	}
	l.read(ctx, h, "apiregistration.k8s.io", "apiservices", func(o *unstructured.Unstructured) {
		add(o, watchers.TextAt(o.Object, "spec", "caBundle"), "API "+watchers.TextAt(o.Object, "spec", "group"))
	})
}

// OfSecrets adds the certificates of TLS Secrets. Reading these reads their keys too, which are dropped at once.
func (l *List) OfSecrets(ctx context.Context, h *watchers.Hub) {
	users := map[string][]string{}
	l.read(ctx, h, kinds.Ingresses().Group, kinds.Ingresses().Resource, func(o *unstructured.Unstructured) {
		for _, tls := range watchers.ObjectsAt(o.Object, "spec", "tls") {
			secret := o.GetNamespace() + "/" + watchers.TextAt(tls, "secretName")
			users[secret] = append(users[secret], "ingress "+o.GetName())
		}
	})
	err := h.EachWithFields(ctx, watchers.GVR("", "v1", "secrets"), "type="+string(corev1.SecretTypeTLS), func(o *unstructured.Unstructured) {
		name := o.GetNamespace() + "/" + o.GetName()
		renew := fmt.Sprintf("kubectl -n %s create secret tls %s --cert FILE --key FILE --dry-run=client -o yaml | kubectl replace -f -", o.GetNamespace(), o.GetName())
		if of := o.GetAnnotations()["cert-manager.io/certificate-name"]; of != "" {
			renew = "cert-manager renews it. If it has not, the Certificate " + of + " says why."
		}
		if c, ok := decoded(name, watchers.TextAt(o.Object, "data", corev1.TLSCertKey), users[name]...); ok {
			l.Rows = append(l.Rows, &Row{c, Secret, renew})
		}
	})
	if err != nil {
		l.Unread = append(l.Unread, "secrets: "+watchers.Explain(err))
	}
}

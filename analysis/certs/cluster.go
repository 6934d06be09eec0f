package certs

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/mask"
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
	// UnreadUsers is for lists that only tell what uses a certificate.
	UnreadUsers []string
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
			l.Unread = append(l.Unread, s.Of+" at "+s.Address+": "+cluster.Explain(s.Err))
		} else if s.Leaf != nil {
			served := host.Describe(s.Address, s.Leaf)
			served.UsedBy = []string{s.Of}
			l.add(Served, "Renew the certificate on the server's node; run fathom certs there for instructions. Managed control planes renew their certificates automatically.", served)
		}
	}
}

func (l *List) read(ctx context.Context, r watchers.Reader, q watchers.Query, take func(*unstructured.Unstructured)) {
	if read := r.List(ctx, q, watchers.AsObjects(take)); !read.Conclusive() {
		l.Unread = append(l.Unread, q.GVR.Resource+": "+watchers.Explain(read.Err))
	}
}

func (l *List) noteRedacted(ctx context.Context, what string) {
	gap := redactedGap(what)
	coverage.Record(ctx, gap)

	if why := what + ": " + gap.Why; !slices.Contains(l.Unread, why) {
		l.Unread = append(l.Unread, why)
	}
}

func describe(where string, leaf *x509.Certificate, usedBy ...string) host.Certificate {
	c := host.Describe(where, leaf)
	c.UsedBy = usedBy
	return c
}

// OfBundles adds the CAs with which the API server checks webhooks and API services.
func (l *List) OfBundles(ctx context.Context, r watchers.Reader) {
	add := func(o *unstructured.Unstructured, bundle, usedBy string) {
		renew := "Update caBundle with the tool that installed it, and issue a serving certificate from the new CA."
		if from := o.GetAnnotations()["cert-manager.io/inject-ca-from"]; from != "" {
			renew = "cert-manager injects the caBundle from Certificate " + from + "."
		}

		if ca := ParseBundle(bundle); ca != nil {
			l.add(Bundle, renew, describe(o.GetKind()+" "+o.GetName(), ca, usedBy))
		} else if mask.Redacted(bundle) {
			l.noteRedacted(ctx, "CA bundles")
		}
	}
	for _, resource := range []string{"validatingwebhookconfigurations", "mutatingwebhookconfigurations"} {
		webhooks := watchers.Query{GVR: watchers.GVR("admissionregistration.k8s.io", "v1", resource)}
		l.read(ctx, r, webhooks, func(o *unstructured.Unstructured) {
			for _, hook := range watchers.ObjectsAt(o.Object, "webhooks") {
				add(o, watchers.TextAt(hook, "clientConfig", "caBundle"), "webhook "+watchers.TextAt(hook, "name"))
			}
		})
	}

	apiServices := watchers.Query{GVR: watchers.GVR("apiregistration.k8s.io", "v1", "apiservices")}
	l.read(ctx, r, apiServices, func(o *unstructured.Unstructured) {
		add(o, watchers.TextAt(o.Object, "spec", "caBundle"), "API "+watchers.TextAt(o.Object, "spec", "group"))
	})
}

// OfSecrets adds the certificates of TLS Secrets. Reading these reads their keys too, which are dropped at once.
func (l *List) OfSecrets(ctx context.Context, r watchers.Reader) {
	users := map[string][]string{}

	var ingresses List
	ingresses.read(ctx, r, watchers.Query{GVR: kinds.Ingresses()}, func(o *unstructured.Unstructured) {
		for _, tls := range watchers.ObjectsAt(o.Object, "spec", "tls") {
			secret := o.GetNamespace() + "/" + watchers.TextAt(tls, "secretName")
			users[secret] = append(users[secret], "ingress "+o.GetName())
		}
	})
	l.UnreadUsers = ingresses.Unread

	tlsSecrets := watchers.Query{GVR: secrets, Fields: "type=" + string(corev1.SecretTypeTLS)}
	l.read(ctx, r, tlsSecrets, func(o *unstructured.Unstructured) {
		name := o.GetNamespace() + "/" + o.GetName()
		renew := fmt.Sprintf("kubectl -n %s create secret tls %s --cert FILE --key FILE --dry-run=client -o yaml | kubectl replace -f -", o.GetNamespace(), o.GetName())
		if of := o.GetAnnotations()["cert-manager.io/certificate-name"]; of != "" {
			renew = "Managed by cert-manager. If renewal is overdue, check Certificate " + of + "."
		}
		if leaf := leafOf(o); leaf != nil {
			l.Rows = append(l.Rows, &Row{describe(name, leaf, users[name]...), Secret, renew})
		} else if isRedacted(o) {
			l.noteRedacted(ctx, secrets.Resource)
		}
	})
}

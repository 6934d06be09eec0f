package faults

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"fathom/analysis/certs"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

var secretResource = kinds.Resource{GVR: corev1.SchemeGroupVersion.WithResource("secrets"), Kind: "Secret", Namespaced: true}

const (
	mostSecrets = 500             // that are read in one turn
	secretAgain = time.Hour       // when a Secret is read again that may have changed unnoticed
	issuing     = 5 * time.Minute // how long cert-manager and the like may take to make the Secret of an ingress
)

// tlsSecret is a Secret with the certificate of an Ingress or a Gateway.
type tlsSecret struct {
	user    string // the first one that uses it, with its kind
	version string // its resourceVersion; empty if its metadata may not be read
}

// secretsOf returns the Secrets with the certificates of ingresses.
func secretsOf(ingresses []*kinds.IngressRow) map[types.NamespacedName]*tlsSecret {
	used := map[types.NamespacedName]*tlsSecret{}
	for _, in := range ingresses {
		for _, name := range in.Secrets.Split() {
			id := types.NamespacedName{Namespace: in.Namespace, Name: name}
			if s := used[id]; s == nil || "Ingress "+in.Name < s.user {
				used[id] = &tlsSecret{user: "Ingress " + in.Name}
			}
		}
	}
	return used
}

// absent returns the used Secrets that are known not to exist, and removes them from used. The others get their version.
func (s *sweep) absent(ctx context.Context, used map[types.NamespacedName]*tlsSecret) (map[types.NamespacedName]bool, error) {
	if len(used) == 0 {
		return nil, nil
	}

	absent := map[types.NamespacedName]bool{}
	check := func(selection string) coverage.Gap {
		versions, gap := certs.SecretVersions(ctx, s.Hub, selection)

		for id, secret := range used {
			if version, exists := versions[id]; exists {
				secret.version = version
			} else if gap.In(id.Namespace).Level == coverage.Complete && watchers.Selects(selection, id.Namespace) {
				absent[id] = true
				delete(used, id)
			}
		}

		return gap
	}

	if gap := check(s.Namespace); gap.Level != coverage.Forbidden || !watchers.Several(s.Namespace) {
		coverage.Record(ctx, gap)
		return absent, ctx.Err()
	}

	checked := map[string]bool{}
	for id := range used {
		if !checked[id.Namespace] {
			checked[id.Namespace] = true
			coverage.Record(ctx, check(id.Namespace))
		}
	}

	return absent, ctx.Err()
}

func ignoreForbidden(err error) error {
	if apierrors.IsForbidden(err) {
		return nil
	}
	return err
}

// uncertified judges an ingress by its Secrets that do not exist.
func uncertified(in *kinds.IngressRow, absent map[types.NamespacedName]bool) *suspect {
	var names []string
	for _, name := range in.Secrets.Split() {
		if absent[types.NamespacedName{Namespace: in.Namespace, Name: name}] {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	why := "TLS Secret " + names[0] + " does not exist."
	if len(names) > 1 {
		why = "TLS Secrets " + strings.Join(names, ", ") + " do not exist."
	}
	return &suspect{Meta: in.Meta, of: ingressResource, row: in, level: finding.Warning, saw: Reason{Cause: "certificate", Short: "no TLS Secret " + names[0], Why: why}}
}

// certificates knows when the certificates of ingresses expire. In read-only mode, no Secret is read.
type certificates struct {
	forbidden func() bool // at the moment; may be nil
	known     map[types.NamespacedName]certs.TLSSecret

	ofGateways *certificates // which have a scan of their own
}

// expired finds the Secrets with expired certificates among those that ingresses use.
func (c *certificates) expired(ctx context.Context, r watchers.Reader, used map[types.NamespacedName]*tlsSecret) (found []*suspect) {
	if c.isUnused() {
		return nil
	}

	known := make(map[types.NamespacedName]certs.TLSSecret, len(used))
	readsLeft := mostSecrets

	for id, use := range used {
		secret := c.known[id]
		if c.isForbidden() && !secret.IsCurrent(use.version, secretAgain) {
			continue
		}
		if readsLeft > 0 && !secret.IsCurrent(use.version, secretAgain) {
			readsLeft--

			if fresh := certs.ReadSecret(ctx, r, id, use.version); fresh.Gap.Fails() {
				readsLeft = 0 // the next sweep tries again
			} else {
				secret = fresh
			}
		}

		known[id] = secret
		coverage.Record(ctx, secret.Gap)

		if rejection := certs.Rejection(secret.Leaf, "", r.Now()); rejection != "" {
			reason := Reason{Cause: "certificate", Short: "certificate " + rejection,
				Why: "The certificate in tls.crt " + rejection + ". Clients of " + use.user + " will reject it."}
			if secret.Leaf.NotAfter.Before(r.Now()) {
				reason.Since = secret.Leaf.NotAfter
			}

			found = append(found, &suspect{Meta: secret.Meta, of: secretResource, level: finding.Critical, saw: reason})
		}
	}

	c.known = known
	return found
}

func (c *certificates) isForbidden() bool { return c.forbidden != nil && c.forbidden() }

// isUnused reports whether nothing may be read, and nothing is left from when it was allowed.
func (c *certificates) isUnused() bool { return c.isForbidden() && len(c.known) == 0 }

func (c *certificates) forGateways() *certificates {
	if c.ofGateways == nil {
		c.ofGateways = &certificates{forbidden: c.forbidden}
	}

	return c.ofGateways
}

// wrongHosts finds the Ingresses with a TLS host that no certificate is for. Any Ingress of a host may bring it.
// It goes by the Secrets that [certificates.expired] has read.
func (c *certificates) wrongHosts(ingresses []*kinds.IngressRow, now time.Time) (found []*suspect) {
	leafOf := func(in *kinds.IngressRow, secret string) *x509.Certificate {
		return c.known[types.NamespacedName{Namespace: in.Namespace, Name: secret}].Leaf
	}

	mayBeCovered := map[string]bool{}
	for _, in := range ingresses {
		for _, secret := range in.Secrets.Split() {
			for _, host := range in.Hosts.Split() {
				if leaf := leafOf(in, secret); certs.Rejection(leaf, host, now) == certs.Rejection(leaf, "", now) { // the host is not the reason
					mayBeCovered[host] = true
				}
			}
		}
	}

	for _, in := range ingresses {
		for _, host := range in.Hosts.Split() {
			if mayBeCovered[host] || in.Secrets == "" || !slices.Contains(in.TLS.Split(), host) {
				continue
			}

			secret := in.Secrets.Split()[0]
			reason := Reason{Cause: "certificate", Why: "The certificate in Secret " + secret + " " + certs.Rejection(leafOf(in, secret), host, now) + "."}
			found = append(found, &suspect{Meta: in.Meta, of: ingressResource, row: in, level: finding.Warning, saw: reason})
			break
		}
	}

	return found
}

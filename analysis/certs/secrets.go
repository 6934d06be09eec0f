package certs

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

var secrets = corev1.SchemeGroupVersion.WithResource("secrets")

// SecretVersions returns the resourceVersions of the Secrets in some namespaces. It reads only metadata, so it works in
// read-only mode. It records no gap, because callers have a fallback.
func SecretVersions(ctx context.Context, r watchers.Reader, selection string) (map[types.NamespacedName]string, coverage.Gap) {
	ctx = coverage.Untracked(ctx)
	versions := map[types.NamespacedName]string{}
	query := watchers.Query{GVR: secrets, Namespace: selection, From: watchers.FromOpenWatch}

	read := r.List(ctx, query, watchers.AsMetadata(func(o *unstructured.Unstructured) {
		versions[types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}] = o.GetResourceVersion()
	}).WithoutFieldSets())
	if read.Level() == coverage.NotCollected { // etcd's keys still have the names
		read = r.List(ctx, query, watchers.AsMetas(func(m *kinds.Meta) {
			versions[types.NamespacedName{Namespace: m.Namespace, Name: m.Name}] = m.ResourceVersion
		}))
	}

	return versions, watchers.GapOf(read.Resource, read.Err)
}

// TLSSecret is what is kept of a Secret. Each read transfers the private key and appears in the audit log, so callers
// keep it while it [TLSSecret.IsCurrent], and record its Gap with every answer.
type TLSSecret struct {
	kinds.Meta
	Leaf   *x509.Certificate // nil if it has none, or was not read
	Absent bool
	Gap    coverage.Gap // zero unless the lookup is unknown, or the certificate redacted

	version string
	readAt  time.Time
}

// ReadSecret reads the certificate of a Secret. version is from [SecretVersions], or empty if it is unknown.
func ReadSecret(ctx context.Context, r watchers.Reader, id types.NamespacedName, version string) TLSSecret {
	lookup := r.Get(ctx, secrets, id.Namespace, id.Name)
	secret := TLSSecret{Absent: lookup.Absent(), version: version, readAt: time.Now()}

	if lookup.Found() {
		secret.Meta = kinds.MetaFrom(lookup.Object)
		secret.Leaf = leafOf(lookup.Object)

		if secret.Leaf == nil && isRedacted(lookup.Object) {
			secret.Gap = redactedGap(secrets.Resource)
		}
	} else if lookup.Unknown() {
		secret.Gap = watchers.GapOf(secrets.Resource, lookup.Err)
	}

	return secret
}

// IsCurrent reports whether the Secret need not be read again. Without a version, that holds for maxAge.
func (s TLSSecret) IsCurrent(version string, maxAge time.Duration) bool {
	if s.readAt.IsZero() || s.Gap.Fails() || s.version != version {
		return false
	}

	return version != "" || time.Since(s.readAt) < maxAge
}

func isRedacted(secret *unstructured.Unstructured) bool {
	return mask.Redacted(watchers.TextAt(secret.Object, "data", corev1.TLSCertKey))
}

func redactedGap(resource string) coverage.Gap {
	return coverage.Gap{Resource: resource, Level: coverage.NotCollected, Why: "certificates are redacted in the dump"}
}

// leafOf returns the certificate that belongs to the Secret's key, which is the first, or nil.
func leafOf(secret *unstructured.Unstructured) *x509.Certificate {
	data, _ := base64.StdEncoding.DecodeString(watchers.TextAt(secret.Object, "data", corev1.TLSCertKey))
	return ParseLeaf(data)
}

// ParseLeaf returns the first certificate of a PEM chain, or nil.
func ParseLeaf(data []byte) *x509.Certificate {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			leaf, _ := x509.ParseCertificate(block.Bytes)
			return leaf
		}
	}

	return nil
}

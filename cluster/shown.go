package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
)

// Shown is the certificate that a server presents. Leaf is nil without TLS, and with an error.
type Shown struct {
	Of, Address string
	Leaf        *x509.Certificate
	Err         error
}

// ShowCertificates returns what the API server and the members of etcd present, valid or not.
func (c *Cluster) ShowCertificates(ctx context.Context) (all []Shown) {
	if k := c.kube; k != nil {
		asking, cancel := context.WithTimeout(ctx, showTimeout)
		defer cancel()
		s := Shown{Of: "kube-apiserver", Address: c.identity.Server}
		req, _ := http.NewRequestWithContext(asking, http.MethodGet, k.Server().JoinPath("livez").String(), nil) // the URL has been parsed
		res, err := k.http.Do(req)
		if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			s.Leaf = refused.UnverifiedCertificates[0]
		} else if s.Err = err; err == nil && res.Body.Close() == nil && res.TLS != nil {
			s.Leaf = res.TLS.PeerCertificates[0]
		}
		all = append(all, s)
	}
	if c.etcd == nil {
		return all
	}
	for a := range Ask(ctx, c.etcd.Members(), func(ctx context.Context, m *Member) (*x509.Certificate, error) {
		return c.etcd.ShowCertificate(ctx, m.Endpoint)
	}) {
		all = append(all, Shown{"etcd", a.From.Endpoint, a.Said, a.Err})
	}
	return all
}

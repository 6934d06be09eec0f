package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"time"

	"k8s.io/client-go/util/cert"

	"fathom/cluster/discover"
)

// ClientCertificate is one of our client certificates, for the doctor and Preflight.
type ClientCertificate struct {
	Use, Source string
	Leaf        *x509.Certificate
}

// Problem says in one line why the certificate is not valid at a time, or returns "".
func (c ClientCertificate) Problem(now time.Time) string {
	switch {
	case c.Leaf == nil:
		return ""
	case now.After(c.Leaf.NotAfter):
		return fmt.Sprintf("the %s (%s) expired on %s: run kubeadm certs renew, or request a new certificate", c.Use, c.Source, day(c.Leaf.NotAfter))
	case now.Before(c.Leaf.NotBefore):
		return fmt.Sprintf("the %s (%s) is not valid before %s: check this machine's clock", c.Use, c.Source, c.Leaf.NotBefore.UTC().Format(time.RFC3339))
	}
	return ""
}

// OwnCertificate returns the certificate for the API server. Its Leaf is nil if there is none.
func (k *Kube) OwnCertificate() ClientCertificate { return k.cert }

// OwnCertificate returns the certificate for etcd. Its Leaf is nil if there is none.
func (e *Etcd) OwnCertificate() ClientCertificate { return e.cert }

// Source says where the endpoints were found.
func (e *Etcd) Source() string { return e.source }

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// etcdTLS reads the files that f names. The client certificate is read again for each handshake, so that a renewed one
// is used.
func etcdTLS(f *discover.Found) (*tls.Config, *x509.Certificate, error) {
	if f.CACert == "" && f.Cert == "" {
		if slices.ContainsFunc(f.Endpoints, discover.UsesTLS) {
			return &tls.Config{MinVersion: tls.VersionTLS12}, nil, nil
		}
		return nil, nil, nil
	}
	if err := checkSizes(maxPEM, f.CACert, f.Cert, f.Key); err != nil {
		return nil, nil, fmt.Errorf("not a PEM certificate or key for etcd: %w", err)
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.CACert != "" {
		pem, err := os.ReadFile(f.CACert)
		if err != nil {
			return nil, nil, fmt.Errorf("etcd CA certificate: %w", err)
		}
		cfg.RootCAs = x509.NewCertPool()
		if !cfg.RootCAs.AppendCertsFromPEM(pem) {
			return nil, nil, fmt.Errorf("etcd CA certificate %s contains no PEM certificate", f.CACert)
		}
	}
	if f.Cert == "" {
		return cfg, nil, nil
	}
	pair, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return nil, nil, fmt.Errorf("etcd client certificate %s with key %s: %w", f.Cert, f.Key, err)
	}
	certFile, keyFile := f.Cert, f.Key
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		p, err := tls.LoadX509KeyPair(certFile, keyFile)
		return &p, err
	}
	return cfg, pair.Leaf, nil
}

// showTimeout is the timeout of ShowCertificate.
const showTimeout = 2 * time.Second

// ShowCertificate makes a TLS handshake with a client or peer URL of etcd and returns the server's certificate, or nil
// without TLS. It sends no request after the handshake, so it also works in read-only mode.
//
// It does not verify the certificate, because its purpose is to show the content, especially of an expired certificate.
// It presents our client certificate if the server asks for one. A server that does not accept it, such as a peer port
// that requires certificates from another CA, logs one rejected connection and ends the handshake. That is not an error
// here, because the server has already sent its certificate.
func (e *Etcd) ShowCertificate(ctx context.Context, address string) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, showTimeout)
	defer cancel()
	fail := func(err error) error { return fmt.Errorf("TLS handshake with %s: %w", address, err) }
	u, err := url.Parse(address)
	if err != nil {
		return nil, fail(err)
	}
	if u.Scheme != "https" {
		return nil, nil
	}
	conn, err := e.dial(ctx, u)
	if err != nil {
		return nil, fail(err)
	}
	defer conn.Close()
	var leaf *x509.Certificate
	cfg := &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: u.Hostname(), InsecureSkipVerify: true, // see the function's comment
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) > 0 {
				leaf = state.PeerCertificates[0]
			}
			return nil
		},
	}
	if e.tls != nil {
		cfg.GetClientCertificate = e.tls.GetClientCertificate
	}
	err = tls.Client(conn, cfg).HandshakeContext(ctx)
	switch {
	case leaf != nil:
		return leaf, nil
	case err == nil:
		err = errors.New("the server presented no certificate")
	}
	return nil, fail(err)
}

// ClientCertificate reads the file of our client certificate for etcd again, because it may have been renewed. file is
// empty if there is none.
func (e *Etcd) ClientCertificate() (file string, leaf *x509.Certificate, err error) {
	if file = e.cert.Source; file == "" {
		return "", nil, nil
	}
	certs, err := cert.CertsFromFile(file)
	if err != nil {
		return file, nil, fmt.Errorf("etcd client certificate: %w", err)
	}
	return file, certs[0], nil
}

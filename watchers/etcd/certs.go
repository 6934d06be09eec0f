package etcd

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"fathom/cluster"
)

// CertUse says what a certificate is used for.
type CertUse string

// The uses of certificates.
const (
	CertOurs   CertUse = "ours"   // our client certificate
	CertServer CertUse = "client" // the member's certificate for clients (--cert-file)
	CertPeer   CertUse = "peer"   // the member's certificate for peers (--peer-cert-file)
)

// Certificate is when a certificate expires, according to a TLS handshake or, for our own, its file. All of its text is
// untrusted.
type Certificate struct {
	Use           CertUse
	URL           string    // the URL that presented it; for our own, the file
	NotAfter      time.Time // zero if unknown; Why says why
	IsClosed      bool      // the machine answered that nothing listens at URL
	IsUnreachable bool      // no machine answered at URL
	SeenAt        time.Time // of the last handshake that showed it
	// WrongName says how the certificate's names miss the host of a peer URL.
	WrongName string
	Why       string // why the expiry is unknown, such as a URL without TLS

	isPlaintext bool // there is no certificate to wait for
}

// lookAtCerts checks the certificates at a member's client and peer URLs. It makes a TLS handshake without a request,
// so it works in read-only mode too (see [cluster.Etcd.ShowCertificate]). Failed checks are repeated after a minute.
func (w *Watcher) lookAtCerts(ctx context.Context, c *conn) {
	for next := w.started.Add(w.timing.certs / 600); w.awaitCertCheck(ctx, c, next); {
		began := time.Now()
		peers, known := w.model.peerURLs(c)
		if w.etcd.Forward() != nil { // a port-forward leads to localhost, where no peer port listens
			peers = nil
		}
		certs := []Certificate{w.lookAtCert(ctx, CertServer, c.member.Endpoint)}
		for _, u := range peers {
			certs = append(certs, w.lookAtCert(ctx, CertPeer, u))
		}
		if ctx.Err() != nil {
			return
		}
		w.model.showed(c, began, certs)
		w.changed()
		again := w.timing.certs
		for _, cert := range certs {
			if !known || cert.NotAfter.IsZero() && !cert.isPlaintext {
				again = min(again, w.timing.certs/10)
			}
			if !cert.NotAfter.IsZero() && cert.NotAfter.Before(began) { // so that its renewal shows soon
				again = w.timing.certs / 40
			}
		}
		if !known && c.young(w) { // the member list arrives with the first status
			again = w.timing.certs / 600
		}
		next = time.Now().Add(again)
	}
}

// awaitCertCheck waits until a check is due. It returns false if ctx ended first.
func (w *Watcher) awaitCertCheck(ctx context.Context, c *conn, due time.Time) bool {
	for time.Until(due) > w.timing.poll {
		if !w.rest(ctx, w.timing.poll, w.timing.poll, 0) {
			return false
		}
		if w.model.mayLackCertificate(c, time.Now().Add(-w.timing.certs/40)) {
			return true
		}
	}

	return w.until(ctx, due)
}

// mayLackCertificate reports whether a member was last checked before a time, and has other peer URLs by now or behaves as
// after a restart with a bad certificate.
func (m *model) mayLackCertificate(c *conn, checkedBefore time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	if c.certsAt.After(checkedBefore) {
		return false
	}
	if k := m.known[c.key]; c.ok {
		isLeaderless := k != nil && k.row.LastRole == NoLeader
		return isLeaderless || m.hasUncheckedPeerURL(c)
	}

	n := len(c.pulses)
	return n > 0 && (c.pulses[n-1].Outcome == cluster.Mute || c.pulses[n-1].Outcome == cluster.Rejected)
}

// hasUncheckedPeerURL is also true for a URL that was closed, as it is during a restart. The caller holds m.mu.
func (m *model) hasUncheckedPeerURL(c *conn) bool {
	i := slices.IndexFunc(m.list, func(l *pb.Member) bool { return l.ID == c.id })

	return i >= 0 && !m.forwarded && slices.ContainsFunc(m.list[i].PeerURLs, func(url string) bool {
		return !slices.ContainsFunc(c.certs, func(cert Certificate) bool { return cert.URL == url && !cert.IsClosed })
	})
}

func (c *conn) young(w *Watcher) bool { return time.Since(w.started) < w.timing.certs/60 }

func (w *Watcher) lookAtCert(ctx context.Context, use CertUse, url string) Certificate {
	leaf, err := w.etcd.ShowCertificate(ctx, url)
	c := Certificate{Use: use, URL: url}
	switch {
	case err != nil:
		c.Why, c.IsClosed = cluster.Explain(err), errors.Is(err, syscall.ECONNREFUSED)
		dial, isOfNetwork := errors.AsType[*net.OpError](err)
		_, isUnresolved := errors.AsType[*net.DNSError](err) // the peers may have other resolvers
		c.IsUnreachable = isOfNetwork && dial.Op == "dial" && !c.IsClosed && !isUnresolved
	case leaf == nil:
		c.Why, c.isPlaintext = "this URL does not use TLS", true
	default:
		c.NotAfter, c.SeenAt = leaf.NotAfter, time.Now()
		if use == CertPeer { // clients may use a tunnel
			c.WrongName = wrongName(leaf, url)
		}
	}
	return c
}

func wrongName(leaf *x509.Certificate, address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}

	if err := leaf.VerifyHostname(u.Hostname()); err != nil {
		return strings.TrimPrefix(err.Error(), "x509: ")
	}
	return ""
}

// lookAtOurs reads the file of our certificate again, because it may have been renewed.
func (w *Watcher) lookAtOurs() {
	file, leaf, err := w.etcd.ClientCertificate()
	if file == "" {
		return
	}
	c := Certificate{Use: CertOurs, URL: file}
	if err != nil {
		c.Why = err.Error()
	} else {
		c.NotAfter = leaf.NotAfter
	}
	w.model.with(func() { w.model.ours = c })
}

// peerURLs returns the peer URLs of the endpoint's member. known is false until the member list shows which member that
// is.
func (m *model) peerURLs(c *conn) (urls []string, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.list {
		if m.isAt(c, l) {
			return l.PeerURLs, true
		}
	}
	return nil, false
}

func (m *model) showed(c *conn, at time.Time, certs []Certificate) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// If a certificate cannot be read now, keep what was known about it.
	for i := range certs {
		for _, old := range c.certs {
			if certs[i].NotAfter.IsZero() && !certs[i].isPlaintext && old.Use == certs[i].Use && old.URL == certs[i].URL && !old.NotAfter.IsZero() {
				old.Why, old.IsClosed = certs[i].Why, certs[i].IsClosed
				old.IsUnreachable = certs[i].IsUnreachable
				certs[i] = old
			}
		}
	}
	c.certs, c.certsAt = certs, at
}

package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilnet "k8s.io/apimachinery/pkg/util/net"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fathom/cluster/credentials"
)

// cause is one way in which a request fails. Causes are compared by identity.
type cause struct {
	failure    Failure
	advice     string // what it means, and what to do about it; empty if the error says that best
	isDefinite bool   // waiting a few more milliseconds is pointless
}

var (
	causeOther     = &cause{}
	causeReadOnly  = &cause{failure: Forbidden} // by our own guard
	causeForbidden = &cause{failure: Forbidden, advice: "forbidden (403)"}
	causeThrottled = &cause{failure: Throttled, advice: "throttled (429): " + Throttled.NextStep()}
	causeNotServed = &cause{failure: NotServed} // 404 or 405

	causeRefused = &cause{failure: Down, isDefinite: true, advice: "connection refused: check that the server is running and the address is correct"}
	causeTimeout = &cause{failure: Down, advice: "timed out: the server is down, overloaded or blocked by a firewall"}
	causeStorage = &cause{failure: Down, advice: "the API server is reachable, but etcd is failing"}
	causeServer  = &cause{failure: Down} // any other 5xx
	causeLost    = &cause{failure: Down} // the connection broke
	// A server with TLS closes a plain connection without a word, and so does a tunnel whose other end is down.
	causeNoPreface = &cause{failure: Down,
		advice: "the server closed the connection: if it requires TLS, use https:// with --etcd-cacert, --etcd-cert and --etcd-key"}

	causeNoRoute   = &cause{failure: Unreachable, advice: "host unreachable: check the network and the hostname"}
	causeUnknownCA = &cause{failure: Unreachable, isDefinite: true,
		advice: "the server's certificate is not signed by the given CA: check that the CA file belongs to this cluster"}
	causeExpired = &cause{failure: Unreachable, isDefinite: true,
		advice: "a certificate is expired or not valid yet: renew it, and check the clocks"}
	causeWrongName = &cause{failure: Unreachable, isDefinite: true,
		advice: "the server's certificate does not match the hostname: use one of its SANs, or pass --tls-server-name"}
	causeWrongEtcdName = &cause{failure: Unreachable, isDefinite: true,
		advice: "the server's certificate does not match the hostname: use one of its SANs, or pass --etcd-tls-server-name"}
	causeNotTLS = &cause{failure: Unreachable, isDefinite: true,
		advice: "TLS mismatch between client and server: check the URL scheme (http or https)"}

	causePlugin       = &cause{failure: LoginNeeded, isDefinite: true}
	causeUnauthorized = &cause{failure: LoginNeeded, isDefinite: true, advice: "unauthorized (401): " + LoginNeeded.NextStep()}
	causeClientCert   = &cause{failure: LoginNeeded, isDefinite: true,
		advice: "the server rejected the client certificate: check that it is signed by the CA the server trusts, and not expired"}
	causeAccount = &cause{failure: LoginNeeded,
		advice: "etcd rejected the user or password: check ETCDCTL_USER and ETCDCTL_PASSWORD"}
	causeToken = &cause{failure: LoginNeeded,
		advice: "etcd rejected the auth token: if ETCDCTL_AUTH_JWT_TOKEN is set, renew it"}
	causeNoAccount = &cause{failure: LoginNeeded,
		advice: "etcd requires authentication: set ETCDCTL_USER=NAME:PASSWORD. In read-only mode, use a client certificate whose common name is an etcd user"}
)

const ofWrongName = `x509: certificate is (not )?valid for|cannot validate certificate for|doesn't contain any IP SANs`

// etcdNameError is a [x509.HostnameError] of etcd, which has another flag for it.
type etcdNameError struct{ error }

func (e etcdNameError) Unwrap() error { return e.error }

// texts identifies causes by the text of an error, because gRPC only keeps the text of connection errors.
var texts = []struct {
	cause *cause
	re    *regexp.Regexp
}{
	{causeExpired, regexp.MustCompile(`certificate has expired|expired certificate|is not yet valid`)},
	{causeUnknownCA, regexp.MustCompile(`certificate signed by unknown authority|x509: .*not trusted`)},
	{causeWrongEtcdName, regexp.MustCompile(`authentication handshake failed: .*(` + ofWrongName + `)`)}, // only gRPC says that
	{causeWrongName, regexp.MustCompile(ofWrongName)},
	{causeClientCert, regexp.MustCompile(`remote error: tls: (bad certificate|unknown certificate|unknown certificate authority|certificate required|unsupported certificate|handshake failure|access denied)`)},
	{causeNotTLS, regexp.MustCompile(`first record does not look like a TLS handshake|server gave HTTP response to HTTPS client|HTTP request to an HTTPS server`)},
	{causeNoPreface, regexp.MustCompile(`error reading server preface: (EOF|.*connection reset by peer)`)}, // only gRPC says that
	{causeRefused, regexp.MustCompile(`connection refused`)},
	{causeNoRoute, regexp.MustCompile(`no such host|no route to host|network is unreachable`)},
	{causeTimeout, regexp.MustCompile(`i/o timeout|deadline exceeded|TLS handshake timeout`)},
}

// ofStorage identifies what an API server says about a failing etcd. It cannot fill its caches either, which it says with 429.
// Every failing watch asks this on each tick, so the pattern only sees the few texts that name etcd.
func ofStorage(text string) bool {
	blamesEtcd := strings.Contains(text, "etcd") && etcdFailure.MatchString(text)
	return blamesEtcd || strings.Contains(text, "storage is (re)initializing")
}

var etcdFailure = regexp.MustCompile(`\betcdserver: |\betcd failed`)

// causeOf examines an HTTP or gRPC error.
func causeOf(err error) *cause {
	var (
		unknown  x509.UnknownAuthorityError
		host     x509.HostnameError
		invalid  x509.CertificateInvalidError
		record   tls.RecordHeaderError
		answer   apierrors.APIStatus
		netError net.Error
	)
	if p, ok := errors.AsType[*credentials.PluginError](err); ok {
		if p.Running {
			return causeTimeout
		}
		return causePlugin
	}
	switch {
	case err == nil:
		return causeOther
	case errors.Is(err, ErrReadOnly):
		return causeReadOnly
	case errors.As(err, &answer) && !apierrors.IsResourceExpired(err) && !apierrors.IsGone(err) && ofStorage(err.Error()):
		return causeStorage
	case isFrom(err, rpctypes.ErrAuthFailed):
		return causeAccount
	case isFrom(err, rpctypes.ErrInvalidAuthToken):
		return causeToken
	case isFrom(err, rpctypes.ErrUserEmpty):
		return causeNoAccount
	case apierrors.IsUnauthorized(err) || status.Code(err) == codes.Unauthenticated:
		return causeUnauthorized
	case apierrors.IsForbidden(err) || status.Code(err) == codes.PermissionDenied:
		return causeForbidden
	case apierrors.IsTooManyRequests(err) && !apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause):
		return causeThrottled
	case errors.As(err, &unknown):
		return causeUnknownCA
	case errors.As(err, new(etcdNameError)):
		return causeWrongEtcdName
	case errors.As(err, &host):
		return causeWrongName
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return causeExpired
	case errors.As(err, &record):
		return causeNotTLS
	case errors.Is(err, syscall.ECONNREFUSED):
		return causeRefused
	}
	for _, t := range texts { // before timeouts, because the error of a deadline may contain the actual connection error
		if t.re.MatchString(err.Error()) {
			return t.cause
		}
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded ||
		errors.As(err, &netError) && netError.Timeout() || apierrors.IsTimeout(err) {
		return causeTimeout
	}

	switch {
	case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
		return causeNotServed
	case answer != nil && answer.Status().Code >= http.StatusInternalServerError:
		return causeServer
	case isLost(err):
		return causeLost
	case isOfDialling(err):
		return causeNoRoute
	}
	return causeOther
}

func isOfDialling(err error) bool {
	_, isOfDNS := errors.AsType[*net.DNSError](err)
	op, isOfNetwork := errors.AsType[*net.OpError](err)
	isOfDial := isOfNetwork && op.Op == "dial" && op.Net != "unix"

	return (isOfDNS || isOfDial) && !errors.Is(err, context.Canceled)
}

func isLost(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.EPIPE) ||
		utilnet.IsConnectionReset(err) || utilnet.IsHTTP2ConnectionLost(err) || ofLostConnection.MatchString(err.Error())
}

// ofLostConnection identifies the errors that net/http does not export.
var ofLostConnection = regexp.MustCompile(`use of closed network connection|server closed idle connection|on broken connection|` +
	`http2: (client conn|server sent GOAWAY|Transport received Server's graceful shutdown)`)

// isFrom reports whether an error is a given error of etcd, however it was wrapped. rpctypes.Error only recognises
// errors that come directly from gRPC.
func isFrom(err error, etcds error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		if rpctypes.Error(err) == etcds {
			return true
		}
	}
	return false
}

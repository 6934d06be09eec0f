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
	"fathom/cluster/guard"
	"fathom/internal/mask"
)

// Fault is the cause of a failed request. [FailureOf] groups the causes.
type Fault uint8

// The classes of errors.
const (
	FaultOther        Fault = iota
	FaultReadOnly           // refused by our own guard
	FaultRefused            // nothing is listening
	FaultUnreachable        // no route, no such host
	FaultTimeout            // no answer in time
	FaultUnknownCA          // the server's certificate is not signed by the given CA
	FaultExpired            // a certificate is expired or not valid yet
	FaultWrongName          // the server's certificate is for other names
	FaultClientCert         // the server does not accept our certificate
	FaultNotTLS             // one side speaks TLS, the other does not
	FaultUnauthorized       // 401
	FaultForbidden          // 403
	FaultPlugin             // the credential plugin has failed
	FaultAccount            // etcd rejected the user or password
	FaultNoAccount          // etcd requires authentication, and no user was given
	FaultStorage            // the API server answers, but its etcd does not serve it
	FaultThrottled          // 429
	FaultNotServed          // 404 or 405
	FaultServer             // any other 5xx
	FaultLost               // the connection broke
)

// advice says what each fault means and what to do about it.
var advice = map[Fault]string{
	FaultRefused:      "connection refused: check that the server is running and the address is correct",
	FaultUnreachable:  "host unreachable: check the network and the hostname",
	FaultTimeout:      "timed out: the server is down, overloaded or blocked by a firewall",
	FaultUnknownCA:    "the server's certificate is not signed by the given CA: check that the CA file belongs to this cluster",
	FaultExpired:      "a certificate is expired or not valid yet: renew it, and check the clocks",
	FaultWrongName:    "the server's certificate does not match the hostname: use one of its SANs, or pass --tls-server-name",
	FaultClientCert:   "the server rejected the client certificate: check that it is signed by the CA the server trusts, and not expired",
	FaultNotTLS:       "TLS mismatch between client and server: check the URL scheme (http or https)",
	FaultUnauthorized: "unauthorized (401): " + LoginNeeded.NextStep(),
	FaultForbidden:    "forbidden (403)",
	FaultThrottled:    "throttled (429): " + Throttled.NextStep(),
	FaultStorage:      "the API server is reachable, but etcd is failing",
	FaultAccount:      "etcd rejected the user or password: check ETCDCTL_USER and ETCDCTL_PASSWORD",
	FaultNoAccount:    "etcd requires authentication: set ETCDCTL_USER=NAME:PASSWORD. In read-only mode, use a client certificate whose common name is an etcd user",
}

// definite reports whether waiting a few more milliseconds is pointless.
func (f Fault) definite() bool {
	switch f {
	case FaultRefused, FaultUnknownCA, FaultExpired, FaultWrongName, FaultClientCert, FaultNotTLS, FaultUnauthorized, FaultPlugin:
		return true
	}
	return false
}

// Denied reports whether the server answered, but rejected the user.
func (f Fault) Denied() bool {
	switch f {
	case FaultUnauthorized, FaultForbidden, FaultAccount, FaultNoAccount:
		return true
	}
	return false
}

// texts identifies faults by the text of an error, because gRPC only keeps the text of connection errors.
var texts = []struct {
	f  Fault
	re *regexp.Regexp
}{
	{FaultExpired, regexp.MustCompile(`certificate has expired|expired certificate|is not yet valid`)},
	{FaultUnknownCA, regexp.MustCompile(`certificate signed by unknown authority|x509: .*not trusted`)},
	{FaultWrongName, regexp.MustCompile(`x509: certificate is (not )?valid for|cannot validate certificate for|doesn't contain any IP SANs`)},
	{FaultClientCert, regexp.MustCompile(`remote error: tls: (bad certificate|unknown certificate|unknown certificate authority|certificate required|unsupported certificate|handshake failure|access denied)`)},
	{FaultNotTLS, regexp.MustCompile(`first record does not look like a TLS handshake|server gave HTTP response to HTTPS client|HTTP request to an HTTPS server`)},
	{FaultRefused, regexp.MustCompile(`connection refused`)},
	{FaultUnreachable, regexp.MustCompile(`no such host|no route to host|network is unreachable`)},
	{FaultTimeout, regexp.MustCompile(`i/o timeout|deadline exceeded|TLS handshake timeout`)},
}

// ofStorage identifies what an API server says about a failing etcd. It cannot fill its caches either, which it says with 429.
var ofStorage = regexp.MustCompile(`\betcdserver: |\betcd failed|storage is \(re\)initializing`)

// Classify returns the class of an HTTP or gRPC error.
func Classify(err error) Fault {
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
			return FaultTimeout
		}
		return FaultPlugin
	}
	switch {
	case err == nil:
		return FaultOther
	case errors.Is(err, ErrReadOnly):
		return FaultReadOnly
	case errors.As(err, &answer) && !apierrors.IsResourceExpired(err) && !apierrors.IsGone(err) && ofStorage.MatchString(err.Error()):
		return FaultStorage
	case isFrom(err, rpctypes.ErrAuthFailed):
		return FaultAccount
	case isFrom(err, rpctypes.ErrUserEmpty):
		return FaultNoAccount
	case apierrors.IsUnauthorized(err) || status.Code(err) == codes.Unauthenticated:
		return FaultUnauthorized
	case apierrors.IsForbidden(err) || status.Code(err) == codes.PermissionDenied:
		return FaultForbidden
	case apierrors.IsTooManyRequests(err) && !apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause):
		return FaultThrottled
	case errors.As(err, &unknown):
		return FaultUnknownCA
	case errors.As(err, &host):
		return FaultWrongName
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return FaultExpired
	case errors.As(err, &record):
		return FaultNotTLS
	case errors.Is(err, syscall.ECONNREFUSED):
		return FaultRefused
	}
	for _, t := range texts { // before timeouts, because the error of a deadline may contain the actual connection error
		if t.re.MatchString(err.Error()) {
			return t.f
		}
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded ||
		errors.As(err, &netError) && netError.Timeout() || apierrors.IsTimeout(err) {
		return FaultTimeout
	}

	switch {
	case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
		return FaultNotServed
	case answer != nil && answer.Status().Code >= http.StatusInternalServerError:
		return FaultServer
	case isLost(err):
		return FaultLost
	}
	return FaultOther
}

func isLost(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || utilnet.IsConnectionReset(err) ||
		utilnet.IsHTTP2ConnectionLost(err) || strings.Contains(err.Error(), "use of closed network connection")
}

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

// Explain says in one line what an error means and what to do about it. It is untrusted text.
func Explain(err error) string {
	if err == nil {
		return ""
	}
	if p, ok := errors.AsType[*credentials.PluginError](err); ok { // without the request that needed the plugin
		if p.Running {
			return "waiting for login: " + mask.OneLine(p.Error())
		}
		return string(LoginNeeded) + ": " + mask.OneLine(p.Error())
	}
	if a, ok := errors.AsType[*guard.AnswerError](err); ok { // without client-go's addition "please retry"
		return mask.OneLine(a.Error())
	}
	text := request.ReplaceAllString(mask.OneLine(err.Error()), "")
	if IsProxyError(err) {
		return "proxy unreachable (" + root(text) + ")"
	}
	f := Classify(err)
	a, ok := advice[f]
	switch {
	case text == "EOF" || text == "unexpected EOF":
		return "the server closed the connection without a response"
	case !ok:
		return text
	case f == FaultForbidden:
		return a + ": " + text
	}
	return a + " (" + root(text) + ")"
}

// refused finds the address in the error of a connection that was refused. The rest of it has been said.
var refused = regexp.MustCompile(`dial \w+ (\S+): connect: connection refused`)

// root returns the last part of an error chain's text, which is the most informative.
func root(text string) string {
	const keep = 160
	if i := strings.LastIndex(text, "desc = "); i >= 0 {
		text = text[i+len("desc = "):]
	}
	text = strings.Trim(text, `"`)
	if m := refused.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	if i := strings.Index(text, "dial "); i > 0 {
		text = text[i:]
	} else if i := strings.Index(text, "x509: "); i > 0 {
		text = text[i:]
	}
	if len(text) > keep {
		text = strings.ToValidUTF8(text[:keep], "") + "…"
	}
	return text
}

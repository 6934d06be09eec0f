package watchers

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Errors are shown in one line that begins with the cause.
func TestErrorsInOneLine(t *testing.T) {
	pods := schema.GroupResource{Resource: "pods"}
	get := func(err error) error {
		return &url.Error{Op: "Get", URL: "https://10.0.0.1:6443/api/v1/pods?limit=500", Err: err}
	}
	generic := func(code int, body string) error {
		return apierrors.NewGenericServerResponse(code, "get", pods, "", body, 0, true)
	}
	for _, c := range []struct {
		err  error
		want string // beginning of the result
	}{
		{generic(429, "Too many requests, please try again later."), "429: throttled by the API server: "},
		{apierrors.NewTooManyRequests("the storage is initialising", 1), "429: throttled by the API server: the storage is initialising"},
		{apierrors.NewResourceExpired("The resourceVersion for the provided watch is too old."), "410: resourceVersion is too old"},
		{apierrors.NewInternalError(errors.New("etcdserver: no leader")), "the API server is up, but etcd is failing: Internal error occurred: etcdserver: no leader"},
		{apierrors.NewTooManyRequests("storage is (re)initializing", 1), "the API server is up, but etcd is failing: storage is (re)initializing"},
		{generic(500, "boom"), "500: API server error: boom"},
		{generic(502, "<html>\n<head>\n<title>502 Bad Gateway</title>"), "502: API server error: <html> <head> <title>502 Bad Gateway</title>"},
		{apierrors.NewServiceUnavailable("apiserver is shutting down"), "503: API server error: apiserver is shutting down"},
		{apierrors.NewServerTimeout(pods, "list", 1), "500: API server error: "},
		{apierrors.NewTimeoutError("request did not complete", 1), "504: API server error: "},
		{apierrors.NewUnauthorized("Unauthorized"), "login needed: the API server rejected the credentials (401): Unauthorized"},
		{apierrors.NewForbidden(pods, "", errors.New(`User "eve" cannot list`)), `pods is forbidden: User "eve" cannot list`},
		{get(x509.UnknownAuthorityError{}), "the server's certificate is not signed by the given CA"},
		{get(x509.HostnameError{Certificate: &x509.Certificate{DNSNames: []string{"other"}}, Host: "10.0.0.1"}), "the server's certificate does not match the hostname"},
		{get(x509.CertificateInvalidError{Reason: x509.Expired}), "a certificate is expired"},
		{get(errors.New("remote error: tls: bad certificate")), "the server rejected the client certificate"},
		{get(errors.New("http: server gave HTTP response to HTTPS client")), "TLS mismatch"},
		{get(&net.OpError{Op: "dial", Err: &os.SyscallError{Syscall: "connect", Err: syscall.ECONNREFUSED}}), "API server down: connection refused"},
		{get(&net.OpError{Op: "proxyconnect", Net: "tcp", Err: &os.SyscallError{Syscall: "connect", Err: syscall.ECONNREFUSED}}), "the proxy is unreachable: "},
		{get(&net.DNSError{Err: "no such host", Name: "api"}), "host unreachable"},
		{get(io.EOF), "API server down: connection lost"},
		{fmt.Errorf("watch pods: %w", syscall.ECONNRESET), "API server down: connection lost"},
		{io.ErrUnexpectedEOF, "API server down: connection lost"},
		{get(context.DeadlineExceeded), "the API server is not responding: context deadline exceeded"},
		{errStalled, "the API server is up, but the list request stalled"},
		{errTorn, "the connection was lost during the list request"},
		{ErrNoKube, "no Kubernetes API server is configured"},
	} {
		got := Explain(c.err)
		if !strings.HasPrefix(got, c.want) || strings.ContainsAny(got, "\n\r") || strings.Contains(got, "https://") {
			t.Errorf("%T %v:\n got  %s\n want %s", c.err, c.err, got, c.want)
		}
	}
	if got := Explain(generic(http.StatusBadGateway, strings.Repeat("é", 9999))); len(got) > maxWhy+80 {
		t.Errorf("%d bytes", len(got))
	}
	if got := statusCode(fmt.Errorf("wrapped: %w", &apierrors.StatusError{ErrStatus: metav1.Status{Code: 418}})); got != 418 {
		t.Errorf("code %d", got)
	}
}

package cluster

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/url"
	"syscall"
	"testing"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/cluster/credentials"
)

func TestFailureOf(t *testing.T) {
	pods := schema.GroupResource{Resource: "pods"}
	get := func(err error) error { return &url.Error{Op: "Get", URL: "https://api/livez", Err: err} }

	eviction := apierrors.NewTooManyRequests("Cannot evict pod", 0)
	eviction.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: policyv1.DisruptionBudgetCause}}

	for want, errs := range map[Failure][]error{
		LoginNeeded: {
			apierrors.NewUnauthorized("Unauthorized"),
			get(&credentials.PluginError{Plugin: "sso", Why: "failed; stderr: dial tcp: connection refused"}),
			get(&credentials.PluginError{Plugin: "sso", Why: "has not responded", Running: true}),
			get(errors.New("remote error: tls: bad certificate")),
		},
		Forbidden: {apierrors.NewForbidden(pods, "", errors.New("no"))},
		Throttled: {apierrors.NewTooManyRequests("Too many requests, please try again later.", 1)},
		NotServed: {apierrors.NewNotFound(pods, ""), apierrors.NewMethodNotSupported(pods, "watch")},
		Unreachable: {
			get(&net.DNSError{Err: "no such host", Name: "api"}),
			get(&net.OpError{Op: "proxyconnect", Net: "tcp", Err: syscall.ECONNREFUSED}),
			get(x509.UnknownAuthorityError{}),
		},
		Down: {
			get(syscall.ECONNREFUSED), get(io.EOF), get(context.DeadlineExceeded),
			apierrors.NewServiceUnavailable("shutting down"), apierrors.NewTooManyRequests("storage is (re)initializing", 1),
		},
		"": {nil, eviction, apierrors.NewConflict(pods, "web", errors.New("modified"))},
	} {
		for _, err := range errs {
			if got := FailureOf(err); got != want {
				t.Errorf("%v: %q, want %q", err, got, want)
			}
		}
	}
}

func TestOnlyFailuresOfTheConnectionDisconnect(t *testing.T) {
	get := func(err error) error { return &url.Error{Op: "Get", URL: "https://api/api/v1/pods", Err: err} }

	for want, errs := range map[bool][]error{
		true: {
			get(syscall.ECONNREFUSED), get(syscall.EPIPE), get(io.EOF), get(x509.UnknownAuthorityError{}),
			get(errors.New("http2: server sent GOAWAY and closed the connection")), get(errors.New("net/http: TLS handshake timeout")),
			get(&net.DNSError{Err: "server misbehaving", Name: "api"}), get(&net.OpError{Op: "dial", Err: syscall.EHOSTDOWN}),
			get(&credentials.PluginError{Plugin: "sso", Why: "failed"}),
		},
		false: {
			nil, get(context.DeadlineExceeded), get(context.Canceled), get(ErrReadOnly), apierrors.NewUnauthorized("Unauthorized"),
			apierrors.NewInternalError(errors.New("conversion webhook: connection refused")),
		},
	} {
		for _, err := range errs {
			if got := IsDisconnected(err); got != want {
				t.Errorf("%v: got %t", err, got)
			}
		}
	}
}

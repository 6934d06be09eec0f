package cluster

import (
	"errors"
	"strings"

	"fathom/cluster/credentials"
)

// Failure says why a server cannot be asked, in the terms that the header, panes, commands and actions share. A [Fault] is
// the cause in detail. The values appear in JSON. The zero value stands for no error, and for one that only concerns its
// request, such as a conflict.
type Failure string

// The failures.
const (
	LoginNeeded Failure = "login needed"
	Forbidden   Failure = "forbidden"
	Throttled   Failure = "throttled"
	NotServed   Failure = "not served"
	Unreachable Failure = "unreachable" // from this machine; the server may be healthy
	Down        Failure = "down"
)

// FailureOf classifies an HTTP or gRPC error.
func FailureOf(err error) Failure {
	if _, unsent := errors.AsType[*credentials.PluginError](err); unsent {
		return LoginNeeded
	}
	if IsProxyError(err) {
		return Unreachable
	}

	switch Classify(err) {
	case FaultUnauthorized, FaultClientCert, FaultAccount, FaultNoAccount:
		return LoginNeeded
	case FaultForbidden, FaultReadOnly:
		return Forbidden
	case FaultThrottled:
		return Throttled
	case FaultNotServed:
		return NotServed
	case FaultUnreachable, FaultUnknownCA, FaultExpired, FaultWrongName, FaultNotTLS:
		return Unreachable
	case FaultRefused, FaultTimeout, FaultLost, FaultServer, FaultStorage:
		return Down
	default:
		return ""
	}
}

// IsProxyError reports whether the connection to a proxy has failed, which says nothing about the server behind it.
func IsProxyError(err error) bool { return err != nil && strings.Contains(err.Error(), "proxyconnect") }

// NextStep says what to do about a failure of the API server.
func (f Failure) NextStep() string {
	switch f {
	case LoginNeeded:
		return "log in again, or check the kubeconfig's user"
	case Forbidden:
		return "ask for the permission; fathom doctor lists yours"
	case Throttled:
		return "wait, or find the busiest clients with :apiserver"
	case NotServed:
		return "check the Kubernetes version and the installed CRDs"
	case Unreachable:
		return "check the network, VPN, proxy and kubeconfig"
	case Down:
		return "run fathom doctor to check connectivity, or sudo fathom on a control-plane node"
	default:
		return "run fathom doctor to check connectivity"
	}
}

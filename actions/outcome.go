package actions

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/cluster/credentials"
)

type unsentError struct{ error }

func (e unsentError) Unwrap() error { return e.error }

// Unsent marks an error that occurred before the request was sent, so nothing has changed.
func Unsent(err error) error { return unsentError{err} }

type settledError struct{ error }

func (e settledError) Unwrap() error { return e.error }

// Settled marks an error after which it is certain that nothing has changed, even though something was sent.
func Settled(err error) error { return settledError{err} }

// StillRunningError means that fathom has stopped waiting for a process that goes on making the change.
type StillRunningError struct {
	Command string
	PID     int
}

func (e *StillRunningError) Error() string {
	return fmt.Sprintf("%s was still running (PID %d) when fathom stopped waiting, and was left to finish", e.Command, e.PID)
}

// Verdict is the interpretation of an error from Do. It is ambiguous if the change may have been made.
type Verdict struct {
	Status    Status
	Message   string
	Ambiguous bool
}

// Judge interprets an error. It is unambiguous only if it is certainly an answer of the server, or certainly nothing
// was sent.
func Judge(err error) Verdict {
	var (
		refusal  *Refusal
		conflict *ConflictError
		stopped  *StoppedError
		running  *StillRunningError
		denied   *deniedError
		early    unsentError
		certain  settledError
	)
	switch {
	case errors.Is(err, cluster.ErrReadOnly), errors.As(err, &denied):
		return Verdict{Status: Denied, Message: err.Error()}
	case errors.As(err, &refusal):
		return Verdict{Status: Refused, Message: refusal.Reason}
	case errors.As(err, &conflict):
		return Verdict{Status: Conflict, Message: conflict.Reason}
	case errors.As(err, &stopped):
		return Verdict{Status: Stopped, Message: stopped.Reason}
	case errors.As(err, &running):
		return Verdict{Status: Unknown, Message: err.Error()}
	}
	sent := !errors.As(err, &early)
	v := judgeAnswer(err)
	v.Message = strings.ReplaceAll(v.Message, "\n", "; ") // these are several errors; further lines are reserved for text to copy
	if errors.As(err, &certain) {
		v.Ambiguous = false
	}
	if !sent {
		v.Ambiguous = false
		v.Message = strings.TrimSuffix(v.Message, ".") + "; nothing was sent"
		if u, ok := errors.AsType[*url.Error](err); ok && u.Timeout() {
			v.Message = "The API server is not responding. Nothing was changed."
		}
	}
	return v
}

// OutcomeOf returns the outcome of a request that has ended with an error.
func OutcomeOf(err error) Outcome {
	v := Judge(err)
	return Outcome{Status: v.Status, Message: v.Message, cause: err}
}

func judgeAnswer(err error) Verdict {
	if _, unsent := errors.AsType[*credentials.PluginError](err); unsent {
		return Verdict{Status: Failed, Message: cluster.Explain(err) + "; " + cluster.LoginNeeded.NextStep()}
	}
	if api, ok := AnswerOf(err); ok {
		return judgeAPI(err, api)
	}
	if code, ok := grpcCode(err); ok {
		return judgeEtcd(err, code)
	}
	if a, ok := errors.AsType[*cluster.AnswerError](err); ok {
		return Verdict{Status: Failed, Message: a.Error(), Ambiguous: !a.Redirect}
	}
	return Verdict{Status: Failed, Message: err.Error(), Ambiguous: !neverLeft(err)}
}

// AnswerOf returns what the API server has said, if an error is its answer.
func AnswerOf(err error) (s metav1.Status, ok bool) {
	if api := apierrors.APIStatus(nil); errors.As(err, &api) {
		return api.Status(), true
	}
	return s, false
}

func judgeAPI(err error, s metav1.Status) Verdict {
	v := Verdict{Status: Failed, Message: err.Error()}
	switch {
	case apierrors.IsForbidden(err):
		v.Status, v.Message = Denied, "denied by the API server: "+err.Error()
	case apierrors.IsUnauthorized(err):
		v.Status, v.Message = Denied, "login needed: the API server rejected the credentials: "+err.Error()+"; "+cluster.LoginNeeded.NextStep()
	case cluster.FailureOf(err) == cluster.Throttled:
		v.Message = cluster.Explain(err)
	case IsUnserved(err):
		v.Message = "the API server does not serve this resource or subresource; " + cluster.NotServed.NextStep()
	case apierrors.IsNotFound(err):
		v.Status, v.Message = Conflict, "Already deleted."
	case apierrors.IsConflict(err), s.Code == http.StatusPreconditionFailed:
		v.Status, v.Message = Conflict, "the object was modified or replaced since it was read: "+err.Error()+". Review the object and confirm again"
	case apierrors.IsInvalid(err) && blamesUID(s):
		v.Status, v.Message = Conflict, "the object was re-created with the same name: "+err.Error()
	case s.Code >= 500:
		// Admission comes before storage, so if a webhook could not be called, nothing was stored.
		v.Ambiguous = !strings.Contains(s.Message, "failed calling webhook")
	}
	return v
}

// blamesUID reports whether a patch was refused because of its UID. The API server then complains about changing an
// immutable field.
func blamesUID(s metav1.Status) bool {
	return s.Details != nil && slices.ContainsFunc(s.Details.Causes, func(c metav1.StatusCause) bool { return c.Field == "metadata.uid" })
}

func grpcCode(err error) (codes.Code, bool) {
	if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return e.Code(), true
	}
	if e, ok := errors.AsType[interface {
		error
		GRPCStatus() *status.Status
	}](err); ok {
		return e.GRPCStatus().Code(), true
	}
	return codes.OK, false
}

func judgeEtcd(err error, code codes.Code) Verdict {
	v := Verdict{Status: Failed, Message: err.Error()}
	switch code {
	case codes.PermissionDenied, codes.Unauthenticated:
		v.Status, v.Message = Denied, "denied by etcd: "+err.Error()
	case codes.DeadlineExceeded, codes.Unavailable, codes.Canceled, codes.Unknown, codes.Internal, codes.Aborted:
		// Not ambiguous: gRPC never had a connection, or etcd refused before it proposed anything.
		v.Ambiguous = !strings.Contains(err.Error(), "while dialing") && !errors.Is(err, rpctypes.ErrUnhealthy) && !errors.Is(err, rpctypes.ErrNotCapable)
	}
	return v
}

// neverLeft reports whether an HTTP client's error occurred before the request was written.
func neverLeft(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return true
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return true
	}
	var (
		authority x509.UnknownAuthorityError
		host      x509.HostnameError
		invalid   x509.CertificateInvalidError
	)
	return errors.As(err, &authority) || errors.As(err, &host) || errors.As(err, &invalid)
}

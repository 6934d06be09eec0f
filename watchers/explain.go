package watchers

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/cluster/credentials"
	"fathom/internal/mask"
)

// Explain describes a failed request in one line, for the corner of a pane, with secrets masked. The result is
// untrusted text.
func Explain(err error) string { return mask.Message(inWords(err), 2*maxWhy) }

func inWords(err error) string {
	if errors.Is(err, errHung) || errors.Is(err, errStalled) || errors.Is(err, errTorn) || errors.Is(err, errSilent) {
		return err.Error()
	}

	_, untaken := errors.AsType[*cluster.AnswerError](err)
	failure := cluster.FailureOf(err)

	switch code := statusCode(err); {
	case cluster.IsStorageFailure(err):
		return errStorage.Error() + ": " + shorten(err)
	case apierrors.IsUnauthorized(err):
		return whyRejected + ": " + shorten(err)
	case failure == cluster.Forbidden:
		return shorten(err)
	case failure == cluster.Throttled:
		return "429: throttled by the API server: " + shorten(err)
	case isExpired(err):
		return "410: resourceVersion is too old; relisting"
	case cluster.IsProxyError(err):
		return "the proxy is unreachable: " + shorten(err)
	case code >= http.StatusInternalServerError:
		return fmt.Sprintf("%d: API server error: %s", code, shorten(err))
	case untaken, failure == cluster.LoginNeeded, failure == cluster.Unreachable:
		return cluster.Explain(err)
	case describeConnection(err) != "":
		return failure.OfAPIServer() + ": " + describeConnection(err)
	case cluster.IsTimeout(err) && isNetworkTimeout(err):
		return "the API server is not responding: " + shorten(err)
	}
	return shorten(err)
}

// describeConnection returns "" unless the connection to the server was refused or lost.
func describeConnection(err error) string {
	switch {
	case cluster.FailureOf(err) != cluster.Down:
		return ""
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case cluster.IsConnectionLost(err):
		return "connection lost"
	default:
		return ""
	}
}

// ExplainCause is [Explain] for a place that already names the failure.
func ExplainCause(err error) string {
	if plugin, ok := errors.AsType[*credentials.PluginError](err); ok {
		return mask.Message(mask.OneLine(plugin.Error()), 2*maxWhy)
	}

	return cmp.Or(describeConnection(err), Explain(err))
}

const whyRejected = string(cluster.LoginNeeded) + ": the API server rejected the credentials (401)"

func isNetworkTimeout(err error) bool {
	ne, ok := errors.AsType[net.Error](err)
	return ok && ne.Timeout()
}

// maxWhy limits the part of an error that a server wrote, in bytes. Some proxies send whole HTML pages.
const maxWhy = 300

// shorten removes from an error what repeats the request (in a *url.Error), the phrases that client-go wraps around the
// server's message, secrets, and line breaks.
func shorten(err error) string {
	s := err.Error()
	if i := strings.Index(s, `": `); i >= 0 && (strings.HasPrefix(s, "Get ") || strings.HasPrefix(s, "Post ")) {
		s = s[i+3:]
	}
	if said, ok := strings.CutPrefix(s, `an error on the server ("`); ok {
		if i := strings.Index(said, `") has prevented the request from succeeding`); i > 0 {
			s = said[:i]
			if plain, err := strconv.Unquote(`"` + s + `"`); err == nil {
				s = plain
			}
		}
	}
	return maskedLine(s)
}

// maskedLine masks before it joins lines: those of a manifest show what is secret in it.
func maskedLine(s string) string { return strings.Join(strings.Fields(mask.Message(s, maxWhy)), " ") }

// statusCode returns the HTTP status of a server's answer, or 0 if there was none.
func statusCode(err error) int32 {
	var st apierrors.APIStatus
	if errors.As(err, &st) {
		return st.Status().Code
	}
	return 0
}

// answered reports whether err is an answer of the server, rather than a network error.
func answered(err error) bool {
	return apierrors.ReasonForError(err) != metav1.StatusReasonUnknown || statusCode(err) != 0
}

func isDenied(err error) bool { return apierrors.IsForbidden(err) }

func isUnsupported(err error) bool {
	return apierrors.IsNotFound(err) || apierrors.IsMethodNotSupported(err) || errors.Is(err, ErrNoKube)
}

func isExpired(err error) bool {
	return apierrors.IsResourceExpired(err) || apierrors.IsGone(err) ||
		apierrors.HasStatusCause(err, metav1.CauseTypeResourceVersionTooLarge)
}

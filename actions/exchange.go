package actions

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/internal/mask"
)

// maxExchanged limits the objects that an exchange keeps, in bytes. A message is about the latest ones.
const maxExchanged = 16 << 20

// exchange is what one preview or one change has read from the API server and sent to it. A rejection may quote any of
// that. Most requests succeed, so the objects are examined only when there is a message to mask.
type exchange struct {
	mu      sync.Mutex
	pending [][]byte // as JSON
	bytes   int
	known   mask.Masker
}

type exchangeKey struct{}

// withExchange returns the exchange of a context, which gets one if it has none.
func withExchange(ctx context.Context) (context.Context, *exchange) {
	if x, ok := ctx.Value(exchangeKey{}).(*exchange); ok {
		return ctx, x
	}

	x := &exchange{}
	return mask.Learning(context.WithValue(ctx, exchangeKey{}, x), x), x
}

// Learn takes what is read through a hub.
func (x *exchange) Learn(object map[string]any) {
	encoded, _ := json.Marshal(object) // it was decoded
	x.add(encoded)
}

func (x *exchange) add(encoded []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()

	x.pending = append(x.pending, encoded)
	for x.bytes += len(encoded); x.bytes > maxExchanged && len(x.pending) > 1; x.pending = x.pending[1:] {
		x.bytes -= len(x.pending[0])
		x.pending[0] = nil
	}
}

// podDiff matches the diff of the spec that ValidatePodUpdate appends. That cannot be masked: it has values without their
// names, however short they are, and older versions split long ones into pieces.
var podDiff = regexp.MustCompile(`(?s)((?:pod updates may not change fields other than|existing ephemeral containers )[^\n]*)\n.*`)

// mask hides the secrets of the objects in a message.
func (x *exchange) mask(message string) string {
	x.mu.Lock()
	defer x.mu.Unlock()

	for _, encoded := range x.pending {
		var object map[string]any
		if json.Unmarshal(encoded, &object) == nil {
			x.known.Learn(object)
		}
	}
	x.pending, x.bytes = nil, 0

	return x.known.Learned(podDiff.ReplaceAllString(message, "$1. Its diff is omitted, because it may have secret values"))
}

// maskError masks an error's text, and the API server's status in it.
func (x *exchange) maskError(err error) error {
	if err == nil || apierrors.IsNotFound(err) { // that is expected, and only has a name
		return err
	}

	if rejection, ok := errors.AsType[*apierrors.StatusError](err); ok {
		status := &rejection.ErrStatus
		status.Message = x.mask(status.Message)
		if status.Details != nil {
			for i, cause := range status.Details.Causes {
				status.Details.Causes[i].Message = x.mask(cause.Message)
			}
		}
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		refusal.Reason = x.mask(refusal.Reason)
	}

	if text := x.mask(err.Error()); text != err.Error() { // an error that wraps it has a copy of its text
		return maskedError{text, err}
	}
	return err
}

type maskedError struct {
	text string
	err  error
}

func (e maskedError) Error() string { return e.text }
func (e maskedError) Unwrap() error { return e.err }

// noteRead tells the exchange of a context about an object that a typed client has read.
func noteRead(ctx context.Context, object identified) {
	x, ok := ctx.Value(exchangeKey{}).(*exchange)
	if _, wasNoted := object.(*unstructured.Unstructured); ok && !wasNoted { // see Send
		encoded, _ := json.Marshal(object) // it was decoded
		x.add(encoded)
	}
}

// addBody takes what is sent to an object. A merge patch lacks the kind, which tells that a Secret's data is secret.
func (x *exchange) addBody(t Target, body []byte) {
	if t.Group != "" || t.Resource != "secrets" {
		x.add(body)
		return
	}

	var secret map[string]any
	if json.Unmarshal(body, &secret) == nil && secret != nil {
		secret["kind"] = "Secret"
		x.Learn(secret)
	}
}

package watchers

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"fathom/internal/testutil/testclock"
	"fathom/internal/testutil/testwatch"
)

// lateProxy has a server behind it that hangs. It answers with its status code when the client gives up.
type lateProxy struct{ code int }

func (p lateProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return &http.Response{StatusCode: p.code, Body: http.NoBody, Request: r}, nil
}

func TestHeartbeatIgnoresTheAnswerToItsCancellation(t *testing.T) {
	const clientClosedRequest = 499

	for _, code := range []int{http.StatusOK, clientClosedRequest, http.StatusBadGateway} {
		testclock.Run(t, strconv.Itoa(code), func(t *testing.T) {
			client := &http.Client{Transport: lateProxy{code}}
			hub := hubOf(testwatch.NewAPI(t), Options{Client: func(*rest.Config) (*http.Client, error) { return client, nil }})

			time.Sleep(time.Second) // several heartbeats, on the bubble's clock

			if health := hub.Health(); !health.Down || !health.Silent || health.Sick || !health.LastOK.IsZero() {
				t.Errorf("want a server that has never answered, got %+v", health)
			}
		})
	}
}

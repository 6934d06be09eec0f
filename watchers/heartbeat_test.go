package watchers

import (
	"net/http"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"fathom/internal/run"
	"fathom/test/kit/testclock"
	"fathom/test/kit/testwatch"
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

func TestEtcdIsOnlyBlamedIfLivezStaysLate(t *testing.T) {
	const lastAnsweredAt = 3 * time.Second

	for _, test := range []struct {
		name        string
		lateAnswers int32
		wantBlame   bool
	}{
		{"one late answer", 1, false},
		{"etcd hangs", 100, true},
	} {
		testclock.Run(t, test.name, func(t *testing.T) {
			api := testwatch.NewAPI(t)
			hub := hubOf(api, Options{Beat: time.Second, BeatTimeout: 1500 * time.Millisecond})
			time.Sleep(lastAnsweredAt + 100*time.Millisecond) // on the bubble's clock

			var requests atomic.Int32
			api.Handle("/livez", func(_ http.ResponseWriter, r *http.Request) {
				if requests.Add(1) <= test.lateAnswers {
					<-r.Context().Done()
				}
			})

			var wasDown, blamed bool
			for range 30 { // the three seconds within which an outage is detected
				time.Sleep(100 * time.Millisecond)

				health := hub.Health()
				wasDown = wasDown || health.Down
				blamed = blamed || health.Why == errStorage.Error()
			}

			if wasDown != test.wantBlame || blamed != test.wantBlame {
				t.Errorf("down = %v, etcd blamed = %v; want %v for both", wasDown, blamed, test.wantBlame)
			}
		})
	}
}

func TestHeartbeatAllowsForASlowServer(t *testing.T) {
	testclock.Run(t, "every answer takes 3s", func(t *testing.T) {
		const latency = 3 * time.Second

		api := testwatch.NewAPI(t)
		for _, path := range []string{"/livez", "/livez/ping"} {
			api.Handle(path, func(_ http.ResponseWriter, r *http.Request) { run.Sleep(r.Context(), latency, nil) })
		}
		hub := hubOf(api, Options{Beat: time.Second, BeatTimeout: 1500 * time.Millisecond})

		time.Sleep(15 * time.Second) // on the bubble's clock
		for range 30 {
			time.Sleep(time.Second)
			if health := hub.Health(); health.Down || health.RTT < latency {
				t.Fatalf("want a slow server, got %+v", health)
			}
		}
	})
}

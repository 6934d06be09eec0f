package controlplane

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"fathom/internal/run"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testwatch"
	"fathom/watchers"
)

func TestReadinessIsOnlyAskedWhileSomebodyProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency = 4 * time.Second

		api := testwatch.NewAPI(t)
		api.Handle("/readyz", func(w http.ResponseWriter, r *http.Request) {
			run.Sleep(r.Context(), latency, nil)
			w.WriteHeader(http.StatusInternalServerError)
			fmt.Fprint(w, "[+]ping ok\n[-]etcd failed: reason withheld\nreadyz check failed\n")
		})
		api.Handle("/version", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"gitVersion":"v1.38.0"}`) })

		c := NewCollector(testorigin.HubOf(api, watchers.Options{}))
		stop := c.Probe()
		testwatch.Within(t, func() string { return fmt.Sprintf("%+v", c.Snapshot()) }, func() bool { return c.Snapshot().Version == "v1.38.0" })

		if r := c.Snapshot().Readiness; r.Code != http.StatusInternalServerError || !slices.Equal(r.Failing, []string{"etcd"}) || r.RTT < latency {
			t.Errorf("readiness: %+v", r)
		}

		stop()
		asked := len(api.Requests("/readyz"))
		<-time.After(time.Minute) // of the bubble's clock

		if now := len(api.Requests("/readyz")); now != asked || c.Snapshot().IsProbed {
			t.Errorf("%d more requests after the end", now-asked)
		}
	})
}

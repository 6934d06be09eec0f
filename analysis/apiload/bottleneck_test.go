package apiload

import (
	"compress/gzip"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"fathom/watchers/apimetrics"
)

// sample returns the response of a server at a second. started is 0 for one that does not say.
func sample(t *testing.T, started, second int, series ...string) *apimetrics.Sample {
	t.Helper()

	if series = append(series, requests("PUT", "leases", 100*second, float64(second)/10)); started != 0 {
		series = append(series, fmt.Sprint("process_start_time_seconds ", started))
	}

	s, err := apimetrics.Parse(strings.NewReader(strings.Join(series, "\n")), time.Unix(int64(second), 0))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func timed(name, labels string, count int, seconds float64) string {
	return fmt.Sprintf("%[1]s_count{%[2]s} %[3]d\n%[1]s_sum{%[2]s} %[4]f", name, labels, count, seconds)
}

func requests(verb, resource string, count int, seconds float64) string {
	labels := fmt.Sprintf("verb=%q,resource=%q", verb, resource)
	return fmt.Sprintf("apiserver_request_total{%s} %d\n", labels, count) + timed("apiserver_request_duration_seconds", labels, count, seconds)
}

func webhook(count int, seconds float64) string {
	return timed("apiserver_admission_webhook_admission_duration_seconds", `name="policy",type="admit"`, count, seconds)
}

func refused(metric string, code, count int) string {
	return fmt.Sprintf(`apiserver_request_%s{code="%d",component="apiserver",resource="pods",verb="GET"} %d`, metric, code, count)
}

const rejections = `apiserver_flowcontrol_rejected_requests_total{priority_level="low"} 40`

func TestBottleneck(t *testing.T) {
	for name, c := range map[string]struct {
		series []string
		want   string
	}{
		"only Leases and long watches": {[]string{requests("WATCH", "pods", 50, 15000)}, ""},
		"evictions that a PDB refuses": {[]string{`apiserver_request_total{code="429",verb="POST",resource="pods",subresource="eviction"} 9`}, ""},
		"one slowish call":             {[]string{webhook(1, 0.26)}, ""},
		"the server counts objects":    {[]string{timed("etcd_request_duration_seconds", `type="pods",operation="listOnlyKeys"`, 1, 2)}, ""},
		"a loop":                       {[]string{requests("LIST", "pods", 100, 9)}, "list pods takes 90% of all request time: 10.0 requests/s, 0 B/s."},
		"a webhook fills the queues": {
			[]string{requests("POST", "pods", 20, 41), webhook(20, 40), rejections}, "Webhook policy is slow: 2.0s on average, in 20 calls.",
		},
		"one slow call does not explain the rejections": {
			[]string{requests("LIST", "pods", 100, 50), webhook(1, 2), rejections}, "Priority level low is starved: 40 requests rejected.",
		},
		"an aggregated API is down": {
			[]string{`apiserver_request_terminations_total{code="503",component="aggregator",group="example.com",resource="gauges",verb="LIST"} 21`},
			"list gauges.example.com is failing: 21 requests with HTTP 5xx.",
		},
		"a 429 is in both metrics": {
			[]string{refused("terminations_total", 429, 9), refused("total", 429, 9)}, "get pods is throttled: 9 requests with HTTP 429.",
		},
		"some handlers report their timeout": {
			[]string{refused("terminations_total", 504, 9), refused("total", 504, 2)}, "get pods is failing: 9 requests with HTTP 5xx.",
		},
		"etcd before 1.34": {
			[]string{timed("etcd_request_duration_seconds", `type="pods"`, 4, 1)}, "etcd is slow: 250ms on average, with the most time on pods.",
		},
	} {
		var monitor apimetrics.Monitor
		monitor.Add(sample(t, 1, 100))

		if got := FindBottleneck(monitor.Add(sample(t, 1, 110, c.series...))).Why; got != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestCountersOfTwoServersAreNotSubtracted(t *testing.T) {
	var monitor apimetrics.Monitor
	lists := apimetrics.Key{Table: apimetrics.Requests, Name: "pods", Verb: "list"}

	for i, step := range []struct {
		started, counted int
		want             float64 // -1 if there is nothing to subtract
	}{
		{1, 10, -1}, {2, 5000, -1}, {1, 13, 3}, {2, 5007, 7},
		{2, 20, -1}, // a server that started at the same moment
		{0, 10, -1}, {0, 9000, -1},
	} {
		load := monitor.Add(sample(t, step.started, 100+i, requests("LIST", "pods", step.counted, 0)))

		got := load.Recent[lists].Counters[apimetrics.Total]
		if load.SinceStart {
			got = -1
		}
		if got != step.want {
			t.Errorf("step %d: %v, want %v", i, got, step.want)
		}
	}
}

func TestRealMetrics(t *testing.T) {
	file, err := os.Open("testdata/metrics-1.34.txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	text, _ := gzip.NewReader(file)
	s, err := apimetrics.Parse(text, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	objects, _ := s.Rows[apimetrics.Key{Table: apimetrics.Etcd, Name: "configmaps"}].Gauge(apimetrics.Objects)
	seats, _ := s.Rows[apimetrics.Key{Table: apimetrics.Priorities, Name: "catch-all"}].Gauge(apimetrics.Limit)
	if objects != 11 || seats != 30 || s.DatabaseSize != 1265664 || s.Started.IsZero() {
		t.Errorf("%d ConfigMaps, %d seats, %d bytes, started %v", objects, seats, s.DatabaseSize, s.Started)
	}
}

func TestNoBottleneckIsOnlySaidOfWhatWasMeasured(t *testing.T) {
	const none = "No bottleneck in 30 completed resource requests to this server."
	others := timed("etcd_request_duration_seconds", `type="pods"`, 4, 0.01) + `
apiserver_flowcontrol_dispatched_requests_total{priority_level="low"} 30`

	for want, c := range map[string]struct {
		series []string
		waited time.Duration
	}{
		none: {series: []string{requests("GET", "pods", 30, 0.1), others}},
		none + " Not measured: etcd, priority levels.": {series: []string{requests("GET", "pods", 30, 0.1)}},
		"Too few resource requests to judge: 2 measured, 30 needed.": {
			series: []string{requests("GET", "pods", 2, 0.1), requests("GET", "", 99, 0.1), others},
		},
		"/metrics took 24s to respond, and its figures do not show why. Check etcd.": {
			series: []string{requests("GET", "pods", 30, 0.1), others}, waited: 24 * time.Second,
		},
	} {
		var monitor apimetrics.Monitor
		monitor.Add(sample(t, 1, 100))

		next := sample(t, 1, 100, c.series...)
		next.At, next.Waited = next.At.Add(30*time.Second), c.waited

		if got, isClear := DescribeMeasured(monitor.Add(next)); got != want || isClear != (want == none) {
			t.Errorf("got %q (clear: %t), want %q", got, isClear, want)
		}
	}
}

package apiload

import (
	"strings"
	"time"

	"fathom/internal/figure"
	"fathom/watchers/apimetrics"
)

const (
	// enoughRequests lets one failure in ten reach the three that count as a bottleneck.
	enoughRequests = 30
	// slowMetrics is far longer than a large, healthy server takes to begin its response.
	slowMetrics = 5 * time.Second
)

// DescribeMeasured says what a load without a [Bottleneck] shows. The metrics only have requests that have completed, so
// a server that hangs looks like one that is idle. isClear means that they rule out every kind of bottleneck.
func DescribeMeasured(load *apimetrics.Load) (text string, isClear bool) {
	requests := countTimedRequests(load)

	switch {
	case load.Started.IsZero():
		return "Rates are unknown: /metrics does not identify the server process.", false
	case load.Waited >= slowMetrics:
		return "/metrics took " + figure.Age(load.Waited) + " to respond, and its figures do not show why. Check etcd.", false
	case load.SinceStart:
		return "These are averages since the server's start; current rates need a second response.", false
	case requests < enoughRequests:
		return "Too few resource requests to judge: " + figure.Count(requests) + " measured, " + figure.Count(enoughRequests) + " needed.", false
	}

	// Webhooks are not among these, because a server that has called none has no such metrics.
	var unmeasured []string
	if load.Sums[apimetrics.Etcd].Counters[apimetrics.Timed] == 0 {
		unmeasured = append(unmeasured, "etcd")
	}
	if !load.Counted[apimetrics.Priorities] {
		unmeasured = append(unmeasured, "priority levels")
	}

	text = "No bottleneck in " + figure.Plural(requests, "completed resource request") + " to this server."
	if unmeasured != nil {
		text += " Not measured: " + strings.Join(unmeasured, ", ") + "."
	}

	return text, unmeasured == nil
}

// countTimedRequests leaves out health checks and fathom's own reads of /metrics, which say little about other requests.
func countTimedRequests(load *apimetrics.Load) (count int) {
	for key, c := range load.Recent {
		if key.Table == apimetrics.Requests && !strings.HasPrefix(key.Name, "/") {
			count += int(c.Counters[apimetrics.Timed])
		}
	}

	return count
}

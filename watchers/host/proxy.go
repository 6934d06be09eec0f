package host

import (
	"context"
	"regexp"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/cluster"
	"fathom/cluster/typed"
)

// serviceChange is the latest change of a Service's endpoints that kube-proxy and DNS have had time to see.
type serviceChange struct {
	namespace, name string
	at              time.Time
}

func latestServiceChange(ctx context.Context, client *cluster.REST, now time.Time) (latest serviceChange) {
	const proxied = "!" + corev1.IsHeadlessService + ",!service.kubernetes.io/service-proxy-name," +
		discoveryv1.LabelManagedBy + "=endpointslice-controller.k8s.io"

	options := metav1.ListOptions{LabelSelector: proxied, Limit: backlogPage}

	for object, err := range listAll(ctx, "EndpointSlices", typed.DiscoveryV1(client).EndpointSlices("").List, options) {
		if err != nil {
			break
		}

		slice := object.(*discoveryv1.EndpointSlice)
		at, _ := time.Parse(time.RFC3339, slice.Annotations[corev1.EndpointsLastChangeTriggerTime])
		if at.After(latest.at) && now.Sub(at) > Overdue {
			latest = serviceChange{slice.Namespace, slice.Labels[discoveryv1.LabelServiceName], at}
		}
	}

	return latest
}

var (
	lastQueued    = regexp.MustCompile(`\nkubeproxy_sync_proxy_rules_last_queued_timestamp_seconds\S* (\S+)`)
	lastSynced    = regexp.MustCompile(`\nkubeproxy_sync_proxy_rules_last_timestamp_seconds\S* (\S+)`)
	failedRequest = regexp.MustCompile(`\nrest_client_requests_total\{code="(?:<error>|40[13])",host="([^"]+)",method="GET"`)
)

// readProxy also reads the metrics. A kube-proxy that has lost the API server stays healthy, and may log nothing.
func (l *looking) readProxy(ctx context.Context, change serviceChange) (network Network) {
	network.Proxy = ask(ctx, l.cluster.Guard(), "http://127.0.0.1:10256/livez") // /healthz also fails while the node is being deleted

	metrics := ask(ctx, l.cluster.Guard(), "http://127.0.0.1:10249/metrics").body
	failed, queued := failedRequest.FindSubmatch(metrics), newestOf(lastQueued, metrics)
	if failed == nil || queued == 0 {
		return network
	}

	const skew = 2 * time.Second // the change has another node's time
	if change.at.Sub(time.Unix(queued, 0)) > skew {
		network.Missed = change.namespace + "/" + change.name
	}

	network.FailedServer, network.NeverSynced = string(failed[1]), newestOf(lastSynced, metrics) == 0
	return network
}

// newestOf returns the highest Unix time among the IP families, or 0.
func newestOf(series *regexp.Regexp, metrics []byte) (newest int64) {
	for _, family := range series.FindAllSubmatch(metrics, -1) {
		seconds, _ := strconv.ParseFloat(string(family[1]), 64)
		newest = max(newest, int64(seconds))
	}

	return newest
}

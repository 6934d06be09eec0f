package prometheus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Cluster is a server that is known to have this cluster's series, and how to select them. It is immutable.
type Cluster struct {
	*Client
	ProvenAt time.Time

	labels    map[string]string
	nodeLabel string // of cAdvisor's series; may be empty
	hasUsage  bool
	state     model.Metric // a series of kube-state-metrics; nil without it
}

// Describe says what was found.
func (c *Cluster) Describe() string {
	var exporters []string
	if c.hasUsage {
		exporters = append(exporters, "cAdvisor")
	}
	if c.state != nil {
		exporters = append(exporters, "kube-state-metrics")
	}

	text := c.Address() + " has this cluster's series from " + strings.Join(exporters, " and ")
	return strings.TrimSuffix(text+", with "+c.all().of(""), ", with {}")
}

func (c *Cluster) all() (s selector) {
	for _, name := range slices.Sorted(maps.Keys(c.labels)) {
		s = s.with(name, "=", c.labels[name])
	}

	return s
}

// stateLabel returns what a label of kube-state-metrics is called here.
func (c *Cluster) stateLabel(name string) string {
	if exported := model.ExportedLabelPrefix + name; c.state[model.LabelName(exported)] != "" {
		return exported
	}

	return name
}

// clusterLabels has no node labels such as kubernetes_azure_com_cluster, which only some series get.
var clusterLabels = []string{
	"cluster", "cluster_name", "cluster_id", "clusterName", "clusterID", "k8s_cluster", "k8s_cluster_name", "kube_cluster", "kubernetes_cluster",
}

// Prove looks for the UIDs of some pods. Names prove nothing: they repeat in other clusters.
func Prove(ctx context.Context, client *Client, reader watchers.Reader) (*Cluster, error) {
	pods, err := samplePods(ctx, reader)
	if err != nil {
		return nil, err
	}

	var names, uids []string
	for _, pod := range pods {
		names, uids = append(names, pod.Name), append(uids, pod.UID)
	}

	c, at := &Cluster{Client: client, ProvenAt: time.Now(), labels: map[string]string{}}, reader.Now()
	maps.Copy(c.labels, client.connection.Labels)

	state, err := c.Query(ctx, c.all().with("uid", "=~", oneOf(uids...)).of("kube_pod_info"), at)
	if err != nil {
		return nil, err
	}
	if len(state) > 0 {
		c.state = state[0].Metric
		c.takeClusterLabels(c.state)
	}

	usage, err := c.Query(ctx, c.all().containers().with("pod", "=~", oneOf(names...)).of(workingSet), at)
	if err != nil {
		return nil, err
	}
	if c.examine(usage, pods); !c.hasUsage && c.state == nil {
		return nil, fmt.Errorf("%s has no series with the UID of one of this cluster's pods, as of %s: "+
			"it monitors another cluster, or scrapes neither kubelets nor kube-state-metrics", c.Address(), figure.Clock(at))
	}

	if err := c.excludeLabelled(ctx, at); err != nil {
		return nil, err
	}
	return c, c.checkIsAlone(ctx, at)
}

// excludeLabelled is for a server that scrapes this cluster, and receives the series of others. Only those have a cluster label.
func (c *Cluster) excludeLabelled(ctx context.Context, at time.Time) error {
	if len(c.labels) > 0 {
		return nil
	}

	groups, err := c.Query(ctx, "count by("+strings.Join(clusterLabels, ",")+")("+workingSet+")", at)
	for _, group := range groups {
		for name := range group.Metric {
			if len(groups) > 1 {
				c.labels[string(name)] = ""
			}
		}
	}

	return err
}

func (c *Cluster) takeClusterLabels(series model.Metric) {
	for name, value := range series {
		if len(c.connection.Labels) == 0 && slices.Contains(clusterLabels, string(name)) {
			c.labels[string(name)] = string(value)
		}
	}
}

// examine accepts a series without the cgroup's path, which is often dropped, only beside kube-state-metrics.
func (c *Cluster) examine(usage model.Vector, pods []*kinds.PodRow) {
	for _, sample := range usage {
		cgroup := strings.ReplaceAll(string(sample.Metric["id"]), "_", "-") // as systemd spells it

		at := slices.IndexFunc(pods, func(pod *kinds.PodRow) bool {
			return strings.Contains(cgroup, pod.UID) || c.state != nil && labelOf(sample.Metric, "pod") == pod.Name
		})
		if at < 0 {
			continue
		}

		if c.hasUsage = true; c.state == nil {
			c.takeClusterLabels(sample.Metric)
		}
		for _, name := range []string{"node", "kubernetes_node", "instance", "kubernetes_io_hostname", "k8s_node_name"} {
			if labelOf(sample.Metric, name) == pods[at].Node {
				c.nodeLabel = cmp.Or(c.nodeLabel, name)
			}
		}
	}
}

// checkIsAlone finds other clusters that only differ in a label of another name. Each has its own kube-system.
func (c *Cluster) checkIsAlone(ctx context.Context, at time.Time) error {
	created := c.all().with(c.stateLabel("namespace"), "=", "kube-system").of("kube_namespace_created")

	clusters, err := c.Query(ctx, `count_values("created",`+created+`)`, at)
	if len(clusters) > 1 {
		return fmt.Errorf("%s mixes the series of %d clusters: set this context's prometheus.labels in the configuration", c.Address(), len(clusters))
	}

	return err
}

// samplePods returns the oldest pods of each of some namespaces, since a new one may not have been scraped.
func samplePods(ctx context.Context, reader watchers.Reader) ([]*kinds.PodRow, error) {
	const most = 20

	ctx, _ = coverage.Track(ctx) // any pod will do
	pods, read := watchers.ListRows[*kinds.PodRow](ctx, reader, watchers.Query{
		GVR: kinds.Pods(), Fields: "status.phase=Running", FirstPage: true, EachNamespace: true, From: watchers.FromOpenWatch,
		Match: func(row feed.Row) bool { return row.(*kinds.PodRow).Phase == "Running" },
	})
	if len(pods) == 0 {
		return nil, fmt.Errorf("cannot check that Prometheus has this cluster's series: %s", watchers.Explain(cmp.Or(read.Err, errors.New("no pod is running"))))
	}

	slices.SortFunc(pods, func(a, b *kinds.PodRow) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })

	rank, seen := map[*kinds.PodRow]int{}, map[string]int{}
	for _, pod := range pods {
		if rank[pod] = seen[pod.Namespace]; pod.Owner.Kind == "Node" { // a static pod's cgroup has another UID
			rank[pod] = len(pods)
		}
		seen[pod.Namespace]++
	}
	slices.SortStableFunc(pods, func(a, b *kinds.PodRow) int { return rank[a] - rank[b] })

	return pods[:min(len(pods), most)], nil
}

// The bounds on a query. The server's memory grows with the series and their steps, and its CPU time with the samples.
const (
	mostSeriesDays = 17_362      // 1,240 series for 14 days
	mostSamples    = 150_000_000 // those series at the 10 s of kube-prometheus-stack
)

// checkSize refuses a span in which the present series, at their present scrape interval, would exceed a bound.
func (c *Cluster) checkSize(ctx context.Context, s selector, w Window) error {
	groups, err := c.Query(ctx, fmt.Sprintf(`count_values("samples",count_over_time(%s[%s]))`, s.of(workingSet), duration(rateWindow)), w.End)

	var series, samples float64
	for _, group := range groups {
		each, _ := strconv.ParseFloat(string(group.Metric["samples"]), 64)
		series += float64(group.Value)
		samples += float64(group.Value) * each * float64(w.Span()/rateWindow)
	}

	if series*w.Span().Hours()/24 > mostSeriesDays || samples > mostSamples {
		return fmt.Errorf("not queried: %s series over %s could overload Prometheus", figure.Count(int(series)), figure.Age(w.Span()))
	}
	return err
}

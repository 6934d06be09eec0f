package placement

import (
	"cmp"
	"fmt"
	"strings"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// podSum returns the JSON value of a sum over a node's pods, which is null if it is only a lower bound.
func (p *placement) podSum(n int64) any {
	if p.isLowerBound() {
		return nil
	}

	return n
}

// countPods returns the JSON value of how many pods of the selected namespaces are on a node.
func (p *placement) countPods(n *summary.NodePods) any {
	if p.lacksPods() {
		return nil
	}

	return int64(len(n.Pods))
}

// awaitsClusterRequests reports whether the requests of the other namespaces' pods may still arrive.
func (p *placement) awaitsClusterRequests() bool {
	if p.cluster == nil || p.pic.query.cluster != nil {
		return false
	}

	snapshot := p.cluster.Snapshot()
	isLoading := snapshot.Gen == 0 || snapshot.States[watchers.Key{GVR: kinds.Pods()}].Loading()

	return isLoading || p.currentQuery().cluster != nil
}

// Print implements Printer. It prints an array of nodes and pending pods. Their type is "node" or "pending", and fields of the other type
// are null.
func (p *placement) Print(bool) (views.Printed, bool, error) {
	switch st := p.part(watchers.Key{GVR: kinds.Nodes()}); {
	case !p.isFiltered() || st.Phase == feed.Connecting:
		return views.Printed{}, false, nil
	case st.Phase == feed.Denied:
		return views.Printed{}, false, fmt.Errorf("forbidden: cannot %s nodes", st.Verb)
	}
	switch st := p.part(watchers.Key{GVR: kinds.Pods(), Namespace: p.Opened.Namespace}); st.Phase {
	case feed.Connecting:
		return views.Printed{}, false, nil
	case feed.Denied:
		return views.Printed{}, false, fmt.Errorf("forbidden: cannot %s pods; use -n to select a namespace you can access", st.Verb)
	}
	if st := p.podsState(); views.IsUncollected(st) {
		return views.Printed{}, false, fmt.Errorf("not available: %s", views.WhyUnavailable(st))
	}
	if p.awaitsClusterRequests() {
		return views.Printed{}, false, nil
	}
	out := views.Printed{
		Titles: []string{"TYPE", "ZONE", "NAME", "STATUS", "CPU", "MEMORY", "PODS", "TAINTS", "REASON"},
		Keys: []string{"type", "name", "namespace", "zone", "status", "ready", "cordoned", "taints", "conditions", "cpuRequestedMilli",
			"cpuAllocatableMilli", "memoryRequestedBytes", "memoryAllocatableBytes", "pods", "podsRequested", "podsAllocatable", "createdAt", "reason"},
	}
	for _, n := range p.pic.nodes {
		r, alloc := n.load, n.Node.Allocatable
		g := p.gauges(r, alloc)
		status := n.Node.Status
		if n.Missing && p.lacksNodes() {
			status = coverage.ErrNotCollected.Error()
		} else if n.Missing {
			status = "Missing"
		}
		out.Rows = append(out.Rows, []string{"node", cmp.Or(n.Node.Zone, "-"), n.Node.Name, status, g[0].gauge.Label.String(),
			g[1].gauge.Label.String(), g[2].gauge.Label.String(), kube.Taints(n.Node.Taints), ""})
		out.Values = append(out.Values, []any{"node", n.Node.Name, nil, n.Node.Zone, status, n.Node.Ready, n.Node.Cordoned, kube.TaintList(n.Node.Taints),
			append([]string{}, n.Node.Conditions...), p.podSum(r.MilliCPU), alloc.MilliCPU, p.podSum(r.Memory), alloc.Memory,
			p.countPods(n.NodePods), p.podSum(r.Pods), alloc.Pods, list.TimeValue(n.Node.Created), nil})
	}
	for _, pod := range p.pic.pending {
		reason := pendingReason(pod)
		out.Rows = append(out.Rows, []string{"pending", "-", pod.Namespace + "/" + pod.Name, pod.Status, figure.CPU(pod.Requests.MilliCPU), figure.Bytes(pod.Requests.Memory),
			"", "", strings.TrimSpace(reason)})
		out.Values = append(out.Values, []any{"pending", pod.Name, pod.Namespace, nil, pod.Status, nil, nil, nil, nil, pod.Requests.MilliCPU, nil,
			pod.Requests.Memory, nil, nil, nil, nil, list.TimeValue(pod.Created), reason})
	}
	return out, true, nil
}

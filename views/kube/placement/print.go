package placement

import (
	"cmp"
	"fmt"
	"strings"

	"fathom/internal/figure"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Print implements Printer. It prints an array of nodes and pending pods. Their type is "node" or "pending", and fields of the other type
// are null.
func (p *placement) Print(bool) (views.Printed, bool, error) {
	switch st := p.part(watchers.Key{GVR: kinds.Nodes()}); {
	case p.snap.Gen == 0 || st.Phase == feed.Connecting:
		return views.Printed{}, false, nil
	case st.Phase == feed.Denied:
		return views.Printed{}, false, fmt.Errorf("you may not %s nodes, and without them there is no placement", st.Verb)
	}
	switch st := p.part(watchers.Key{GVR: kinds.Pods(), Namespace: p.Opened.Namespace}); st.Phase {
	case feed.Connecting:
		return views.Printed{}, false, nil
	case feed.Denied:
		return views.Printed{}, false, fmt.Errorf("you may not %s pods here; a namespace that you may read can be chosen with -n", st.Verb)
	}
	out := views.Printed{
		Titles: []string{"TYPE", "ZONE", "NAME", "STATUS", "CPU", "MEMORY", "PODS", "TAINTS", "REASON"},
		Keys: []string{"type", "name", "namespace", "zone", "status", "ready", "cordoned", "taints", "conditions", "cpuRequestedMilli",
			"cpuAllocatableMilli", "memoryRequestedBytes", "memoryAllocatableBytes", "pods", "podsRequested", "podsAllocatable", "createdAt", "reason"},
	}
	for _, n := range p.pic.nodes {
		r, alloc := n.Requested, n.Node.Allocatable
		g := gauges(r, alloc)
		status := n.Node.Status
		if n.Missing {
			status = "Missing"
		}
		out.Rows = append(out.Rows, []string{"node", cmp.Or(n.Node.Zone, "-"), n.Node.Name, status, g[0].gauge.Label.String(),
			g[1].gauge.Label.String(), g[2].gauge.Label.String(), kube.Taints(n.Node.Taints), ""})
		out.Values = append(out.Values, []any{"node", n.Node.Name, nil, n.Node.Zone, status, n.Node.Ready, n.Node.Cordoned, kube.TaintList(n.Node.Taints),
			append([]string{}, n.Node.Conditions...), r.MilliCPU, alloc.MilliCPU, r.Memory, alloc.Memory, len(n.Pods), r.Pods, alloc.Pods,
			list.TimeValue(n.Node.Created), nil})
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

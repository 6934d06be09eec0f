package storagerules

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/kubelet"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/mounts"
)

// Kubelets are asked how full volumes are, for one search.
type Kubelets struct {
	API    kubelet.Proxy // nil if they cannot be asked
	WhyNot string        // says so

	asked, answered map[string]time.Time // by node
	denied          bool                 // each try would be another refusal in the audit log
	doubt           atomic.Pointer[string]
}

// Doubt says why it is not known of all volumes how full they are, or returns "".
func (k *Kubelets) Doubt() string { return *cmp.Or(k.doubt.Load(), new("")) }

// Ask asks the kubelets about the claims in some namespaces. The answers go to the hub's store.
func (k *Kubelets) Ask(ctx context.Context, s *rules.Facts, namespaces map[string]bool) error {
	switch {
	case namespaces == nil:
		k.doubt.Store(nil)
		return nil
	case k.API == nil:
		k.doubt.Store(&k.WhyNot)
		return nil
	case k.denied, s.Hub.APIHealth().Down:
		return nil
	}
	pods, read := watchers.ListRows[feed.Row](ctx, s.Hub, watchers.Query{GVR: kinds.Pods(), Namespace: s.Namespace, From: watchers.FromWatch})
	hasOwnPods := read.Level() == coverage.Forbidden && len(pods) > 0 // a tenant's, in all namespaces
	if read.Err != nil && !hasOwnPods {
		return rules.IgnoreForbidden(read.Err) // the list says so itself
	}
	// Who may not list nodes waits for the lost ones in vain, and gets the same answer.
	lost, _ := watchers.ListRows[feed.Row](coverage.Untracked(ctx), s.Hub, watchers.Query{
		GVR: kinds.Nodes(), From: watchers.FromOpenWatch,
		Match: func(r feed.Row) bool { return r.(*kinds.NodeRow).Lost },
	})
	nodes := k.likelyNodes(pods, namespaces, lost)
	answered, err := kubelet.AskVolumes(ctx, s.Hub, k.API, nodes[:min(len(nodes), kubelet.MostNodes)])
	if ctx.Err() != nil {
		return nil
	}
	if k.answered == nil {
		k.asked, k.answered = map[string]time.Time{}, map[string]time.Time{}
	}
	now := time.Now()
	for node, ok := range answered {
		k.asked[node] = now
		if ok {
			k.answered[node] = now
		}
	}
	switch silent := slices.DeleteFunc(nodes, func(node string) bool { return time.Since(k.answered[node]) < mounts.Kept }); {
	case err != nil:
		k.denied = true
		k.doubt.Store(new(kubelet.Denied))
	case len(silent) > 0:
		k.doubt.Store(new("Volume usage is unknown: no kubelet stats from " + figure.Some(silent, 2) + "."))
	default:
		k.doubt.Store(nil)
	}
	return nil
}

// likelyNodes returns the nodes on which the claims of some namespaces may be mounted. The row of a pod does not have its claims, and
// reading all pods again would cost more than asking some kubelets in vain. Those that were asked longest ago come first, so that
// kubelets that hang do not take every turn.
func (k *Kubelets) likelyNodes(pods []feed.Row, namespaces map[string]bool, lost []feed.Row) []string {
	stateful := map[string]int{}
	for _, r := range pods {
		p := r.(*kinds.PodRow)
		if !namespaces[p.Namespace] || p.Phase != "Running" {
			continue
		}
		n := stateful[p.Node]
		if p.Workload.Kind == "StatefulSet" {
			n++
		}
		stateful[p.Node] = n
	}
	for _, n := range lost {
		delete(stateful, n.GetName())
	}
	return slices.SortedFunc(maps.Keys(stateful), func(a, b string) int {
		return cmp.Or(k.asked[a].Compare(k.asked[b]), k.answered[b].Compare(k.answered[a]), stateful[b]-stateful[a], cmp.Compare(a, b))
	})
}

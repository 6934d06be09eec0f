// Package summary keeps pictures of the whole cluster up to date: the counts of the overview, which pods are on which node, and
// the health of the control plane. A change costs the same however many pods there are.
package summary

import (
	"time"

	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// Overview has the facts about a cluster that its first screen needs. It judges nothing.
type Overview struct {
	Nodes       []*kinds.NodeRow // by zone, then by name; those without a zone are last
	Pods        PodCounts
	AllPods     bool         // those of all namespaces are known
	Requested   kinds.Amount // by pods that are on a node and have not finished
	Unrequested kinds.Amount // how many of these pods request no CPU, and how many no memory
	// ByCPU and ByMemory are who requests most: the namespaces or, within one, the workloads. Each has at most TopN.
	ByCPU, ByMemory []Share
	Shares          int // how many there are in all
	Workloads       int
	Warnings        []WarningGroup // most recent first; at most TopN
	WarnTotal       int            // number of warning events in the window
	Window          time.Duration  // how far back warnings are counted
	Namespaces      int
	Ending          []string // namespaces that are terminating
}

// Share is what the pods of a namespace or a workload request.
type Share struct {
	Of        kinds.ObjectName // of a namespace, only the Name is set
	Requested kinds.Amount
}

// WarningGroup combines the warning events with the same reason and object.
type WarningGroup struct {
	Reason, Kind, Namespace, Object string
	Message                         string // of the latest event
	Count                           int
	Last                            time.Time
	Event                           *kinds.EventRow // the latest event
}

// TopN is the maximum length of the lists in an Overview.
const TopN = 50

// DeriveOverview calls build with every new overview, in the builder goroutine. namespace restricts pods, workloads and events,
// but not nodes. onNodes has what these pods request on each node, and is valid only during the call.
// For the whole cluster, the shares only have the nodes that counts selects, so that they add up to a total over those. It may be nil.
func DeriveOverview[T any](h *watchers.Hub, namespace string, counts func(*kinds.NodeRow) bool, build Builder[T]) *watchers.Derived[T] {
	b := newOverviewBuilder(namespace)
	b.counts = counts

	return derive(h, b, b.keys.all(), build)
}

// DeriveCounts is like [DeriveOverview], but only reads nodes and pods.
func DeriveCounts[T any](h *watchers.Hub, namespace string, build Builder[T]) *watchers.Derived[T] {
	b := newOverviewBuilder(namespace)
	return derive(h, b, []watchers.Key{b.keys.nodes, b.keys.pods}, build)
}

// Builder makes a picture of an overview.
type Builder[T any] = func(o *Overview, onNodes map[string]kinds.Amount) *T

func derive[T any](h *watchers.Hub, b *overviewBuilder, keys []watchers.Key, build Builder[T]) *watchers.Derived[T] {
	return watchers.Derive(h, keys, 5*time.Second, func(in watchers.Inputs) *T {
		o, pods := b.build(in), in.State(b.keys.pods)
		o.AllPods = b.keys.pods.Namespace == "" && !pods.Partial && (pods.Phase == feed.Live || pods.Phase == feed.Stale)
		return build(o, b.pods.onNodes)
	})
}

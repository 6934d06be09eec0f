// Package summary keeps pictures of the whole cluster up to date: the counts of the overview, which pods are on which node, and
// the health of the control plane. A change costs the same however many pods there are.
package summary

import (
	"time"

	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Overview summarises the state of the cluster.
type Overview struct {
	Nodes      NodeCounts
	Pods       PodCounts
	Workloads  int
	Warnings   []WarningGroup // most recent first; at most TopN
	WarnTotal  int            // number of warning events in the window
	Window     time.Duration  // how far back warnings are counted
	Requested  kinds.Amount   // by pods that are on a node and have not finished
	Allocable  kinds.Amount   // allocatable on all nodes that are ready and not cordoned
	Capacity   kinds.Amount   // allocatable on all nodes
	Namespaces int
	Ending     []string // namespaces that are terminating
}

// NodeCounts counts nodes.
type NodeCounts struct{ Total, Ready, Cordoned, Pressure int }

// PodCounts counts pods by class.
type PodCounts struct {
	Total   int
	ByClass [kinds.PodUnknown + 1]int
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

// OpenOverview starts building the overview. namespace restricts pods, workloads and events, but not nodes.
func OpenOverview(h *watchers.Hub, namespace string) *watchers.Derived[Overview] {
	b := newOverviewBuilder(namespace)
	return watchers.Derive(h, b.keys.all(), 5*time.Second, b.build)
}

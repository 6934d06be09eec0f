package summary

import (
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Placement shows which pods are on which nodes.
type Placement struct {
	Zones   []Zone          // by name; nodes without a zone are last, under the empty name
	Pending []*kinds.PodRow // pods without a node, longest waiting first; Unscheduled is the scheduler's message
	Nodes   int
	Pods    int // number of pods on nodes, including finished ones
}

// Zone is a failure domain (topology.kubernetes.io/zone).
type Zone struct {
	Name        string
	Nodes       []*NodePods // sorted by name
	Requested   kinds.Amount
	Allocatable kinds.Amount
}

// NodePods is a node with its pods. It is immutable, and consecutive placements share the nodes that have not changed.
type NodePods struct {
	Node      *kinds.NodeRow
	Pods      []*kinds.PodRow // by workload, then by name, so that related pods are next to each other
	Counts    PodCounts
	Requested kinds.Amount // by pods that have not finished; compare with Node.Allocatable
	Missing   bool         // pods refer to this node but it does not exist; Node then has only a name
}

// DerivePlacement calls build with every new placement, in the builder goroutine, for example to build an index or a
// selection. The placement is immutable. It contains all nodes of the cluster, and the pods of one namespace or, if it
// is empty, of all.
func DerivePlacement[T any](h *watchers.Hub, namespace string, build func(*Placement) *T) *watchers.Derived[T] {
	b := newPlacementBuilder(namespace)
	return watchers.Derive(h, []watchers.Key{b.nodesKey, b.podsKey}, 0, func(in watchers.Inputs) *T { return build(b.build(in)) })
}

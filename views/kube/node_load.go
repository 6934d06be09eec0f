package kube

import (
	"slices"

	"fathom/watchers/kinds"
	"fathom/watchers/metrics"
)

// NodeLoad has amounts of the same nodes.
type NodeLoad struct {
	Nodes                        int
	Used, Requested, Allocatable kinds.Amount
}

func (l *NodeLoad) add(used metrics.Usage, requested, allocatable kinds.Amount) {
	l.Nodes++
	l.Used = l.Used.Add(kinds.Amount{MilliCPU: int64(used.MilliCPU), Memory: used.Memory})
	l.Requested = l.Requested.Add(requested)
	l.Allocatable = l.Allocatable.Add(allocatable)
}

// machinesOf returns the nodes whose amounts are summed. A virtual node has no capacity, and its pods take none of the
// machines', so it only counts in a cluster without machines.
func machinesOf(nodes []*kinds.NodeRow) []*kinds.NodeRow {
	machines := slices.DeleteFunc(slices.Clone(nodes), func(n *kinds.NodeRow) bool { return n.Virtual })
	if len(machines) == 0 {
		return nodes
	}

	return machines
}

// SumNodes returns the load of the ready machines, without their usage, and of those whose usage is known. usage may be nil.
func SumNodes(nodes []*kinds.NodeRow, requested map[string]kinds.Amount, usage *metrics.Usages) (ready, measured NodeLoad) {
	for _, node := range machinesOf(nodes) {
		allocatable := node.Allocatable
		if node.Virtual {
			allocatable = kinds.Amount{}
		}

		if node.Ready {
			ready.add(metrics.Usage{}, requested[node.Name], allocatable)
		}
		if usage == nil || !usage.Current() {
			continue
		}
		if used, ok := usage.Of("", node.Name); ok {
			measured.add(used, requested[node.Name], allocatable)
		}
	}

	return ready, measured
}

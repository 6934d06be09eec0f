package overview

import (
	"testing"
	"time"

	"fathom/watchers/kinds"
)

func TestVirtualNodeHasNoGaugesAndNoCapacity(t *testing.T) {
	size := kinds.Amount{MilliCPU: 2000, Memory: 1 << 30, Pods: 1}
	nodes := []*kinds.NodeRow{{Ready: true, Allocatable: size}, {Ready: true, Allocatable: size, Virtual: true}}

	m := mapOf(nodes, nil, true, nil, time.Now())
	if m.all.ready != 2 || m.ready.Allocatable != size || m.free != size {
		t.Errorf("%d ready nodes with %+v, and %+v free; want 2 with the machine's %+v", m.all.ready, m.ready.Allocatable, m.free, size)
	}
	if tiles := m.zones[0].tiles; tiles[0].use < 0 || tiles[1].use >= 0 {
		t.Errorf("want gauges only for the machine, got %+v", tiles)
	}

	if alone := mapOf(nodes[1:], map[string]kinds.Amount{"": size}, true, nil, time.Now()); alone.ready.Requested != size {
		t.Errorf("without machines, want the requests of the virtual node, got %+v", alone.ready)
	}
}

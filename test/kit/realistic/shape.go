// Package realistic generates clusters whose objects are as many and as large as those of real ones.
package realistic

import (
	"fmt"
	"math/rand/v2"
)

// PodsPerSize is the number of pods in a cluster of size 1.
const PodsPerSize = 300

// Shape is what differs between clusters with the same number of pods. Counts are those at size 1.
type Shape struct {
	Replicas       int
	Namespaces     int
	NamespacesGrow bool // otherwise a larger cluster has fuller namespaces
	PolicyEvery    int  // one workload in so many has a NetworkPolicy
	ReleaseEvery   int  // one workload in so many is a Helm release
	CustomKinds    int
}

// Draw returns the shape for a seed.
func Draw(seed uint64) Shape {
	random := rand.New(rand.NewPCG(seed, 0))
	oneOf := func(values ...int) int { return values[random.IntN(len(values))] }

	return Shape{
		Replicas:       oneOf(2, 2, 3, 10),
		Namespaces:     oneOf(3, 15, 30),
		NamespacesGrow: random.IntN(3) > 0,
		PolicyEvery:    oneOf(1, 3, 15),
		ReleaseEvery:   oneOf(2, 3, 15),
		CustomKinds:    oneOf(2, 8, 15),
	}
}

func (s Shape) workloads(size int) int { return size * PodsPerSize / s.Replicas }

func (s Shape) namespaces(size int) int {
	if s.NamespacesGrow {
		return size * s.Namespaces
	}
	return s.Namespaces
}

// Describe says what a cluster of this size has.
func (s Shape) Describe(size int) string {
	workloads := s.workloads(size)
	return fmt.Sprintf("%d workloads of %d pods in %d namespaces, %d with a NetworkPolicy, %d Helm releases, %d CRDs",
		workloads, s.Replicas, s.namespaces(size), workloads/s.PolicyEvery, workloads/s.ReleaseEvery, size*s.CustomKinds)
}

package cluster

import (
	"testing"

	"fathom/test/kit/testcluster"
)

// The shared sandboxes. The higher the rank, the longer their tests take together.
var (
	withSample = &testcluster.Sandbox{Args: []string{"--steady"}, Rank: 4, Favoured: true}
	// The tests of the safety check write much, and add nodes on which the sample's DaemonSets would start pods.
	empty = &testcluster.Sandbox{Args: emptyArgs, Rank: 3}
	demo  = &testcluster.Sandbox{Args: []string{"--seed", "demo", "--steady", "--members", "1"}, Rank: 1}
	// Its tests plant what would disturb others: random roles, and secrets in every place.
	withPlants = &testcluster.Sandbox{Args: []string{"--seed", "none", "--nodes", "3", "--members", "1"}, Rank: 2}

	onlyEtcd    = &testcluster.Sandbox{Args: []string{"--etcd-only"}, Rank: 1}
	healthyEtcd = &testcluster.Sandbox{Args: []string{"--etcd-only"}}
	// Its tests kill, freeze and cut off members.
	troubledEtcd = &testcluster.Sandbox{Args: []string{"--etcd-only"}, Rank: 2}
)

var emptyArgs = []string{"--seed", "none", "--nodes", "4", "--members", "1"}

// maxControlPlanes are the four shared ones, and four for scenarios that destroy theirs. Each further one adds about a minute to CI.
const maxControlPlanes = 8

func TestFewControlPlanesStart(t *testing.T) {
	booked := testcluster.BookedControlPlanes(t)
	if len(booked) > maxControlPlanes {
		t.Errorf("the tests start %d control planes, but at most %d may: use a shared one\n%q", len(booked), maxControlPlanes, booked)
	}
}

// use waits for a scenario's turn on a sandbox.
func use(t *testing.T, s *testcluster.Sandbox, access testcluster.Access) *testcluster.Cluster {
	t.Helper()
	if *timed && !limited[t.Name()] {
		t.Skip("it has no limits on time")
	}

	return s.Use(t, access)
}

// sample returns the control plane with the sample workloads, which others use at the same time. A scenario may read all of it, and
// changes only its own [namespace] and its own keys.
func sample(t *testing.T) *testcluster.Cluster { return use(t, withSample, testcluster.Beside) }

// sampleAlone returns the same control plane when nobody else uses it. A scenario may disturb it, and leaves it running.
func sampleAlone(t *testing.T) *testcluster.Cluster { return use(t, withSample, testcluster.Alone) }

// emptyAlone returns a small control plane without the sample when nobody else uses it. A scenario may compact its etcd.
func emptyAlone(t *testing.T) *testcluster.Cluster { return use(t, empty, testcluster.Alone) }

// sharedEtcd returns three members of etcd, on which a scenario changes only its own keys.
func sharedEtcd(t *testing.T) *testcluster.Cluster { return use(t, onlyEtcd, testcluster.Beside) }

// own returns a new sandbox with arguments for `up`.
func own(t *testing.T, args ...string) *testcluster.Cluster {
	return use(t, &testcluster.Sandbox{Args: args}, testcluster.Last)
}

// ownEtcd returns a new etcd cluster.
func ownEtcd(t *testing.T, args ...string) *testcluster.Cluster {
	return own(t, append(args, "--etcd-only")...)
}

// ownLong is like own for a scenario that takes a minute or more. These begin first, so that none runs by itself at the end.
func ownLong(t *testing.T, args ...string) *testcluster.Cluster {
	return use(t, &testcluster.Sandbox{Args: args, Rank: 1}, testcluster.Last)
}

// ownPair returns two new sandboxes. They take two turns, so they come last.
func ownPair(t *testing.T, args ...string) (first, second *testcluster.Cluster) {
	first = use(t, &testcluster.Sandbox{Args: args, Rank: -1, Extra: 1}, testcluster.Last)
	return first, testcluster.Start(t, args...)
}

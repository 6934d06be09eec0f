package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"fathom/cluster"
	"fathom/internal/run"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testsandbox"
)

// TestControlPlane has the parts that leave the control plane running. Those that look at all of the sample workloads come first, then
// those that change something in a namespace of their own.
func TestControlPlane(t *testing.T) {
	s := useControlPlane(t, withSample, testcluster.First)
	s.sideBySide(t, parts{
		"Doctor": testDoctor, "Viewer": testViewer, "ReadOnly": testReadOnly,
		"TypedKinds": testTypedKinds, "Tables": testTables, "Pictures": testPictures, "Logs": testLogs, "EveryStoredKind": testEveryStoredKind,
	})
	s.sideBySide(t, parts{
		"Preconditions": testPreconditions, "ViewerAndReadOnly": testViewerAndReadOnly, "Workloads": testWorkloads,
		"Forward": testForward, "Copy": testCopy, "LogsOfARollout": testLogsOfARollout, "InterruptedRestores": testInterruptedRestores,
		"Undo": func(t *testing.T, s *sandbox) { testsandbox.UndoManyKinds(t, s.Cluster, 1) },
	})
	t.Run("Members", func(t *testing.T) { testMembersBelowKubernetes(t, s) }) // requests time out while the leader changes
}

// TestSafetyCheck compares confirmations with what the controllers then delete.
func TestSafetyCheck(t *testing.T) {
	s := useControlPlane(t, empty, testcluster.Alone)
	s.sideBySide(t, parts{"RandomRemovals": withSeeds(testRandomRemovals, 0), "RoutineChanges": testRoutineChanges})
	// Each CRD that these add is one more kind for later confirmations to read.
	s.sideBySide(t, parts{
		"Losses": testLosses, "LossAfterConfirmation": testLossAfterConfirmation, "RandomReverts": withSeeds(testRandomReverts, 0),
		"RestoreOfPrunedField": testRestoreOfPrunedField, "LossesOfOneFile": testLossesOfOneFile, "Appliers": testAppliers,
		"Ownership": func(t *testing.T, s *sandbox) { testOwnership(t, s, 0, 1, 3, 4) },
	})
}

// TestDisruptions has the parts that need a control plane to themselves.
func TestDisruptions(t *testing.T) {
	s := ownSample(t, "--encrypt", "--members", "1")
	t.Run("Stored", func(t *testing.T) { testStored(t, s) })
	t.Run("DiffWithEtcd", func(t *testing.T) { testDiffWithEtcd(t, s) })
	t.Run("Drain", func(t *testing.T) { testDrain(t, s) }) // pods of others would land on its nodes
	t.Run("APIServerStopsAndGoesOn", func(t *testing.T) { testAPIServerStopsAndGoesOn(t, s) })
}

// sandbox is a running control plane, with a client for checking that is independent of fathom.
type sandbox struct {
	*testcluster.Cluster
	kube kubernetes.Interface
}

func useControlPlane(t *testing.T, s *testcluster.Sandbox, access testcluster.Access) *sandbox {
	t.Helper()
	c := use(t, s, access)
	return &sandbox{c, kubernetes.NewForConfigOrDie(testsandbox.Config(t, c))}
}

// ownSample returns a new control plane with the sample workloads.
func ownSample(t *testing.T, args ...string) *sandbox {
	t.Helper()
	return useControlPlane(t, &testcluster.Sandbox{Args: append(args, "--steady"), Rank: 1}, testcluster.Last)
}

// ownForSafetyCheck returns a new control plane like [empty].
func ownForSafetyCheck(t *testing.T) *sandbox {
	t.Helper()
	return useControlPlane(t, &testcluster.Sandbox{Args: emptyArgs, Rank: 3}, testcluster.Last)
}

type parts map[string]func(*testing.T, *sandbox)

// sideBySide runs parts at the same time. They mostly wait, so they do not count against the limit of parallel tests.
func (s *sandbox) sideBySide(t *testing.T, all parts) {
	var wg sync.WaitGroup
	for name, part := range all {
		wg.Go(func() { t.Run(name, func(t *testing.T) { part(t, s) }) })
	}
	wg.Wait()
}

// withSeeds returns a part that runs a random test with each seed, side by side.
func withSeeds(test func(*testing.T, *sandbox, uint64), seeds ...uint64) func(*testing.T, *sandbox) {
	all := parts{}
	for _, seed := range seeds {
		all[fmt.Sprint(seed)] = func(t *testing.T, s *sandbox) { test(t, s, seed) }
	}

	return func(t *testing.T, s *sandbox) { s.sideBySide(t, all) }
}

// options reach the sandbox as its admin.
func (s *sandbox) options(t *testing.T) cluster.Options {
	return testsandbox.Options(t, s.Kubeconfig(), s.EtcdEnv(t)...)
}

func (s *sandbox) runner(t *testing.T) *testactions.Rig {
	return testsandbox.NewRunner(t, s.options(t))
}

// namespace creates a namespace for one test. It goes with the sandbox.
func (s *sandbox) namespace(t *testing.T) string {
	t.Helper()
	ns, err := s.kube.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "z-test-"}}, metav1.CreateOptions{})
	must(t, err)
	return ns.Name
}

// etcdOptions reach only the etcd of a sandbox. env overrides its ETCDCTL_ variables.
func etcdOptions(t *testing.T, c *testcluster.Cluster, env ...string) cluster.Options {
	return testsandbox.Options(t, "", append(c.EtcdEnv(t), env...)...)
}

func readOnly(o cluster.Options) cluster.Options {
	o.ReadOnly = true
	return o
}

// readEtcd connects to the etcd of a sandbox in read-only mode.
func readEtcd(t *testing.T, c *testcluster.Cluster, env ...string) *cluster.Etcd {
	t.Helper()
	return testsandbox.Open(t, readOnly(etcdOptions(t, c, env...))).Etcd()
}

func group(t *testing.T) *run.Group {
	g := run.NewGroup(context.Background(), func(p run.Panic) { t.Errorf("panic in %s: %v\n%s", p.Name, p.Value, p.Stack) })
	t.Cleanup(g.Stop)
	return g
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("%q does not contain %q", text, p)
		}
	}
}

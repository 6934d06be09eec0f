// Package cluster tests fathom on real control planes and etcd clusters: the built program as a user runs it, and its packages by
// their exported names. One binary has all these tests, so that one queue decides which sandboxes run.
//
// A scenario begins by asking for a sandbox of sandboxes_test.go. Scenarios run side by side, and each can run alone. They wait for
// conditions; time only counts with -timed.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/test/kit/testcluster"
)

var timed = flag.Bool("timed", false, "run only the scenarios with limits on time, one after the other, and hold them to these; needs an idle machine")

func TestMain(m *testing.M) {
	flag.Parse()
	if *timed {
		testcluster.OneAtATime()
		withSample.Favoured = false
	}
	os.Exit(testcluster.RunTests(m))
}

// namespace creates a scenario's own namespace. It goes with the sandbox. Its name puts it behind the samples in every list.
func namespace(t *testing.T, c *testcluster.Cluster) string {
	t.Helper()
	name, core := "z-"+strings.ToLower(strings.TrimPrefix(t.Name(), "Test")), c.Kube(t).CoreV1()
	if _, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	c.Settle(t, name)
	return name
}

const patience = testcluster.Patience

// eventually polls until check returns nil.
func eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	testcluster.Eventually(t, patience, what, check)
}

// waitUntil is [eventually] for a condition that has no reason to give. Its context ends a request that hangs.
func waitUntil(t testing.TB, what string, ok func(context.Context) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	eventually(t, what, func() error {
		if !ok(ctx) {
			return errors.New("never seen")
		}
		return nil
	})
}

// limited are the scenarios that -timed runs.
var limited = map[string]bool{}

// hasLimits says that a scenario calls [limit]. It comes before the scenario asks for its sandbox.
func hasLimits(t *testing.T) { limited[t.Name()] = true }

// timedRuns returns how often a time is measured. The median counts.
func timedRuns() int {
	if *timed {
		return 5
	}

	return 1
}

func median[T cmp.Ordered](values []T) T { return slices.Sorted(slices.Values(values))[len(values)/2] }

// limit logs how long something took. With -timed, it fails the test if that was too long.
func limit(t testing.TB, what string, took, most time.Duration) {
	t.Helper()
	t.Logf("%s: %v", what, took.Round(100*time.Microsecond))
	if *timed && took > most {
		t.Errorf("%s: the limit is %v", what, most)
	}
}

// sandboxDir tells a test binary that [inOwnProcess] has started where its sandbox is.
const sandboxDir = "FATHOM_TEST_SANDBOX"

// inOwnProcess runs a scenario that needs a process to itself, because it counts goroutines or sets the environment.
func inOwnProcess(t *testing.T, sandbox func(*testing.T) *testcluster.Cluster, scenario func(*testcluster.Cluster)) {
	if dir := os.Getenv(sandboxDir); dir != "" {
		scenario(testcluster.At(t, dir))
		return
	}
	c := sandbox(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.timeout=20m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), sandboxDir+"="+c.Dir)
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("in its own process: %v", err)
	}
}

// Package e2e runs the built program on real control planes and etcd clusters, as a user does.
//
// Each file has one scenario. It begins by asking for a sandbox: [sample], [sampleAlone], [emptyAlone], [sharedEtcd] or [own].
// Scenarios run side by side, in any order, and each can run alone. They wait for conditions; time only counts with -timed.
package e2e

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/testutil/testcluster"
)

var (
	sandboxes = flag.Int("sandboxes", 2, "how many sandboxes may run at once")
	seats     = flag.Int("seats", 4, "how many scenarios may use a shared sandbox at once")
	timed     = flag.Bool("timed", false, "run only the scenarios with limits on time, one after the other, and hold them to these; needs an idle machine")
)

func TestMain(m *testing.M) {
	flag.Parse()
	// Scenarios mostly wait, and take their turns in this file. Go's own limit, one for each core, would only hold them up.
	if err := flag.Set("test.parallel", "1000"); err != nil {
		panic(err)
	}
	if *timed {
		*sandboxes, *seats = 1, 1
	}
	os.Exit(m.Run())
}

var (
	withSample = &sandbox{args: []string{"--steady"}, rank: 2, favoured: true}
	onlyEtcd   = &sandbox{args: []string{"--etcd-only"}}
	empty      = &sandbox{args: []string{"--seed", "none", "--nodes", "2", "--members", "1", "--lean"}, rank: 1}
)

// sample returns the control plane with the sample workloads, which others use at the same time. A scenario may read all of it, and
// changes only its own [namespace] and its own keys.
func sample(t *testing.T) *testcluster.Cluster { return withSample.use(t, false) }

// sampleAlone returns the same control plane when nobody else uses it. A scenario may disturb it, and leaves it running.
func sampleAlone(t *testing.T) *testcluster.Cluster { return withSample.use(t, true) }

// emptyAlone returns a small control plane without workloads when nobody else uses it. A scenario may compact its etcd.
func emptyAlone(t *testing.T) *testcluster.Cluster { return empty.use(t, true) }

// sharedEtcd returns three members of etcd, on which a scenario changes only its own keys.
func sharedEtcd(t *testing.T) *testcluster.Cluster { return onlyEtcd.use(t, false) }

// own returns a new sandbox with arguments for `up`.
func own(t *testing.T, args ...string) *testcluster.Cluster {
	return (&sandbox{args: args}).use(t, true)
}

// ownLong is like own for a scenario that takes a minute or more. These begin first, so that none runs by itself at the end.
func ownLong(t *testing.T, args ...string) *testcluster.Cluster {
	return (&sandbox{args: args, rank: 1}).use(t, true)
}

// ownPair returns two new sandboxes. They take two turns, so they come last.
func ownPair(t *testing.T, args ...string) (first, second *testcluster.Cluster) {
	first = (&sandbox{args: args, rank: -1, extra: 1}).use(t, true)
	return first, testcluster.Start(t, args...)
}

// sandbox runs from the first of its scenarios to the last.
type sandbox struct {
	args []string
	rank int // the higher, the sooner it starts

	extra    int  // how many more sandboxes its scenario starts
	favoured bool // see [testcluster.LaunchFavoured]

	// Guarded by turns.
	sharing, all int // scenarios that have not ended
	busy         int // those that run
	alive        bool

	starting sync.Mutex
	cluster  *testcluster.Cluster
	stop     func() error
}

// turns decides which scenarios run.
var turns = struct {
	*sync.Cond
	waiting []*sandbox // in the order in which they start
	alive   int
}{Cond: sync.NewCond(new(sync.Mutex))}

// use waits for a scenario's turn. All scenarios are counted before the first one runs, because t.Parallel returns only then.
func (s *sandbox) use(t *testing.T, alone bool) *testcluster.Cluster {
	testcluster.NeedSandbox(t)
	if *timed && !limited[t.Name()] {
		t.Skip("it has no limits on time")
	}
	s.book(alone)
	t.Parallel()
	s.enter(alone)
	began := time.Now()
	t.Cleanup(func() {
		t.Logf("%s took %v once it was its turn", t.Name(), time.Since(began).Round(time.Second))
		s.leave(t, alone)
	})
	s.starting.Lock()
	defer s.starting.Unlock()
	if s.cluster == nil {
		launch := testcluster.Launch
		if s.favoured && !*timed {
			launch = testcluster.LaunchFavoured
		}
		s.cluster, s.stop = launch(t, s.args...)
	}
	began = time.Now()
	return s.cluster
}

func (s *sandbox) book(alone bool) {
	turns.L.Lock()
	defer turns.L.Unlock()
	if !alone {
		s.sharing++
	}
	if s.all++; s.all > 1 {
		return
	}
	turns.waiting = append(turns.waiting, s)
	slices.SortStableFunc(turns.waiting, func(a, b *sandbox) int { return b.rank - a.rank })
}

func (s *sandbox) enter(alone bool) {
	turns.L.Lock()
	defer turns.L.Unlock()
	for {
		hasRoom := turns.alive == 0 || turns.alive+s.extra < *sandboxes
		if !s.alive && hasRoom && turns.waiting[0] == s {
			s.alive, turns.alive, turns.waiting = true, turns.alive+1+s.extra, turns.waiting[1:]
			turns.Broadcast()
		}
		if s.alive && (alone && s.sharing+s.busy == 0 || !alone && s.busy < *seats) {
			s.busy++
			return
		}
		turns.Wait()
	}
}

func (s *sandbox) leave(t *testing.T, alone bool) {
	turns.L.Lock()
	defer turns.L.Unlock()
	defer turns.Broadcast()
	if s.busy--; !alone {
		s.sharing--
	}
	if s.all--; s.all > 0 {
		return
	}
	if s.cluster != nil {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
	}
	s.cluster, s.alive, turns.alive = nil, false, turns.alive-1-s.extra
}

// namespace creates a scenario's own namespace. It goes with the sandbox. Its name puts it behind the samples in every list.
func namespace(t *testing.T, c *testcluster.Cluster) string {
	t.Helper()
	name, core := "z-"+strings.ToLower(strings.TrimPrefix(t.Name(), "Test")), c.Kube(t).CoreV1()
	if _, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the service account that pods need", func() error {
		_, err := core.ServiceAccounts(name).Get(t.Context(), "default", metav1.GetOptions{})
		return err
	})
	return name
}

// eventually polls until check returns nil.
func eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	testcluster.Eventually(t, testcluster.Patience, what, check)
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

package testcluster

import (
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Access says when a test gets a [Sandbox], and what it may do to it. Tests run in the order of these values, then as they are declared.
type Access int

const (
	First  Access = iota // alone, on a sandbox that no test has used
	Beside               // beside other tests; it changes only its own namespace and keys
	Alone                // it may disturb the sandbox, and leaves it running
	Last                 // alone, after all others; it may destroy the sandbox
)

// Sandbox runs from the start of the first test that uses it to the end of the last. Each of them must also pass by itself.
type Sandbox struct {
	Args     []string // for `up`
	Rank     int      // the higher, the sooner it starts: a long test must not run by itself at the end
	Extra    int      // how many more sandboxes its test starts
	Favoured bool     // see [launchFavoured]

	starting sync.Mutex
	cluster  *Cluster
	stop     func(testing.TB)
}

var tests = newQueueFromFlags()

func newQueueFromFlags() *queue {
	q := &queue{}
	flag.IntVar(&q.general.size, "sandboxes", 2, "how many sandboxes may run at once")
	flag.IntVar(&q.etcdOnly.size, "etcd-sandboxes", 2, "how many more may run if they have only etcd")
	flag.IntVar(&q.seats, "seats", 4, "how many tests may use a shared sandbox at once")
	return q
}

// RunTests runs a package whose tests call [Sandbox.Use], and returns the exit code.
func RunTests(m *testing.M) int {
	flag.Parse()

	// Tests wait for their turn in Use. Go's own limit would let those that wait block those whose turn it is.
	if err := flag.Set("test.parallel", "1000"); err != nil {
		panic(err)
	}

	return m.Run()
}

// OneAtATime makes tests wait for each other, so that they can measure time. It comes after flag.Parse.
func OneAtATime() { tests.general.size, tests.etcdOnly.size, tests.seats = 1, 0, 1 }

// Use calls t.Parallel, waits for the test's turn, and returns the running sandbox.
func (s *Sandbox) Use(t *testing.T, access Access) *Cluster {
	t.Helper()
	NeedSandbox(t)

	if isSubtest := strings.Contains(t.Name(), "/"); isSubtest && !s.hasOnlyEtcd() && !impliedByTag {
		t.Fatal("only a top-level test may ask for a control plane, so that BookedControlPlanes counts it")
	}

	turn, err := tests.book(s, access)
	if err != nil {
		t.Fatal(err)
	}

	t.Parallel() // returns when all top-level tests have booked
	queuedAt := time.Now()
	tests.advance()
	<-turn.begun
	t.Cleanup(func() { tests.end(turn, func() { s.remove(t) }) })

	s.start(t)
	t.Attr("waited", time.Since(queuedAt).String()) // for test/timings
	return s.cluster
}

// BookedControlPlanes calls t.Parallel, and returns the arguments of each control plane that the top-level tests have asked for.
// Proofs ask for as many as they need, so it skips a run that includes them.
func BookedControlPlanes(t *testing.T) (args []string) {
	NeedSandbox(t)
	if impliedByTag {
		t.Skip("only CI's control planes are limited")
	}

	t.Parallel() // returns when all top-level tests have booked
	for _, s := range tests.listBooked() {
		if !s.hasOnlyEtcd() {
			args = append(args, slices.Repeat([]string{strings.Join(s.Args, " ")}, 1+s.Extra)...)
		}
	}

	return args
}

func (s *Sandbox) start(t *testing.T) {
	t.Helper()
	s.starting.Lock()
	defer s.starting.Unlock()

	o := launchOptions{args: s.Args}
	if tests.general.size > 1 {
		// Dozens of servers share the cores. With one thread each, they take about a tenth less processor time.
		o.env = []string{"GOMAXPROCS=1"}
	}

	switch {
	case s.cluster != nil:
	case s.Favoured:
		s.cluster, s.stop = launchFavoured(t, o)
	default:
		s.cluster, s.stop = launch(t, o)
	}
}

func (s *Sandbox) remove(t *testing.T) {
	if s.cluster == nil { // it has failed to start
		return
	}

	s.stop(t)
	s.cluster = nil
}

func (s *Sandbox) hasOnlyEtcd() bool { return slices.Contains(s.Args, "--etcd-only") }

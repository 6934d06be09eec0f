package controlplane

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/podlogs"
)

const (
	rereadDetails  = 30 * time.Second
	detailsTimeout = 5 * time.Second
	detailsAtOnce  = 4
	logLines       = 100

	greetEvery   = 10 * time.Second
	greetTimeout = 3 * time.Second // enough for one lost packet
)

// Details are what the row of a static pod lacks.
type Details struct {
	HasSpec       bool
	Flags         Flags
	ProbeMismatch string

	FromLog
}

// Wanted is what is worth reading besides the rows.
type Wanted struct {
	Specs, Logs []*kinds.PodRow
	Addresses   map[string]string // of the API servers to greet, by node
}

// Greeter is a [cluster.Cluster] that reaches its control plane.
type Greeter interface {
	GreetAPIServer(ctx context.Context, address string) cluster.Greeting
}

// GreetWith lets each API server be tried on its own, because a load balancer hides one that fails.
func (c *Collector) GreetWith(greeter Greeter) { c.with(func() { c.greeter = greeter }) }

// following lasts as long as the pods are followed. The collector's lock guards it.
type following struct {
	wakeReader chan struct{}
	due        []detailRead
	details    map[string]Details // by the pod's UID
	readAt     map[detailRead]time.Time

	wakeGreeter chan struct{}
	addresses   map[string]string           // replaced, never changed
	greetings   map[string]cluster.Greeting // likewise
}

func newFollowing() *following {
	return &following{
		wakeReader: make(chan struct{}, 1), wakeGreeter: make(chan struct{}, 1),
		details: map[string]Details{}, readAt: map[detailRead]time.Time{},
	}
}

// detailRead is the request for a static pod's log, or else for its spec.
type detailRead struct {
	uid, namespace, name string
	isLog                bool
}

// Want has details read, and kept current, in place of those that were wanted before. It reports whether one has never been tried.
func (c *Collector) Want(wanted Wanted) (lacksFirst bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	f := c.following
	if f == nil {
		return false
	}
	if c.greeter == nil {
		wanted.Addresses = nil
	}

	f.forgetAllBut(c.pods, wanted.Logs)
	lacksRead := f.planReads(wanted)
	return f.planGreetings(wanted.Addresses) || lacksRead
}

// forgetAllBut also forgets the logs that are no longer wanted, because an old log proves nothing.
func (f *following) forgetAllBut(pods, withLogs []*kinds.PodRow) {
	has := func(pods []*kinds.PodRow, uid string) bool {
		return slices.ContainsFunc(pods, func(pod *kinds.PodRow) bool { return pod.UID == uid })
	}

	maps.DeleteFunc(f.details, func(uid string, _ Details) bool { return !has(pods, uid) })
	maps.DeleteFunc(f.readAt, func(read detailRead, _ time.Time) bool {
		return !has(pods, read.uid) || read.isLog && !has(withLogs, read.uid)
	})

	for uid, details := range f.details {
		if !has(withLogs, uid) {
			details.FromLog = FromLog{}
			f.details[uid] = details
		}
	}
}

func (f *following) planReads(wanted Wanted) (lacksFirst bool) {
	f.due = nil

	plan := func(pod *kinds.PodRow, isLog bool) {
		read := detailRead{pod.UID, pod.Namespace, pod.Name, isLog}
		if last := f.readAt[read]; time.Since(last) >= rereadDetails {
			f.due = append(f.due, read)
			lacksFirst = lacksFirst || last.IsZero()
			run.Wake(f.wakeReader)
		}
	}

	for _, pod := range wanted.Specs {
		if !f.details[pod.UID].HasSpec { // a mirror pod's command never changes
			plan(pod, false)
		}
	}
	for _, pod := range wanted.Logs {
		plan(pod, true)
	}

	return lacksFirst
}

func (f *following) planGreetings(addresses map[string]string) (lacksFirst bool) {
	f.addresses = addresses
	if len(addresses) == 0 {
		f.greetings = nil
	}

	for node := range addresses {
		if _, ok := f.greetings[node]; !ok {
			run.Wake(f.wakeGreeter)
			return true
		}
	}

	return false
}

func (c *Collector) keepReading(ctx context.Context, f *following) {
	ctx = coverage.Untracked(watchers.Unasked(ctx))

	for run.Sleep(ctx, rereadDetails, f.wakeReader) {
		c.mu.Lock()
		due := slices.DeleteFunc(f.due, func(read detailRead) bool { return time.Since(f.readAt[read]) < rereadDetails })
		f.due = nil
		c.mu.Unlock()

		run.Each(ctx, detailsAtOnce, due, func(_ int, read detailRead) { c.readDetails(ctx, f, read) })
	}
}

// readDetails leaves out what it cannot read, which then raises nothing.
func (c *Collector) readDetails(ctx context.Context, f *following, read detailRead) {
	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()

	var found Details
	if read.isLog {
		lines, _ := podlogs.Tail(ctx, c.hub, read.namespace, read.name, "", false, logLines)
		found.FromLog = FromLog{Rejection: RejectionIn(lines, c.hub.Now()), FatalError: FatalErrorIn(lines)}
	} else if pod := c.readPod(ctx, read); pod != nil {
		found = Details{HasSpec: true, Flags: FlagsOf(pod), ProbeMismatch: ProbeMismatchOf(pod)}
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	details := f.details[read.uid]
	if read.isLog {
		details.FromLog = found.FromLog
	} else {
		found.FromLog = details.FromLog
		details = found
	}

	f.details[read.uid] = details
	f.readAt[read] = time.Now()
}

// readPod returns nil if the pod cannot be read, or was replaced.
func (c *Collector) readPod(ctx context.Context, read detailRead) *corev1.Pod {
	found := c.hub.Get(ctx, kinds.Pods(), read.namespace, read.name)
	if !found.Found() || string(found.Object.GetUID()) != read.uid {
		return nil
	}

	_, typed := kinds.RowOf(found.Object, kinds.ResourceOf(kinds.Pods()))
	pod, _ := typed.(*corev1.Pod)
	return pod
}

func (c *Collector) keepGreeting(ctx context.Context, f *following) {
	for run.Sleep(ctx, greetEvery, f.wakeGreeter) {
		c.mu.Lock()
		greeter, addresses := c.greeter, f.addresses
		c.mu.Unlock()

		greetings := greet(ctx, greeter, addresses)

		c.mu.Lock()
		f.greetings = greetings
		c.mu.Unlock()
	}
}

func greet(ctx context.Context, greeter Greeter, addresses map[string]string) map[string]cluster.Greeting {
	var mu sync.Mutex
	greetings := map[string]cluster.Greeting{}

	run.Each(ctx, detailsAtOnce, slices.Collect(maps.Keys(addresses)), func(_ int, node string) {
		ctx, cancel := context.WithTimeout(ctx, greetTimeout)
		defer cancel()
		greeting := greeter.GreetAPIServer(ctx, addresses[node])

		mu.Lock()
		defer mu.Unlock()
		greetings[node] = greeting
	})

	return greetings
}

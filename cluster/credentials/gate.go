package credentials

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/ptr"

	"fathom/internal/safe"
)

// maxParallelRuns is how many runs of a command may overlap once one of them has succeeded.
const maxParallelRuns = 3

// Gate keeps the credential plugins of several clusters from opening a login each. One run of a command finishes before
// the others start, so that they find its cache. After a failure, runs with the same arguments and environment are
// refused for a pause. Different commands never wait for each other, and no credentials pass through the gate.
//
// The zero Gate is ready to use. It is safe for concurrent use, and must not be copied.
type Gate struct {
	mu     sync.Mutex
	queues map[string]*commandQueue // by the command's path
	keyAt  atomic.Pointer[time.Time]
}

// NoteKey tells the providers of this gate that the user has pressed a key, which ends a long pause after failed logins.
// It never blocks.
func (g *Gate) NoteKey() { g.keyAt.Store(new(time.Now())) }

// lastKey returns the zero time for a nil gate.
func (g *Gate) lastKey() time.Time {
	if g == nil {
		return time.Time{}
	}
	return ptr.Deref(g.keyAt.Load(), time.Time{})
}

// forget ends the pause of an invocation that has succeeded on the terminal, past the gate, which may be nil.
func (g *Gate) forget(conf *clientcmdapi.ExecConfig) {
	if g == nil {
		return
	}

	path := commandPath(conf.Command)
	g.mu.Lock()
	defer g.mu.Unlock()

	if queue := g.queues[path]; queue != nil {
		delete(queue.failures, invocationOf(conf))
	}
}

// commandQueue has the runs of one command. It is guarded by the gate's lock.
type commandQueue struct {
	running  []*ticket // oldest first
	waiting  []*ticket // oldest first
	failures map[invocation]*failure
}

// invocation identifies the runs of a command that fail for the same reason. It leaves out the cluster information,
// because one login usually serves all clusters.
type invocation string

func invocationOf(conf *clientcmdapi.ExecConfig) invocation {
	return invocation(fmt.Sprintf("%q %q %q %q", conf.Args, conf.Env, conf.APIVersion, conf.InteractiveMode))
}

// ticket is a run's place in a queue.
type ticket struct {
	run        *pluginRun
	invocation invocation
	verdict    chan error // receives nil when the run may start, or why it may not

	commandSucceeded    bool // while this run was waiting
	invocationSucceeded bool // likewise, with the same arguments and environment
}

// failure is the last failure of an invocation.
type failure struct {
	backoff
	context    safe.Text
	why        string
	heldOthers bool // another context has been refused because of it

	// A plugin that is told the cluster may fail for one alone, so others are held only after a second one has failed.
	info    string
	general bool
}

// heldError is the result of a run that was not started because the same invocation has just failed.
type heldError struct{ *PluginError }

// Unwrap returns the PluginError.
func (e heldError) Unwrap() error { return e.PluginError }

// pluginFunc runs a plugin. Its errors are of type *PluginError.
type pluginFunc func() (*pluginCreds, error)

// execute waits until the run may start, and then calls runPlugin. A nil gate calls it at once.
func (g *Gate) execute(ctx context.Context, run *pluginRun, runPlugin pluginFunc) (*pluginCreds, error) {
	if g == nil {
		return runPlugin()
	}

	t := &ticket{run: run, invocation: invocationOf(run.conf), verdict: make(chan error, 1)}
	queue := g.enqueue(commandPath(run.conf.Command), t)
	defer g.leave(queue, t)

	select {
	case err := <-t.verdict:
		if err != nil {
			return nil, err
		}
	case <-ctx.Done():
		return nil, &PluginError{Plugin: run.name(), Why: "was not started because " + stopReason(ctx)}
	}

	creds, err := runPlugin()
	if ctx.Err() == nil { // a run that was stopped says nothing about the others
		g.record(queue, t, err)
	}
	return creds, err
}

// commandPath makes "aws" and "/usr/bin/aws" one command.
func commandPath(command string) string {
	if path, err := exec.LookPath(command); err == nil {
		return path
	}
	return command
}

func (g *Gate) enqueue(path string, t *ticket) *commandQueue {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.queues == nil {
		g.queues = map[string]*commandQueue{}
	}
	queue := g.queues[path]
	if queue == nil {
		queue = &commandQueue{failures: map[invocation]*failure{}}
		g.queues[path] = queue
	}

	queue.waiting = append(queue.waiting, t)
	queue.dispatch()
	return queue
}

func (g *Gate) leave(queue *commandQueue, t *ticket) {
	g.mu.Lock()
	defer g.mu.Unlock()

	isLeaving := func(other *ticket) bool { return other == t }
	queue.running = slices.DeleteFunc(queue.running, isLeaving)
	queue.waiting = slices.DeleteFunc(queue.waiting, isLeaving)
	queue.dispatch()
}

func (g *Gate) record(queue *commandQueue, t *ticket, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if failed, ok := errors.AsType[*PluginError](err); ok {
		queue.recordFailure(t, failed.Why)
	} else {
		queue.recordSuccess(t)
	}
}

func (q *commandQueue) recordSuccess(t *ticket) {
	delete(q.failures, t.invocation)

	for _, waiter := range q.waiting {
		waiter.commandSucceeded = true
		if waiter.invocation == t.invocation {
			waiter.invocationSucceeded = true
		}
	}
}

func (q *commandQueue) recordFailure(t *ticket, why string) {
	failed := &failure{context: t.run.context, why: why, info: t.run.info}
	if last := q.failures[t.invocation]; last != nil && last.failedAt.After(t.run.renewedAt) {
		failed.backoff = last.backoff
		failed.general = last.general || last.info != failed.info
	}
	failed.fail(t.run.began, t.run.kubeconfig)
	q.failures[t.invocation] = failed

	for _, waiter := range q.waiting { // the login may be gone, so they run one at a time again
		waiter.commandSucceeded = false
		waiter.invocationSucceeded = false
	}
}

// dispatch starts or refuses the waiting runs that it can, and tells the others whose login they wait for.
func (q *commandQueue) dispatch() {
	var stillWaiting []*ticket
	for _, t := range q.waiting {
		var blocker *pluginRun
		switch last := q.failures[t.invocation]; {
		case last != nil && last.holds(t.run):
			t.verdict <- last.refuse(t.run)
		case q.mayStart(t):
			q.running = append(q.running, t)
			t.verdict <- nil
		default:
			stillWaiting = append(stillWaiting, t)
			blocker = q.running[0].run
		}
		t.run.blocker.Store(blocker)
	}
	q.waiting = stillWaiting
}

func (q *commandQueue) mayStart(t *ticket) bool {
	switch {
	case len(q.running) == 0:
		return true
	case !t.commandSucceeded || len(q.running) >= maxParallelRuns:
		return false
	case t.invocationSucceeded:
		return true
	}

	// Other arguments may need another login, which must not be opened twice either.
	return !slices.ContainsFunc(q.running, func(other *ticket) bool { return other.invocation == t.invocation })
}

// holds reports whether the failure keeps a run from starting.
func (f *failure) holds(run *pluginRun) bool {
	if run.renewedAt.After(f.failedAt) || !f.general && run.info != f.info {
		return false
	}

	until := f.until(run.lastKey)
	if f.heldOthers && run.context == f.context {
		until = until.Add(FirstPause) // the others go first, in case the plugin fails only for this cluster
	}
	return time.Now().Before(until)
}

func (f *failure) refuse(run *pluginRun) error {
	if run.context == f.context {
		return heldError{&PluginError{Plugin: run.name(), Why: f.why}}
	}

	f.heldOthers = true
	why := fmt.Sprintf("was not started, because for context %s it %s", f.context, f.why)
	return heldError{&PluginError{Plugin: run.name(), Why: why}}
}

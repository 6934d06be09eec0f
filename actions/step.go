package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fathom/cluster"
	goroutines "fathom/internal/run"
)

// Step is one request of an action that needs several. Like any action, it reads the current state before it sends.
type Step struct {
	Title  string // in the imperative, with its object: "Defragment etcd-2"; untrusted text
	Verb   string // like Action.Verb
	Target Target // what it changes; if zero, the action's target
	// Do and Verify are like those of an Action.
	Do      func(ctx context.Context, c *cluster.Cluster, r Request) (message string, err error)
	Verify  func(ctx context.Context, c *cluster.Cluster, r Request) (Status, string, error)
	Timeout time.Duration // of Do; 0 means 15 s
	Expect  time.Duration // estimated duration; 0 if short or unknown
	// Together means that the step runs at the same time as its neighbours that say so too. If one of them fails, the others still end.
	Together bool
	// Optional means that the run goes on if the server rejects the step, and fails at its end. It excludes Together.
	Optional bool
	// Summarizes, on the last step, makes its message that of the whole run if that succeeds.
	Summarizes bool
}

// Plan reads the current state and returns the steps for a request. An action without Steps has one step. The error is
// a *[Refusal], a *[ConflictError], or a failed read. Plan changes nothing.
func (a Action) Plan(ctx context.Context, c *cluster.Cluster, r Request) ([]Step, error) {
	if a.Steps == nil {
		return []Step{{Title: a.Title, Verb: a.Verb, Target: r.Target, Do: a.Do, Verify: a.Verify, Timeout: a.Timeout, Expect: a.expect(r.Target)}}, nil
	}
	steps, err := a.Steps(ctx, c, r)
	if err != nil {
		return nil, err
	}
	for i := range steps {
		if steps[i].Target.Kind == "" {
			steps[i].Target = r.Target
		}
	}
	return steps, nil
}

func (a Action) expect(t Target) time.Duration {
	if a.Expect == nil {
		return 0
	}
	return a.Expect(t)
}

// Phase is the phase of a step.
type Phase uint8

// The phases of a step.
const (
	Waiting Phase = iota
	Running
	Ended
)

// StepProgress is the progress of one request in a run, either on one of several targets or as one of several steps.
type StepProgress struct {
	Title  string // untrusted text
	Phase  Phase
	Began  time.Time
	Took   time.Duration // set when it has ended
	Expect time.Duration // 0 if unknown
	// Doing says what a running request is doing, as untrusted text. Done is how many bytes out of Total are done.
	// Total is 0 if that is unknown.
	Doing       string
	Done, Total int64
	// Status and Message are those of its outcome, set when it has ended. Message is untrusted text.
	Status  Status
	Message string
}

// Progress is the progress of a run. It is immutable.
type Progress struct {
	Gen      uint64 // increases with every change
	Steps    []StepProgress
	Stopping bool // Stop was called, so no further step will start
}

// tracker keeps the progress of one run.
type tracker struct {
	mu   sync.Mutex
	cur  Progress // changed in place: a run may have thousands of steps
	seen Progress // the latest copy that was handed out
}

func (t *tracker) change(fn func(p *Progress)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cur.Gen++
	fn(&t.cur)
}

func (t *tracker) plan(steps []StepProgress) {
	t.change(func(p *Progress) { p.Steps = steps })
}

func (t *tracker) begin(i int) {
	t.change(func(p *Progress) { p.Steps[i].Phase, p.Steps[i].Began = Running, time.Now() })
}

// tellEvery is the shortest time between two updates of the progress within a step, except for the first and last.
const tellEvery = 100 * time.Millisecond

// teller returns the function with which Do reports the progress of step i.
func (t *tracker) teller(i int) func(doing string, done, total int64) {
	var last time.Time
	was := ""
	return func(doing string, done, total int64) {
		if doing == was && done != total && time.Since(last) < tellEvery {
			return
		}
		last, was = time.Now(), doing
		t.change(func(p *Progress) {
			s := &p.Steps[i]
			s.Doing, s.Done, s.Total = doing, done, total
		})
	}
}

func (t *tracker) end(i int, o Outcome) {
	t.change(func(p *Progress) {
		s := &p.Steps[i]
		s.Phase, s.Status, s.Message, s.Took = Ended, o.Status, o.Message, o.Took
		if s.Expect <= 0 || o.Status != Done || o.Took <= 0 {
			return
		}
		for j := i + 1; j < len(p.Steps); j++ { // the speed so far is a better estimate for these disks than the initial guess
			p.Steps[j].Expect = time.Duration(float64(p.Steps[j].Expect) * float64(o.Took) / float64(s.Expect))
		}
	})
}

func (t *tracker) get() Progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen.Gen != t.cur.Gen {
		t.seen = t.cur
		t.seen.Steps = slices.Clone(t.cur.Steps)
	}
	return t.seen
}

// Progress returns how far the run has come. It never blocks, so it can be called while drawing.
func (c *Confirmation) Progress() Progress { return c.track.get() }

// Stop ends the run after the current request. That request is not interrupted, because it cannot be undone.
func (c *Confirmation) Stop() { c.track.change(func(p *Progress) { p.Stopping = true }) }

func (c *Confirmation) stopping() bool {
	c.track.mu.Lock()
	defer c.track.mu.Unlock()
	return c.track.cur.Stopping
}

// steps performs an action that needs several requests on its target.
func (r *Runner) steps(ctx context.Context, c *Confirmation, t Target) Outcome {
	run := newRequest(c, t)
	return r.withJournal(ctx, c.action, run, nil, func(ctx context.Context) Outcome { return r.stepByStep(ctx, c, run) })
}

// planFor is the timeout for the reads before the first step.
const planFor = 15 * time.Second

func (a Action) planTimeout() time.Duration { return max(planFor, a.PreviewTimeout) }

func (r *Runner) stepByStep(ctx context.Context, c *Confirmation, run Request) (o Outcome) {
	planCtx, cancel := context.WithTimeout(ctx, c.action.planTimeout())
	steps, err := c.action.Plan(planCtx, r.cluster, run)
	cancel()

	// The check follows the plan, so that it sees all that the plan has. A new fact also explains a new refusal.
	if _, isRefused := errors.AsType[*Refusal](err); err == nil || isRefused {
		err = cmp.Or(r.recheck(ctx, c, 0), err)
	}
	if err != nil {
		return r.freeze(ctx, c, run, OutcomeOf(Unsent(err)))
	}
	if forbidden, mustName := r.restrictedSteps(c.action, run.Target, steps); forbidden != "" || mustName != "" && !run.named {
		return Outcome{Status: Denied, Message: cmp.Or(forbidden, notNamed+mustName)}
	}
	c.track.plan(waiting(steps))
	r.noteRunning(c, targetsOf(run.Target, steps))
	var rejected []string
	for i, n := 0, 0; i < len(steps); i = n {
		left := fmt.Sprintf("%d of %d steps completed", i, len(steps))
		switch {
		case ctx.Err() != nil:
			o.Status, o.Message = Stopped, left+"; fathom is shutting down. Not started: "+steps[i].Title
			return o
		case c.stopping():
			o.Status, o.Message = Stopped, left+"; stopped by the user. Not started: "+steps[i].Title
			return o
		}
		for n = i + 1; n < len(steps) && steps[i].Together && steps[n].Together; {
			n++
		}
		did := r.together(ctx, c, run, steps, i, n)
		o.Steps = append(o.Steps, did...)
		if _, answered := AnswerOf(did[0].cause); steps[i].Optional && answered && did[0].Status != Done {
			rejected = append(rejected, fmt.Sprintf("%s: %s", steps[i].Title, did[0].Message))
		} else if bad := slices.IndexFunc(did, func(d Outcome) bool { return d.Status != Done }); bad >= 0 {
			done := i
			for _, d := range did {
				if d.Status == Done {
					done++
				}
			}
			o.Status, o.Message = did[bad].Status, fmt.Sprintf("%d of %d steps completed; %q (%s): %s", done, len(steps), steps[i+bad].Title, did[bad].Status, did[bad].Message)
			return o
		}
		if bad := slices.IndexFunc(did, func(d Outcome) bool { return d.unwritten }); bad >= 0 {
			o.Status, o.Message = Stopped, fmt.Sprintf("%d of %d steps completed; stopped, because the journal cannot be written: %s", n, len(steps), did[bad].Message)
			return o
		}
	}
	if len(rejected) > 0 {
		o.Status = Failed
		o.Message = fmt.Sprintf("%s: %d of %d steps were rejected. Fix the errors and retry\n%s\n%s",
			c.action.Title, len(rejected), len(steps), strings.Join(rejected, "\n"), o.Steps[len(o.Steps)-1].Message)
		return o
	}

	if last := len(steps) - 1; last >= 0 && steps[last].Summarizes {
		o.Status = Done
		o.Message = o.Steps[last].Message
		return o
	}

	o.Status, o.Message = Done, fmt.Sprintf("%s: %d steps completed", c.action.Title, len(steps))
	if len(steps) == 1 {
		o.Message = c.action.Title + ": done"
	}
	if n := len(o.Steps); n > 0 {
		o.Message += "; " + o.Steps[n-1].Message
	}
	return o
}

// together performs the steps from one to another, not including the latter, at the same time.
func (r *Runner) together(ctx context.Context, c *Confirmation, run Request, steps []Step, from, to int) []Outcome {
	did := make([]Outcome, to-from)
	if to-from == 1 {
		did[0] = r.step(ctx, c, run, steps, from)
		return did
	}
	var ended sync.WaitGroup
	var failed atomic.Pointer[goroutines.Panic]
	group := goroutines.NewGroup(ctx, func(p goroutines.Panic) { failed.Store(&p) })
	for i := from; i < to; i++ {
		ended.Add(1)
		group.Go(steps[i].Title, func(ctx context.Context) {
			defer ended.Done()
			did[i-from] = r.step(ctx, c, run, steps, i)
		})
	}
	ended.Wait()
	group.Stop()
	if p := failed.Load(); p != nil { // for the owner of this goroutine
		panic(fmt.Sprintf("%s: %v\n%s", p.Name, p.Value, p.Stack))
	}
	return did
}

func (r *Runner) step(ctx context.Context, c *Confirmation, run Request, steps []Step, i int) Outcome {
	s := steps[i]
	req := newRequest(c, s.Target)
	req.tell, req.allowed = c.track.teller(i), true
	notes := map[string]string{annotationRun: run.AuditID, annotationStep: fmt.Sprintf("%d/%d %s", i+1, len(steps), s.Title)}
	a := c.action
	a.Verb, a.Do, a.Verify, a.Timeout = s.Verb, s.Do, s.Verify, s.Timeout
	c.track.begin(i)
	did := r.withJournal(ctx, a, req, notes, func(ctx context.Context) Outcome { return r.performUndoably(ctx, c, a, req) })
	c.track.end(i, did)
	if s.Target.id() != run.Target.id() {
		r.noteDone(c, s.Target)
	}
	return did
}

func targetsOf(whole Target, steps []Step) []Target {
	targets := []Target{whole}
	for _, s := range steps {
		targets = append(targets, s.Target)
	}

	return targets
}

func waiting(steps []Step) []StepProgress {
	out := make([]StepProgress, len(steps))
	for i, s := range steps {
		out[i] = StepProgress{Title: s.Title, Expect: s.Expect}
	}
	return out
}

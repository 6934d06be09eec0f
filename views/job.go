package views

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/internal/coverage"
	"fathom/internal/safe"
	"fathom/internal/stall"
	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// Job describes work in the background. With only What, it takes as long as it needs, and its result is a message to the screen.
type Job struct {
	What string // the name of its goroutine
	// For is the pane that reads. The result goes to its Update, and the context ends after [Env.Patience].
	For pane.Pane
	// Reads, if not nil, are the pane's earlier reads, which this one cancels and then waits for. They need For, and Late, which returns
	// the result for the pane if the job has not ended in time.
	Reads *Reads
	Late  func(error) tea.Msg
	// Awaited names what is read, if the user waits for it, as for a question. If that takes a while, the screen says so, and Esc cancels.
	Awaited string
}

const (
	lateAnswer = 500 * time.Millisecond // how long a read has after its timeout to return an error of its own
	silent     = 300 * time.Millisecond // how long the user waits before the screen says what for
)

// Go returns a command that runs fn in [Env.Group] and delivers its result. fn must return soon after its context has ended. A job that was
// cancelled has no result.
func (e *Env) Go(j Job, fn func(ctx context.Context) tea.Msg) tea.Cmd {
	if j.Reads != nil && (j.For == nil || j.Late == nil) { // at once, and not only when a read takes too long
		panic("a job with Reads needs For and Late")
	}
	t := &task{cancel: func() {}, ready: make(chan struct{})}
	ctx := context.WithValue(e.Group.Context(), taskKey{}, t)
	if j.For != nil {
		ctx, t.cancel = context.WithTimeout(ctx, e.patience())
	} else if j.Awaited != "" {
		ctx, t.cancel = context.WithCancel(ctx)
	}
	turn, answer := j.Reads.replace(t), make(chan tea.Msg, 1)
	work := func(context.Context) {
		if turn != nil {
			select {
			case turn <- struct{}{}:
				defer func() { <-turn }()
			case <-ctx.Done():
				return
			}
		}
		var msg tea.Msg
		defer func() { answer <- msg }() // also after a panic
		if msg = fn(ctx); !Ready(ctx) {
			msg = nil
		} else if j.For != nil {
			msg = pane.PaneMsg{To: j.For, Msg: msg}
		}
	}
	wait := func() tea.Msg {
		defer t.cancel()
		if j.Reads == nil {
			return <-answer
		}
		select {
		case msg := <-answer:
			if !errors.Is(ctx.Err(), context.Canceled) { // a stopped read may answer before this select begins
				return msg
			}
		case <-ctx.Done():
		}
		if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return nil
		}
		select {
		case msg := <-answer:
			return msg
		case <-time.After(lateAnswer):
			return pane.PaneMsg{To: j.For, Msg: j.Late(e.Overdue(ctx))}
		}
	}
	return func() tea.Msg {
		if !e.Group.Go(j.What, work) {
			return nil
		}
		if j.Awaited != "" {
			select {
			case <-t.ready:
			case <-time.After(silent):
				return pane.WaitMsg{Text: safe.Sprintf("reading %s…; Esc cancels", j.Awaited), Over: t.over, GiveUp: t.giveUp, Then: wait}
			}
		}
		return wait()
	}
}

// task is a job in progress.
type task struct {
	cancel     context.CancelFunc
	formatting atomic.Bool // the data has arrived and is being formatted
	state      atomic.Int32
	ready      chan struct{} // closed when the state becomes isRead
}

// States of a task.
const (
	beingRead int32 = iota
	isRead
	givenUp
)

type taskKey struct{}

func (t *task) over() bool { return t.state.Load() != beingRead }

func (t *task) giveUp() {
	if t.state.CompareAndSwap(beingRead, givenUp) {
		t.cancel()
	}
}

// Ready ends the user's wait for the job of ctx, such as before it opens an editor. It returns false if the user has cancelled it.
func Ready(ctx context.Context) bool {
	t, ok := ctx.Value(taskKey{}).(*task)
	if ok && t.state.CompareAndSwap(beingRead, isRead) {
		close(t.ready)
	}
	return !ok || t.state.Load() == isRead
}

// Formatting is called by a job once the servers have answered and only formatting remains.
func Formatting(ctx context.Context) {
	if t, ok := ctx.Value(taskKey{}).(*task); ok {
		t.formatting.Store(true)
	}
}

// Overdue returns the error of a job whose context has ended, and nil before that.
func (e *Env) Overdue(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	what := "request"
	if t, ok := ctx.Value(taskKey{}).(*task); ok && t.formatting.Load() {
		what = "formatting the response"
	}
	if stall.IsWatched(e.Group.Context()) && e.Group.Context().Err() != nil { // the command's limit, and not the job's
		return fmt.Errorf("%s %w", what, context.Cause(e.Group.Context()))
	}
	return fmt.Errorf("%s timed out after %v", what, e.patience().Round(time.Second))
}

// Then is the result of a job as what the pane does with it. Lists and documents call it in Update.
type Then func() tea.Cmd

// Reads are jobs of a pane of which only the newest counts, and only one runs at a time. The pane must call Stop when it is closed. The zero
// value is ready to use.
type Reads struct {
	now  *task         // the newest read, or nil
	turn chan struct{} // a semaphore for one read
}

// replace cancels the newest read in favour of t, and returns the semaphore.
func (r *Reads) replace(t *task) chan struct{} {
	if r == nil {
		return nil
	}
	r.Stop()
	if r.now = t; r.turn == nil {
		r.turn = make(chan struct{}, 1)
	}
	return r.turn
}

// Stop cancels the newest read. The pane gets no answer.
func (r *Reads) Stop() {
	if r.now != nil {
		r.now.cancel()
		r.now = nil
	}
}

// Doing says whether the newest read is still reading or already formatting.
func (r *Reads) Doing() string {
	if r.now != nil && r.now.formatting.Load() {
		return "formatting"
	}
	return "reading"
}

// Final is an error that is an answer, such as that something does not exist. Reading again would not change it.
type Final string

func (f Final) Error() string { return string(f) }

// ReadState returns the state of data that is read on request. at is the time of the last success, and err the error of the last attempt.
func ReadState(at time.Time, err error) feed.State {
	switch denied := apierrors.APIStatus(nil); {
	case apierrors.IsForbidden(err) && errors.As(err, &denied) && denied.Status().Details != nil && at.IsZero():
		return feed.State{Phase: feed.Denied, Verb: "read", Resource: denied.Status().Details.Kind, Why: err.Error()}
	case errors.Is(err, coverage.ErrNotCollected) && apierrors.IsMethodNotSupported(err) && at.IsZero(): // no retry changes that
		return feed.State{Phase: feed.Unsupported, Why: err.Error(), Lacks: coverage.NotCollected, Collected: coverage.CollectedOf(err)}
	case err != nil && at.IsZero():
		return feed.State{Phase: feed.Connecting, Why: err.Error()}
	case err != nil:
		return feed.State{Phase: feed.Stale, Since: at, Why: err.Error()}
	case at.IsZero():
		return feed.State{Phase: feed.Connecting}
	}
	return feed.State{Phase: feed.Live, Since: at}
}

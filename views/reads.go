package views

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/ui/pane"
	"fathom/watchers/feed"
)

// Reads runs the reads of a pane, one at a time. A new read cancels the previous one. The pane must call Stop when it is closed. The zero
// value is ready to use.
type Reads struct {
	now  *read         // the newest read, or nil
	turn chan struct{} // a semaphore for one read
}

// read is a read in progress.
type read struct {
	cancel     context.CancelFunc
	formatting atomic.Bool // the data has arrived and is being formatted
}

type readKey struct{}

// Formatting is called by a function that reads, once the servers have answered and only formatting remains.
func Formatting(ctx context.Context) {
	if r, ok := ctx.Value(readKey{}).(*read); ok {
		r.formatting.Store(true)
	}
}

// lateAnswer is how long a read has after its timeout to return an error of its own.
const lateAnswer = 500 * time.Millisecond

// Begin returns a command that calls fn and passes the result to the pane's Update. fn must return soon after its context has ended,
// which happens after [Env.Patience], when the pane is closed, and with the next read. If it does not return, the pane gets the result of
// late, and the next read waits.
func (r *Reads) Begin(e *Env, to pane.Pane, what string, fn func(ctx context.Context) any, late func(error) any) tea.Cmd {
	r.Stop()
	if r.turn == nil {
		r.turn = make(chan struct{}, 1)
	}
	ctx, cancel := context.WithTimeout(e.Group.Context(), e.patience())
	now, turn := &read{cancel: cancel}, r.turn
	r.now = now
	ctx = context.WithValue(ctx, readKey{}, now)
	return func() tea.Msg {
		defer cancel()
		answer := make(chan any, 1)
		e.Group.Go(what, func(context.Context) {
			select {
			case turn <- struct{}{}:
				defer func() { <-turn }()
				answer <- fn(ctx)
			case <-ctx.Done():
			}
		})
		select {
		case a := <-answer:
			return pane.PaneMsg{To: to, Msg: a}
		case <-ctx.Done():
		}
		if !errors.Is(ctx.Err(), context.DeadlineExceeded) { // it was cancelled, so the pane does not expect an answer
			return nil
		}
		t := time.NewTimer(lateAnswer)
		defer t.Stop()
		select {
		case a := <-answer:
			return pane.PaneMsg{To: to, Msg: a}
		case <-t.C:
			return pane.PaneMsg{To: to, Msg: late(e.Overdue(ctx))}
		}
	}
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

// Overdue returns the error of a read whose context has ended, and nil before that.
func (e *Env) Overdue(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	what := "reading it"
	if r, ok := ctx.Value(readKey{}).(*read); ok && r.formatting.Load() {
		what = "it was read, but making it readable"
	}
	return fmt.Errorf("%s takes longer than %v, so it was given up", what, e.patience().Round(time.Second))
}

// Final is an error that is an answer, such as that something does not exist. Reading again would not change it.
type Final string

func (f Final) Error() string { return string(f) }

// ReadState returns the state of data that is read on request. at is the time of the last success, and err the error of the last attempt.
func ReadState(at time.Time, err error) feed.State {
	switch denied := apierrors.APIStatus(nil); {
	case apierrors.IsForbidden(err) && errors.As(err, &denied) && denied.Status().Details != nil && at.IsZero():
		return feed.State{Phase: feed.Denied, Verb: "read", Resource: denied.Status().Details.Kind, Why: err.Error()}
	case err != nil && at.IsZero():
		return feed.State{Phase: feed.Connecting, Why: err.Error()}
	case err != nil:
		return feed.State{Phase: feed.Stale, Since: at, Why: err.Error()}
	case at.IsZero():
		return feed.State{Phase: feed.Connecting}
	}
	return feed.State{Phase: feed.Live, Since: at}
}

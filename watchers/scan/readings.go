package scan

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"

	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/watchers"
)

// Readings is what an answer reads besides its lists, such as something of each node: a few at a time, and a little with each answer.
// The gaps of a read are recorded with every answer that uses its result.
type Readings[T any] struct {
	Read    func(ctx context.Context, name string) (T, error) // nil: nothing can be read
	Every   time.Duration                                     // 0: only once, and again on request
	AtOnce  int
	Timeout time.Duration
	Alike   bool  // if the first may not be read, none may
	Denied  error // that refusal

	// Resource names what Read gets without a [watchers.Reader]. If it is set, Read's errors are gaps too.
	Resource string
	Optional bool // these gaps only warn

	known   map[string]*Reading[T]
	running map[string]bool
	done    chan *Reading[T] // has room for all that are running
}

// Reading is the result of one read.
type Reading[T any] struct {
	Value T
	Err   error
	Why   string // Err in words, which take too long to find for every answer
	At    time.Time
	name  string
	gaps  []coverage.Gap
	due   time.Time // zero if the read was stopped
	anew  bool      // the user has asked for it again
	retry bool      // nobody has answered, which may pass
}

// readRetry is when a read is repeated that has got no answer.
const readRetry = 20 * time.Second

// Of returns what was read last, or nil.
func (r *Readings[T]) Of(name string) *Reading[T] { return r.known[name] }

// start reads in the background.
func (r *Readings[T]) start(ctx context.Context, l Lists, name string) {
	read, done := r.Read, r.done
	r.running[name] = true
	l.Group.Go("reading for an answer", func(context.Context) {
		timed, cancel := context.WithTimeout(ctx, r.Timeout)
		defer cancel()

		tracked, ledger := coverage.Track(timed)
		b := &Reading[T]{name: name, At: time.Now()}
		if b.Value, b.Err = read(tracked, name); b.Err != nil {
			b.Why = watchers.Explain(b.Err)
		}
		r.recordError(tracked, b.Err)
		b.gaps = ledger.Gaps()

		switch b.retry = cluster.IsDisconnected(b.Err) || errors.Is(b.Err, context.DeadlineExceeded); {
		case ctx.Err() != nil:
		case b.retry:
			b.due = time.Now().Add(readRetry)
		default:
			b.due = time.Now().Add(max(r.Every, scanShare*time.Since(b.At)))
		}
		done <- b
	})
}

func (r *Readings[T]) recordError(ctx context.Context, err error) {
	if err == nil || r.Resource == "" {
		return
	}

	gap := watchers.GapOf(r.Resource, err)
	gap.Optional = r.Optional
	coverage.Record(ctx, gap)
}

// readSome reads until all are read or a second has passed.
func (r *Readings[T]) readSome(ctx context.Context, l Lists, due []string) {
	for over := time.After(time.Second); r.Read != nil && r.Denied == nil; {
		for ; len(due) > 0 && len(r.running) < min(r.AtOnce, 1+len(r.known)); due = due[1:] { // the first alone, in case it is refused
			r.start(ctx, l, due[0])
		}
		if len(r.running) == 0 {
			return
		}
		select {
		case b := <-r.done:
			delete(r.running, b.name)
			if r.Alike && len(r.known) == 0 && apierrors.IsForbidden(b.Err) {
				r.Denied = b.Err
			} else if was := r.known[b.name]; l.Stale && b.Err != nil && was != nil && was.Err == nil { // it stays, with its age
				was.due, was.retry, was.anew = time.Now().Add(readRetry), true, false
			} else if !b.due.IsZero() {
				r.known[b.name] = b
			}
		case <-over:
			return
		case <-ctx.Done():
			return
		}
	}
}

// Turn reads for a second at most. A slower read goes on, and a later turn takes its result. left is how many are still awaited.
func (r *Readings[T]) Turn(ctx context.Context, l Lists, names []string) (left int, oldest time.Time) {
	if r.done == nil {
		r.known, r.running, r.done = map[string]*Reading[T]{}, map[string]bool{}, make(chan *Reading[T], r.AtOnce)
	}
	if l.Afresh {
		r.Denied = nil
		for _, b := range r.known {
			b.anew = true
		}
	}
	due := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		b := r.known[name]
		return r.running[name] || b != nil && !b.anew && (r.Every == 0 && !b.retry || time.Now().Before(b.due))
	})
	dueAt := func(name string) time.Time { return ptr.Deref(r.known[name], Reading[T]{}).due }
	slices.SortStableFunc(due, func(a, b string) int { return dueAt(a).Compare(dueAt(b)) }) // so that the last ones get their turn
	r.readSome(ctx, l, due)
	r.recordError(ctx, r.Denied)

	for _, name := range names {
		b := r.known[name]
		if b != nil {
			coverage.Record(ctx, b.gaps...)
		}
		if (b == nil || b.anew) && r.Read != nil && r.Denied == nil {
			left++
		}
		if b != nil && (oldest.IsZero() || b.At.Before(oldest)) {
			oldest = b.At
		}
	}
	return left, oldest
}

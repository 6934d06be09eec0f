package scan

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"

	"fathom/watchers"
)

// Readings is what an answer reads besides its lists, such as something of each node: a few at a time, and a little with each answer.
type Readings[T any] struct {
	Read    func(ctx context.Context, name string) (T, error) // nil: nothing can be read
	Every   time.Duration                                     // 0: only once, and again on request
	AtOnce  int
	Timeout time.Duration
	Alike   bool  // if the first may not be read, none may
	Denied  error // that refusal
	known   map[string]*Reading[T]
}

// Reading is the result of one read.
type Reading[T any] struct {
	Value T
	Err   error
	Why   string // Err in words, which take too long to find for every answer
	At    time.Time
	due   time.Time
}

// Of returns what was read last, or nil.
func (r *Readings[T]) Of(name string) *Reading[T] { return r.known[name] }

// Turn reads for about a second. left is how many have never been read.
func (r *Readings[T]) Turn(ctx context.Context, l Lists, names []string) (left int, oldest time.Time) {
	if r.known == nil || l.Afresh {
		r.known, r.Denied = map[string]*Reading[T]{}, nil
	}
	due := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return r.known[name] != nil && (r.Every == 0 || time.Now().Before(r.known[name].due))
	})
	dueAt := func(name string) time.Time { return ptr.Deref(r.known[name], Reading[T]{}).due }
	slices.SortStableFunc(due, func(a, b string) int { return dueAt(a).Compare(dueAt(b)) }) // so that the last ones get their turn
	for began := time.Now(); len(due) > 0 && r.Read != nil && r.Denied == nil && time.Since(began) < time.Second; {
		batch := make([]Reading[T], min(len(due), r.AtOnce, 1+len(r.known))) // the first alone, in case it is refused
		var g errgroup.Group
		for i := range batch {
			g.Go(func() error {
				ctx, cancel := context.WithTimeout(ctx, r.Timeout)
				defer cancel()
				b := &batch[i]
				b.At = time.Now()
				if b.Value, b.Err = r.Read(ctx, due[i]); b.Err != nil {
					b.Why = watchers.Explain(b.Err)
				}
				b.due = time.Now().Add(max(r.Every, scanShare*time.Since(b.At)))
				return b.Err
			})
		}
		if err := g.Wait(); ctx.Err() != nil {
			break
		} else if r.Alike && len(r.known) == 0 && apierrors.IsForbidden(err) {
			r.Denied = err
			break
		}
		for i := range batch {
			r.known[due[i]] = &batch[i]
		}
		due = due[len(batch):]
	}
	for _, name := range names {
		if b := r.known[name]; b == nil && r.Read != nil && r.Denied == nil {
			left++
		} else if b != nil && (oldest.IsZero() || b.At.Before(oldest)) {
			oldest = b.At
		}
	}
	return left, oldest
}

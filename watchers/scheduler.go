package watchers

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/cluster"
	"fathom/internal/run"
)

const (
	// MostListsAtOnce limits the lists that fathom sends by itself, with those that begin a watch.
	MostListsAtOnce = 16
	// untriedLists is the limit until one list has ended, since a user with few rights would have all of them refused.
	untriedLists = 4
)

type backgroundKey struct{}

// InBackground marks reads that take their turn in the hub's scheduler. Other reads never wait.
func InBackground(ctx context.Context) context.Context {
	return context.WithValue(ctx, backgroundKey{}, true)
}

func isInBackground(ctx context.Context) bool { return ctx.Value(backgroundKey{}) != nil }

// ListsAtOnce returns how many kinds are worth reading in parallel. A file has no round trips to hide, and etcd is read
// while the cluster is in trouble.
func (h *Hub) ListsAtOnce() int {
	if h = h.Lowest(); h.Offers().Has(APIServer) && h.api != nil {
		return MostListsAtOnce
	}

	return 1
}

// scheduler admits the background lists of an API server, in the order in which they are asked for.
type scheduler struct {
	turns *semaphore.Weighted
	widen func()

	mu        sync.Mutex
	heldUntil time.Time
	throttles int // consecutive pauses
}

func newScheduler() *scheduler {
	const turns = MostListsAtOnce - maxLists

	s := &scheduler{turns: semaphore.NewWeighted(turns)}
	s.turns.TryAcquire(turns - untriedLists)
	s.widen = sync.OnceFunc(func() { s.turns.Release(turns - untriedLists) })

	return s
}

// admit waits for a turn. Call done with the outcome of the request.
func (s *scheduler) admit(ctx context.Context) (done func(error), err error) {
	if err := s.turns.Acquire(ctx, 1); err != nil {
		return nil, err
	}

	for pause := s.pause(); pause > 0; pause = s.pause() {
		if !run.Sleep(ctx, pause, nil) {
			s.turns.Release(1)
			return nil, ctx.Err()
		}
	}

	return s.end, nil
}

func (s *scheduler) pause() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()

	return time.Until(s.heldUntil)
}

// end holds back all lists after a 429 of API priority and fairness, which counts them together.
func (s *scheduler) end(err error) {
	defer s.turns.Release(1)
	defer s.widen()

	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case time.Now().Before(s.heldUntil): // it was sent before the pause
	case apierrors.IsTooManyRequests(err) && !isCacheUnready(err):
		s.heldUntil = time.Now().Add(pauseAfter429(err, s.throttles))
		s.throttles++
	case err == nil:
		s.throttles = 0
	}
}

// isCacheUnready is true of the 429 with which the watch cache of one resource answers while it is filled (KEP-4568).
// With a broken conversion webhook, that lasts.
func isCacheUnready(err error) bool {
	return apierrors.IsTooManyRequests(err) && cluster.IsStorageFailure(err)
}

// pauseAfter429 takes the number of those that came directly before.
func pauseAfter429(err error, earlier int) time.Duration {
	seconds, _ := apierrors.SuggestsClientDelay(err)
	pause := max(time.Duration(seconds)*time.Second, throttleFloor<<min(earlier, throttleSteps))

	return min(pause, throttleCap)
}

// list sends a request in its turn, and again after a 429.
func (s *scheduler) list(ctx context.Context, request func() (Page, error)) (Page, error) {
	for tries := 0; ; tries++ {
		done, err := s.admit(ctx)
		if err != nil {
			return Page{}, err
		}

		page, err := request()
		done(err)

		if !apierrors.IsTooManyRequests(err) || tries == throttleSteps {
			return page, err
		}
		if isCacheUnready(err) && !run.Sleep(ctx, pauseAfter429(err, tries), nil) {
			return Page{}, ctx.Err()
		}
	}
}

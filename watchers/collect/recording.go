package collect

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// recording is a directory into which the history is written too.
type recording struct {
	dir     string
	limits  versions.Limits
	cluster string // only for the scheduler's goroutine

	store   atomic.Pointer[versions.Store] // nil until the cluster is identified
	size    atomic.Int64
	follows atomic.Bool // another process writes it

	ended context.Context // its cause says why this process does not write it
	end   context.CancelCauseFunc
}

// Record makes the collector write a directory too. Call it once. The result ends when the writing does: with
// [context.Canceled] as its cause if the collection was stopped.
// If another process writes it, a collector with a history in memory reads along, and takes over when that process ends.
func (c *Collector) Record(dir string, limits versions.Limits) context.Context {
	r := &recording{dir: dir, limits: limits}
	r.ended, r.end = context.WithCancelCause(context.Background())
	c.recording.Store(r)

	if c.options.API == nil {
		r.fail(watchers.ErrNoKube)
	}

	c.group.Go("closing the recording", func(ctx context.Context) {
		<-ctx.Done()

		c.running.Lock()
		defer c.running.Unlock()

		if r.end(nil); r.store.Load() != nil {
			r.store.Load().Close()
		}
	})

	return r.ended
}

// DescribeRecording returns a phrase on the recording, or "" if there is none. failed means that it has stopped by itself,
// or is incomplete.
// The collector may be nil.
func (c *Collector) DescribeRecording() (text string, failed bool) {
	if c == nil || c.recording.Load() == nil {
		return "", false
	}

	switch r := c.recording.Load(); {
	case context.Cause(r.ended) == context.Canceled:
		return "", false
	case r.ended.Err() != nil:
		return context.Cause(r.ended).Error(), true
	case r.follows.Load():
		return "reading " + r.dir + ", which another fathom records", false
	case r.store.Load() == nil:
		return "waiting for the API server to record to " + r.dir, false
	case r.store.Load().Overflowed():
		return "some objects do not fit the recording in " + r.dir + ": raise --record-max-size", true
	default:
		return fmt.Sprintf("recording to %s (%s)", r.dir, figure.Bytes(r.size.Load())), false
	}
}

// IsRecording reports whether this process writes a recording now.
func (c *Collector) IsRecording() bool {
	r := c.recording.Load()
	return r != nil && r.ended.Err() == nil && r.store.Load() != nil && !r.follows.Load()
}

// AwaitRecording waits a moment until [Collector.Stores] has the recording, if there is one. The collector may be nil.
func (c *Collector) AwaitRecording(ctx context.Context) {
	if c == nil || c.recording.Load() == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	for r := c.recording.Load(); r.store.Load() == nil && r.ended.Err() == nil && ctx.Err() == nil; {
		run.Sleep(ctx, 20*time.Millisecond, nil)
	}
}

// attachRecording opens the recording, or tries to take it over. The cluster must have been identified.
func (s *scheduler) attachRecording(ctx context.Context) error {
	r := s.recording.Load()
	if r == nil || r.ended.Err() != nil || r.store.Load() != nil && !r.follows.Load() {
		return nil
	}

	if r.cluster == "" {
		var err error
		if r.cluster, err = s.identifyFor(ctx, r.dir); err != nil {
			return err
		}
	}
	if r.cluster == "" {
		r.fail(errors.New("forbidden: needs get on namespace kube-system, or on the one that a tenant's recording is tied to"))
		return nil
	}

	store, err := versions.Record(r.dir, r.cluster, r.limits)
	switch {
	case err == nil:
		store.Flush(time.Now()) // it goes on from the last state now, before a list is compared with that
		err = store.Err()
		s.teachPasswords(ctx, store)
		s.listAllAgain()
		r.follows.Store(false)
	case !errors.Is(err, versions.ErrLocked) || s.options.Memory.Size == 0:
	case r.follows.Swap(true):
		return nil
	default:
		store, err = versions.OpenRecording(r.dir, r.cluster)
	}

	if store != nil {
		if reader := r.store.Swap(store); reader != nil {
			reader.Close()
		}
		for _, st := range s.streams {
			store.Lose(st.Stream, time.Time{}, "")
		}
	}

	r.fail(err)
	return nil
}

// identifyFor identifies the cluster by the namespace that an existing recording is tied to.
func (s *scheduler) identifyFor(ctx context.Context, dir string) (string, error) {
	recorded := versions.ClusterOf(dir)
	if recorded == "" || recorded == s.identity {
		return s.identity, nil
	}

	if namespace, _, isTenants := strings.Cut(recorded, "/"); isTenants {
		return identify(ctx, s.options.API, namespace)
	}
	return identify(ctx, s.options.API, metav1.NamespaceSystem)
}

// check is called after each flush.
func (r *recording) check() {
	if r == nil || r.store.Load() == nil {
		return
	}

	store := r.store.Load()
	if !store.IsWriter() {
		_ = store.Refresh() // then it ends where it was last read
		return
	}

	r.size.Store(store.Size())
	r.fail(store.Err())
}

// fail stops the writing, unless err is nil.
func (r *recording) fail(err error) {
	if r == nil || err == nil {
		return
	}

	switch pathErr, ok := errors.AsType[*fs.PathError](err); {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		err = errors.New("the disk is full. The recording is still readable; free space or lower --record-max-size, and restart")
	case errors.Is(err, versions.ErrTooSmall):
		err = fmt.Errorf("%w: raise --record-max-size", err)
	case errors.Is(err, versions.ErrLocked):
		err = fmt.Errorf("%w: stop it, or read the recording with --source", err)
	case ok:
		err = pathErr.Err
	}

	r.stop(fmt.Errorf("not recording to %s: %w", r.dir, err))
}

func (r *recording) stop(cause error) {
	if r == nil {
		return
	}

	if r.end(cause); r.store.Load() != nil {
		r.store.Load().Release()
	}
}

// identify returns NAMESPACE/UID of the first namespace that may be read, or "". For kube-system, it is only the UID.
func identify(ctx context.Context, api API, namespaces ...string) (string, error) {
	for _, name := range namespaces {
		if name == "" || name == ClusterScoped {
			continue
		}

		value, err := api.Get(ctx, kinds.Namespaces(), "", name)
		if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return "", err
		}

		namespace, err := watchers.Unstructured(value)
		if err != nil || name == metav1.NamespaceSystem {
			return string(namespace.GetUID()), err
		}
		return name + "/" + string(namespace.GetUID()), nil
	}

	return "", nil
}

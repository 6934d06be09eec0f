package collect

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/versions"
)

// recording is a directory into which the history is written too.
type recording struct {
	dir    string
	limits versions.Limits

	store   atomic.Pointer[versions.Store] // nil until the cluster is identified
	size    atomic.Int64
	follows atomic.Bool // another process writes it

	ended context.Context // its cause says why this process does not write it
	end   context.CancelCauseFunc
}

// Record makes the collector write a directory too. Call it once, before Collect. The result ends when the writing does: with
// [context.Canceled] as its cause if the collection was stopped. After [versions.ErrLocked], the recording is still read.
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

// DescribeRecording returns a phrase on the recording, or "" if there is none. failed means that it has stopped by itself.
// The collector may be nil.
func (c *Collector) DescribeRecording() (text string, failed bool) {
	if c == nil || c.recording.Load() == nil {
		return "", false
	}

	switch r := c.recording.Load(); {
	case context.Cause(r.ended) == context.Canceled:
		return "", false
	case r.follows.Load():
		return "reading " + r.dir + ", which another fathom records", false
	case r.ended.Err() != nil:
		return context.Cause(r.ended).Error(), true
	case r.store.Load() == nil:
		return "waiting for the API server to record to " + r.dir, false
	default:
		return fmt.Sprintf("recording to %s (%s)", r.dir, figure.Bytes(r.size.Load())), false
	}
}

func (r *recording) open(cluster string) {
	if r == nil || r.ended.Err() != nil || r.store.Load() != nil {
		return
	}
	if cluster == "" {
		r.fail(errors.New("forbidden: needs get on namespace kube-system, or on the recorded namespace, to identify the cluster"))
		return
	}

	store, err := versions.Record(r.dir, cluster, r.limits)
	if errors.Is(err, versions.ErrLocked) {
		if store, err = versions.OpenRecording(r.dir, cluster); err == nil {
			r.follows.Store(true)
			err = versions.ErrLocked
		}
	}

	if store != nil {
		store.Flush(time.Now()) // it goes on from the last state now, before a list is compared with that
		r.store.Store(store)
	}
	r.fail(err)
}

// check is called after each flush.
func (r *recording) check() {
	if r == nil || r.store.Load() == nil {
		return
	}

	store := r.store.Load()
	if r.follows.Load() {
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

// identify returns the UID of kube-system or, for a tenant, NAMESPACE/UID of the first of its own. It returns "" if all
// of these are forbidden.
func identify(ctx context.Context, api API, own []string) (string, error) {
	for _, name := range append([]string{metav1.NamespaceSystem}, own...) {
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

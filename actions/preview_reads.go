package actions

import (
	"context"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
)

// previewReads hands what the previews have read to the safety check. So the plan on screen and its facts are of the
// same version, and no target is read twice.
type previewReads struct {
	objects sync.Map // runtime.Object by key
}

type (
	recordingKey struct{}
	replayingKey struct{}
)

// recording leaves out targets that stand for thousands of objects, whose actions keep these themselves.
func (p *previewReads) recording(ctx context.Context, t Target) context.Context {
	if t.Several() {
		return ctx
	}

	return context.WithValue(ctx, recordingKey{}, p)
}

func (p *previewReads) replaying(ctx context.Context) context.Context {
	return context.WithValue(ctx, replayingKey{}, p)
}

// AsPreviewed calls read, except in the safety check of a confirmation whose preview has read the same key.
func AsPreviewed[T runtime.Object](ctx context.Context, key string, read func() (T, error)) (T, error) {
	if reads, ok := ctx.Value(replayingKey{}).(*previewReads); ok {
		if known, ok := reads.objects.Load(key); ok {
			return known.(T).DeepCopyObject().(T), nil
		}
	}

	object, err := read()
	if reads, ok := ctx.Value(recordingKey{}).(*previewReads); ok && err == nil {
		reads.objects.Store(key, object.DeepCopyObject())
	}

	return object, err
}

package podlogs

import (
	"bytes"
	"context"
	"maps"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/internal/coverage"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Every line is masked as it is read, so that no filter, search or output can tell what it hid.

// masked returns a text as it may be shown. If that differs, it keeps the original in the line.
func (l *Line) masked(secrets *mask.Stream, text []byte) []byte {
	masked := secrets.Line(text)
	l.Unmasked = ""
	if !bytes.Equal(masked, text) {
		l.Unmasked = string(text)
	}

	return masked
}

func (l *Line) size() int { return len(l.Text) + len(l.Unmasked) }

// learnPods reads the specs of some pods with one request, because their rows have no environment.
func learnPods(ctx context.Context, hub *watchers.Hub, opt SetOptions, pods []*kinds.PodRow) error {
	if opt.Masker == nil || len(pods) == 0 {
		return nil
	}

	wanted := map[string]bool{}
	common, _ := labels.ConvertSelectorToLabelsMap(string(pods[0].Labels)) // without any, all pods are listed
	for _, pod := range pods {
		wanted[watchers.NameOf(pod)] = true
		maps.DeleteFunc(common, func(name, value string) bool { return !pod.Labels.Has(name) || pod.Labels.Get(name) != value })
	}

	query := watchers.Query{GVR: kinds.Pods(), Namespace: opt.Namespace, Labels: common.String(), From: watchers.FromRequest, EachNamespace: true}
	read := hub.List(coverage.Untracked(ctx), query, watchers.AsTyped("Pod", nil, func(o watchers.Object) {
		if wanted[o.GetNamespace()+"/"+o.GetName()] {
			kinds.LearnPod(opt.Masker, o.(*corev1.Pod))
		}
	}))

	if coverage.LevelOf(read.Err) == coverage.Failed { // the list of rows has reported the other gaps
		return read.Err
	}
	return nil
}

// firstReads holds back the logs of a set until its first pods have been read, because one may log another's password.
type firstReads struct {
	left atomic.Int32
	done chan struct{}
}

// newFirstReads counts its caller as one read, so that it cannot end while pods are still being added.
func newFirstReads() (reads *firstReads, end func()) {
	reads = &firstReads{done: make(chan struct{})}
	return reads, reads.begin()
}

// begin returns the function to call when the read has ended.
func (r *firstReads) begin() (end func()) {
	r.left.Add(1)

	return sync.OnceFunc(func() {
		if r.left.Add(-1) == 0 {
			close(r.done)
		}
	})
}

// join begins a read. Its result ends it, and waits for the others.
func (r *firstReads) join() func(context.Context) {
	end := r.begin()

	return func(ctx context.Context) {
		end()
		run.Sleep(ctx, podTimeout, r.done)
	}
}

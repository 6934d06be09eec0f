package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

func TestWhatWaits(t *testing.T) {
	const (
		pod    = `{apiVersion: v1, kind: Pod, spec: {schedulerName: `
		closed = pod + `default-scheduler}, status: {phase: Pending,
			conditions: [{type: PodScheduled, status: "False", message: "0/3 nodes are available: `
		set = `{apiVersion: apps/v1, kind: ReplicaSet, status: {conditions: [{type: ReplicaFailure, status: "True", message: `
	)

	for manifest, waits := range map[string]bool{
		`{apiVersion: apps/v1, kind: Deployment, metadata: {generation: 2}, status: {observedGeneration: 1}}`: true,
		`{apiVersion: apps/v1, kind: Deployment, metadata: {generation: 2}, status: {observedGeneration: 2}}`: false,
		`{apiVersion: batch/v1, kind: Job, spec: {managedBy: kueue.x-k8s.io/multikueue}}`:                     false,

		set + `Unauthorized}]}}`:   true,
		set + `exceeded quota}]}}`: false,

		pod + `default-scheduler}, status: {phase: Pending}}`:                                                      true,
		closed + `1 node(s) had untolerated taint(s), 2 Too many pods. preemption"}]}}`:                            true,
		closed + `1 node(s) had untolerated taint(s), 2 Insufficient cpu."}]}}`:                                    false,
		pod + `volcano}, status: {phase: Pending}}`:                                                                false,
		pod + `default-scheduler}, status: {phase: Pending, conditions: [{type: PodScheduled, status: "False"}]}}`: false,
	} {
		object, _, err := scheme.Codecs.UniversalDeserializer().Decode([]byte("---\n"+manifest), nil, nil)
		if got := waitingOf(object); err != nil || (got.State != "") != waits {
			t.Errorf("%s: %+v, %v", manifest, got, err)
		}
	}
}

func TestBacklogIsReadToItsEndOrUnknown(t *testing.T) {
	for pages, want := range map[int]string{1: "1 <nil>", 3: "3 <nil>", mostPages + 1: "10 there are more than 5,000 Jobs"} {
		list := func(_ context.Context, options metav1.ListOptions) (*batchv1.JobList, error) {
			page := &batchv1.JobList{Items: make([]batchv1.Job, 1)}
			if len(options.Continue) < pages-1 {
				page.Continue = options.Continue + "+"
			}
			return page, nil
		}

		var objects int
		var failure error
		for object, err := range listAll(t.Context(), "Jobs", list, metav1.ListOptions{}) {
			if failure = err; object != nil {
				objects++
			}
		}
		if got := fmt.Sprint(objects, " ", failure); got != want {
			t.Errorf("%d pages: got %q, want %q", pages, got, want)
		}
	}
}

func TestStatStaysBelowTheHostRoot(t *testing.T) {
	outside, h := t.TempDir(), &Host{root: t.TempDir()}

	err := errors.Join(os.Mkdir(h.Path("/data"), 0o700), os.Symlink("/data", h.Path("/absolute")), os.Symlink(outside, h.Path("/out")),
		os.Symlink(filepath.Join("..", filepath.Base(outside)), h.Path("/up")), os.Symlink("loop", h.Path("/loop")))
	if err != nil {
		t.Fatal(err)
	}

	for name, exists := range map[string]bool{"/absolute": true, "/absolute/file": false, "/out": false, "/up": false} {
		if stat, ok := h.statPath(name); !ok || stat.Exists != exists {
			t.Errorf("%s: %+v", name, stat)
		}
	}
	if _, ok := h.statPath("/loop"); ok {
		t.Error("a loop of links has an answer")
	}
}

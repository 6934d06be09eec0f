package rollout

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"fathom/analysis/helm"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// Release is the newest revision of a Helm release. Its workloads alone do not tell how that ends: while a hook runs, or
// after one has failed, they are those of the revision before.
type Release struct {
	Targets []Target

	self      Target
	storage   kinds.Resource
	record    *kinds.Meta
	isPending atomic.Bool
}

// ReadRelease reads Helm's record of a release.
func ReadRelease(ctx context.Context, reader watchers.Reader, namespace, name string) (*Release, error) {
	storage, err := helm.Storage()
	if err != nil {
		return nil, err
	}

	r := &Release{self: Target{Of: helm.Releases, Namespace: namespace, Name: name}, storage: storage}
	unread := func(err error) error {
		return fmt.Errorf("reading %s needs list and get on %s: %s", r.self, storage.GVR.Resource, watchers.Explain(err))
	}

	history, err := helm.History(ctx, reader, storage, namespace, name)
	if err != nil {
		return nil, unread(err)
	}
	if len(history) == 0 {
		return nil, fmt.Errorf("%s not found; check the name and the namespace", r.self)
	}

	r.record = history[0]
	found := reader.Get(ctx, storage.GVR, namespace, r.record.Name)
	if !found.Found() {
		return nil, unread(found.Err)
	}

	decoded, err := helm.Decode(found.Object)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.self, err)
	}

	r.isPending.Store(isPending(r.record.Labels.Get("status")))
	objects, _ := helm.Objects(decoded.Manifest)

	for _, o := range objects {
		mask.Learn(ctx, o.Manifest.Object)

		if target, ok := TargetOf(o.Manifest, namespace); ok {
			target.IsBeingApplied = r.isPending.Load
			r.Targets = append(r.Targets, target)
		}
	}

	return r, nil
}

func isPending(status string) bool { return strings.HasPrefix(status, "pending-") }

// Follow waits for Helm's own result, and returns it. Call it beside those for the targets.
func (r *Release) Follow(ctx context.Context, reader watchers.Reader, report func(Step)) Step {
	const readEvery = 3 * time.Second

	status := r.record.Labels.Get("status")
	stepOf := func(of StepType) Step {
		step := r.self.step(of, fmt.Sprintf("revision %d has the status %s", helm.Revision(r.record), status))
		step.Revision = int64(helm.Revision(r.record))
		return step
	}

	if isPending(status) {
		report(stepOf(Progress))
	}
	for isPending(status) && run.Sleep(ctx, readEvery, nil) {
		if found := reader.Get(ctx, r.storage.GVR, r.record.Namespace, r.record.Name); found.Found() {
			status = found.Object.GetLabels()["status"]
		} else if found.Absent() {
			status = "uninstalled"
		}
	}
	if r.isPending.Load() && !isPending(status) {
		run.Sleep(ctx, readEvery, nil) // until the watches have Helm's last writes
		r.isPending.Store(false)
	}

	end := stepOf(End)
	switch {
	case isPending(status):
		end.Outcome = TimedOut
	case status == "deployed":
		end.Outcome = Complete
	case status == "superseded":
		end.Outcome = Superseded
	case strings.HasPrefix(status, "uninstall"):
		end.Outcome = Deleted
	default:
		end.Outcome = Failed
	}

	return end
}

package rollout

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis"
	"fathom/internal/mask"
	"fathom/internal/run"
)

// Batch is what is rolled out together.
type Batch struct {
	Targets []Target
	// Others are the manifests that are no targets. Namespace is for those that name none.
	Others    []*unstructured.Unstructured
	Namespace string
	// Release may be nil. Its targets and other objects are among those above.
	Release *Release
	// Masker has learned the manifests.
	Masker *mask.Exporter
}

// HasWorkloads reports whether there is anything to wait for.
func (b Batch) HasWorkloads() bool {
	return len(b.Targets) > 0 || b.Release != nil || slices.ContainsFunc(b.Others, isCustomWorkload)
}

// Summary is how a batch has ended.
type Summary struct {
	Ends []Step
	// Warnings are what may be wrong without failing a rollout, each with its object.
	Warnings []string
}

// Follow follows all workloads to their ends, and then judges the rest. It reports the steps one at a time, and a release's end last.
// A workload that ctx cancels has no end.
func (b Batch) Follow(ctx context.Context, service *diagnosis.Service, settle time.Duration, report func(Step)) (summary Summary) {
	var mu sync.Mutex
	take := func(step Step) {
		mu.Lock()
		defer mu.Unlock()

		if step.Type == End && ctx.Err() == context.Canceled { // a signal is no ending of the rollout
			return
		}
		if step.Type == End {
			summary.Ends = append(summary.Ends, step)
		}
		if step.Type == Warning && !step.isOfReading {
			summary.Warnings = append(summary.Warnings, step.Kind+" "+step.Name+": "+step.Message)
		}
		report(step)
	}

	hub := service.Hub()
	workloads, others := locateObjects(ctx, hub, b.Others, b.Namespace)

	var all []func()
	for _, target := range b.Targets {
		all = append(all, func() { take(Follow(ctx, service, target, settle, take)) })
	}
	for _, o := range workloads {
		o.Masker, o.release = b.Masker, b.Release
		all = append(all, func() { take(followCustomWorkload(ctx, service, o, settle, take)) })
	}

	var ofHelm Step
	if b.Release != nil {
		all = append(all, func() { ofHelm = b.Release.follow(ctx, service, b.Masker, take) })
	}

	run.Each(context.WithoutCancel(ctx), hub.Group(), len(all), all, func(follow func()) { follow() })

	for _, warning := range judgeOthers(ctx, service, others, b.Masker) {
		take(warning)
	}
	if b.Release != nil {
		b.Release.review(mask.Learning(ctx, b.Masker), hub, b.Masker, take)
		b.Release.warnOfSuccessor(ctx, hub, take)
		take(ofHelm)
	}

	return summary
}

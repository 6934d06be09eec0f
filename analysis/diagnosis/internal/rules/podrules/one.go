package podrules

import (
	"context"
	"slices"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/schedule"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// ReadExplanations lists what gives the cause of the fault of one object's pods, and returns the resources whose scans add to
// that. currentFault judges the object by what has been read so far.
func ReadExplanations(ctx context.Context, one *rules.One, currentFault func() *rules.Fault) (scans []kinds.Resource) {
	isStopping := func(p *kinds.PodRow) bool { return p.Class == kinds.PodTerminating }
	if i := slices.IndexFunc(one.Pods, isStopping); i >= 0 && currentFault() == nil { // its node may be lost
		readNode(ctx, one, one.Pods[i].Node)
	}

	if pod, isPod := one.Row.(*kinds.PodRow); isPod && one.Index.ScaleUpFor(pod, one.Facts.Now) == nil {
		readPendingReplicas(ctx, one, pod)
	}

	// Events tell which pods have the same fault, and whether a slow start has an error.
	startsSlowly := func(p *kinds.PodRow) bool { return p != one.Row && StartsSlowly(p, one.Facts.Now) }
	if len(one.Pods) > 1 && currentFault() != nil || slices.ContainsFunc(one.Pods, startsSlowly) {
		readEvents(ctx, one, "type=Warning,involvedObject.kind=Pod")

		if slices.ContainsFunc(one.Pods, func(p *kinds.PodRow) bool { return p.Restarts > 0 }) {
			readEvents(ctx, one, "reason=Killing")
		}
		readScaleUps(ctx, one)
	}

	fault := currentFault()
	if fault == nil {
		return nil
	}

	if pod := fault.PodRow; pod != nil {
		if pod != one.Row {
			events, _ := one.Facts.Hub.EventsAbout(ctx, "Pod", pod.Namespace, pod.Name, "") // without them, it says less; the index checks UIDs
			one.Add(feed.AsRows(events)...)
		}

		readNode(ctx, one, pod.Node)
		if scaleUp := fault.Reason.ScaleUp; scaleUp != nil {
			readNode(ctx, one, scaleUp.Node)
		}
		if fault.Cause == rules.NoNodeFits || schedule.HasSeveralReasons(pod.Unscheduled) {
			one.Index.ReadCapacity(ctx, one.Facts.Hub, pod)
		}
	}

	if fault.Reason.NoVolume == "" && !fault.MayAwaitVolume() {
		return nil
	}

	readEvents(ctx, one, "type=Warning,involvedObject.kind=PersistentVolumeClaim")
	return []kinds.Resource{{GVR: rules.Claims.WithVersion("v1"), Kind: "PersistentVolumeClaim", Namespaced: true}}
}

// readPendingReplicas is for a pod that may share their scale-up.
func readPendingReplicas(ctx context.Context, one *rules.One, pod *kinds.PodRow) {
	if pod.Unscheduled == "" || pod.BelongsTo().Kind == rules.PodResource.Kind {
		return
	}

	query := watchers.Query{GVR: kinds.Pods(), Namespace: pod.Namespace, Fields: "status.phase=Pending", FirstPage: true}
	pending, _ := watchers.ListRows[*kinds.PodRow](coverage.Untracked(ctx), one.Facts.Hub, query) // without them, it says less

	for _, other := range pending {
		if other.Unscheduled != "" && other.BelongsTo() == pod.BelongsTo() && other.Name != pod.Name {
			one.Add(other)
		}
	}
}

// readScaleUps reads the autoscalers' Normal events if several pods have no node.
func readScaleUps(ctx context.Context, one *rules.One) {
	unscheduled := slices.DeleteFunc(slices.Clone(one.Pods), func(p *kinds.PodRow) bool { return p.Unscheduled == "" })
	if len(unscheduled) < 2 {
		return
	}

	for _, reason := range []string{"Nominated", "TriggeredScaleUp", "NotTriggerScaleUp"} {
		readEvents(ctx, one, "reason="+reason)
	}
}

func readEvents(ctx context.Context, one *rules.One, fields string) {
	one.Read(ctx, watchers.Query{GVR: kinds.Events(), Fields: fields})
}

func readNode(ctx context.Context, one *rules.One, name string) {
	if name != "" {
		isIt := func(node feed.Row) bool { return node.GetName() == name }
		one.Read(ctx, watchers.Query{GVR: kinds.Nodes(), Fields: "metadata.name=" + name, Match: isIt})
	}
}

package diagnose

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/diagnosis"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// In a layout, the faults go on with the workloads that have none. So the pane is of use on a healthy cluster, and a workload
// keeps the cursor when it breaks or recovers.

var workloadResources = [...]schema.GroupVersionResource{kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets()}

// withWorkloads has the rows of some incidents, and one for each other workload.
type withWorkloads struct {
	rows *feed.StaticSource
	stop context.CancelFunc

	incidents *feed.Feed
	workloads [len(workloadResources)]*feed.Feed
	noticed   workloadInputs // the screen's
	wake      chan struct{}
}

// workloadInputs are the snapshots of the feeds of [withWorkloads].
type workloadInputs struct {
	incidents *feed.Snapshot
	workloads [len(workloadResources)]*feed.Snapshot
}

// state is that of the incidents, unless rows of workloads are older.
func (in workloadInputs) state() feed.State {
	state := in.incidents.State

	for _, workloads := range in.workloads {
		if workloads.State.Phase != feed.Stale {
			continue
		}

		isOlder := state.Phase == feed.Stale && workloads.State.Since.Before(state.Since)
		if isOlder || state.Phase == feed.Live {
			state.Phase, state.Since = feed.Stale, workloads.State.Since
			state.Why = workloads.State.Why
		}
	}

	return state
}

func openWithWorkloads(env *views.Env, incidents *diagnosis.Incidents, namespace string) *withWorkloads {
	w := &withWorkloads{rows: feed.NewStaticSource(env.Group), incidents: incidents.FeedWithEnded(feed.Query{}), wake: make(chan struct{}, 1)}

	for i, gvr := range workloadResources {
		verdicts := env.Diagnosis().SubscribeRows(kinds.ResourceOf(gvr), namespace)
		w.workloads[i] = env.Hub.Join(watchers.Join{Of: watchers.Key{GVR: gvr, Namespace: namespace}, Verdicts: verdicts}, feed.Query{})
	}

	w.stop = env.Group.Start("listing faults and workloads", w.combine)
	return w
}

func (w *withWorkloads) close() {
	w.stop()
	w.incidents.Close()
	for _, f := range w.workloads {
		f.Close()
	}
}

func (w *withWorkloads) inputs() workloadInputs {
	in := workloadInputs{incidents: w.incidents.Snapshot()}
	for i, f := range w.workloads {
		in.workloads[i] = f.Snapshot()
	}

	return in
}

// sync has the rows brought up to date in the background.
func (w *withWorkloads) sync() {
	if in := w.inputs(); in != w.noticed {
		w.noticed = in
		run.Wake(w.wake)
	}
}

// combine looks only at the rows that have changed.
func (w *withWorkloads) combine(ctx context.Context) {
	incidents, working := map[string]feed.Row{}, map[string]feed.Row{}
	last := workloadInputs{incidents: &feed.Snapshot{}}
	for i := range last.workloads {
		last.workloads[i] = &feed.Snapshot{}
	}

	for {
		next := w.inputs()
		touched := applyChanges(incidents, next.incidents, last.incidents, func(r feed.Row) feed.Row { return r })

		for i, gvr := range workloadResources {
			if next.incidents.State.Loading() { // the cursor begins on the worst fault
				next.workloads[i] = last.workloads[i]
			}
			touched = append(touched, applyChanges(working, next.workloads[i], last.workloads[i], workingRowOf(gvr))...)
		}
		last = next

		var gone []string
		var changed []feed.Row
		for _, id := range touched {
			switch {
			case incidents[id] != nil:
				changed = append(changed, incidents[id])
			case working[id] != nil:
				changed = append(changed, working[id])
			default:
				gone = append(gone, id)
			}
		}
		w.rows.Change(next.state(), gone, changed)

		select {
		case <-ctx.Done():
			return
		case <-w.wake:
		}
	}
}

// applyChanges keeps rows by ID equal to a snapshot's, and returns the IDs that it has touched. convert may return nil.
func applyChanges(rows map[string]feed.Row, next, last *feed.Snapshot, convert func(feed.Row) feed.Row) (touched []string) {
	if next == last {
		return nil
	}

	touched, changed := next.Since(last)
	for _, id := range touched {
		delete(rows, id)
	}
	for _, r := range changed {
		rows[r.ID()] = convert(r)
		touched = append(touched, r.ID())
	}

	return touched
}

// workingRowOf leaves out a workload with a fault, whose incident may arrive a moment later.
func workingRowOf(gvr schema.GroupVersionResource) func(feed.Row) feed.Row {
	of := kinds.ResourceOf(gvr)

	return func(r feed.Row) feed.Row {
		workload, ok := r.(*kinds.WorkloadRow)
		if !ok || kinds.VerdictOf(r).Health.IsFault() {
			return nil
		}

		entry := diagnosis.AsWorking(of, workload)
		entry.Cause = kube.VerdictWord(entry.Verdict)
		entry.Summary = fmt.Sprintf("%d/%d ready, %s", workload.Ready, workload.Desired, describeImages(workload))
		if entry.Health != finding.Fine { // a narrow pane has no column for it
			entry.Summary = entry.Cause + ": " + entry.Summary
		}
		entry.Why = kube.JoinWith(entry.Why, " ", fmt.Sprintf("%d of %d pods are ready. The pod template has %s.", workload.Ready, workload.Desired, workload.Images))

		return entry
	}
}

// describeImages says if not all pods have the template's images.
func describeImages(workload *kinds.WorkloadRow) string {
	names := strings.Join(kube.BareImages(string(workload.Images)), " ")
	if workload.Updated < workload.Current {
		return fmt.Sprintf("%d/%d updated to %s", workload.Updated, workload.Current, names)
	}

	return names
}

package preview

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/analysis/history"
	"fathom/internal/figure"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// before is what happened shortly before a fault began.
type before struct {
	failing kinds.ObjectName
	since   time.Time
	changes []*history.Change // the newest first
	note    string
}

// tell lists the changes. A low preview names only the newest, to leave room for the log.
func (b before) tell(t *sheet) {
	limit := 2
	if t.airy {
		limit = 8
	}

	t.say(0, theme.Default, "", theme.Default, kube.JoinWith(history.DescribeSuspects(b.changes, b.failing, b.since, limit), " ", b.note))
}

// whatHappened says what was changed shortly before a workload or a pod stopped working.
func whatHappened(ctx context.Context, env *views.Env, a *about, o pane.Object, dependencies []kinds.ObjectName) before {
	since := a.verdict.Since
	failure := history.Failure{Since: since, Events: a.events, Dependencies: dependencies}
	if a.culprit != nil {
		failure.Node = a.culprit.Node
	}

	pod, isPod := a.row.(*kinds.PodRow)
	if isPod {
		if i := slices.IndexFunc(kube.Typed(), func(k kube.Kind) bool { return k.Kind == pod.Workload.Kind }); i >= 0 {
			o = pane.Object{GVR: kube.Typed()[i].GVR, Kind: pod.Workload.Kind, Namespace: o.Namespace, Name: pod.Workload.Name}
		}
	}

	workload, err := failingObject(ctx, env, a, o)
	if err != nil {
		return before{}
	}
	if isPod && o.Kind == "Deployment" {
		failure.Events, _ = env.Hub.EventsAbout(ctx, o.Kind, o.Namespace, o.Name, string(workload.GetUID())) // without them, it says less
	}

	failure.Object, failure.Resource = workload, kinds.Resource{GVR: o.GVR, Kind: o.Kind}
	changes := history.Suspects(ctx, env.Hub, env.Source, failure)
	failing := failure.Resource.NameOf(workload)

	switch created := workload.GetCreationTimestamp().Time; {
	case o.GVR == kinds.Pods():
		return before{failing: failing, since: since, changes: changes}
	case since.Sub(created) < time.Minute && (len(changes) == 0 || !changes[0].At.After(created)):
		return before{note: o.Kind + " " + o.Name + " has had this problem since it was created."}
	case len(changes) == 0:
		return before{}
	default:
		return before{failing: failing, since: since, changes: changes, note: describeEarlierFailure(ctx, env, o, changes[0].At, since)}
	}
}

// failingObject does not read a pod again that the preview has.
func failingObject(ctx context.Context, env *views.Env, a *about, o pane.Object) (*unstructured.Unstructured, error) {
	if o.GVR != kinds.Pods() || a.typed == nil {
		return kube.FetchObject(ctx, env.Hub, o)
	}

	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(a.typed)
	pod := &unstructured.Unstructured{Object: fields}
	pod.SetGroupVersionKind(o.GVR.GroupVersion().WithKind("Pod"))

	return pod, err
}

// describeEarlierFailure names a pod of a workload that failed before the last change, which may then have been an
// attempted fix. Events do not tell whether the workload recovered in between, so the fault's start stays as it is.
func describeEarlierFailure(ctx context.Context, env *views.Env, o pane.Object, last, since time.Time) string {
	query := watchers.Query{GVR: kinds.Events(), Namespace: o.Namespace, Fields: "type=Warning,involvedObject.kind=Pod", Match: kube.AboutOrBelow(o)}
	events, _ := firstRows(ctx, env.Hub, query) // without them, nothing is said

	var first *kinds.EventRow
	for _, r := range events {
		e, ok := r.(*kinds.EventRow)
		if ok && (e.Reason == "BackOff" || e.Reason == "Failed") && (first == nil || e.First.Before(first.First)) {
			first = e
		}
	}

	if first == nil || !last.After(first.First) || !first.First.Before(since) {
		return ""
	}

	return "Pod " + first.About.Name + " also failed " + figure.Age(since.Sub(first.First)) + " earlier."
}

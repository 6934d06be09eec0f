package preview

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/history"
	"fathom/analysis/refs"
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
	since   time.Time
	changes []history.Suspect // the newest first
	note    string
}

// tell lists the changes. A low preview names only the newest, to leave room for the log.
func (b before) tell(t *sheet) {
	limit := 2
	if t.airy {
		limit = 8
	}

	t.say(0, theme.Default, "", theme.Default, kube.JoinWith(history.Describe(b.changes, b.since, limit), " ", b.note))
}

// whatHappened says what was changed shortly before a workload or a pod stopped working. Secrets are not read, because the audit log would
// show that for everything that the user moves past.
func whatHappened(ctx context.Context, env *views.Env, a *about, o pane.Object) before {
	since := a.verdict.Since

	var all []history.Suspect
	if a.culprit != nil && a.culprit.Node != "" {
		all = history.Disturbed(ctx, env.Hub, a.culprit.Node)
	}

	pod, isPod := a.typed.(*corev1.Pod)
	if isPod {
		owner := a.row.(*kinds.PodRow).Workload

		i := slices.IndexFunc(kube.Typed(), func(k kube.Kind) bool { return k.Kind == owner.Kind })
		if i < 0 {
			all = append(all, configChanges(ctx, env, o.Namespace, &pod.Spec, pod.CreationTimestamp.Time)...)
			return before{since: since, changes: history.Preceding(all, since)}
		}

		o = pane.Object{GVR: kube.Typed()[i].GVR, Kind: owner.Kind, Namespace: o.Namespace, Name: owner.Name}
	}

	workload, err := kube.FetchObject(ctx, env.Hub, o)
	if err != nil {
		return before{}
	}

	events := a.events
	if isPod && o.Kind == "Deployment" {
		events, _ = env.Hub.EventsAbout(ctx, o.Kind, o.Namespace, o.Name, string(workload.GetUID())) // without them, it says less
	}

	created := workload.GetCreationTimestamp().Time
	changes := history.Preceding(slices.Concat(
		history.Revised(ctx, env.Hub, o.GVR, workload, events),
		history.Scaled(events, o.Kind),
		configChanges(ctx, env, o.Namespace, cmp.Or(refs.PodSpec(workload), &corev1.PodSpec{}), created),
		all,
	), since)

	switch {
	case since.Sub(created) < time.Minute && (len(changes) == 0 || !changes[0].After(created)):
		return before{note: o.Kind + " " + o.Name + " has had this problem since it was created."}
	case len(changes) == 0:
		return before{}
	default:
		return before{since: since, changes: changes, note: describeEarlierFailure(ctx, env, o, changes[0], since)}
	}
}

// configChanges uses etcd's history only if it is loaded, because moving the cursor must not make fathom read the WAL.
func configChanges(ctx context.Context, env *views.Env, namespace string, spec *corev1.PodSpec, created time.Time) []history.Suspect {
	inferred := history.Configured(ctx, env.Hub, namespace, spec, created)
	return history.WithRecorded(ctx, env.Source.LoadedHistory(), namespace, spec, inferred)
}

// describeEarlierFailure names a pod of a workload that failed before the last change, which may then have been an
// attempted fix. Events do not tell whether the workload recovered in between, so the fault's start stays as it is.
func describeEarlierFailure(ctx context.Context, env *views.Env, o pane.Object, last history.Suspect, since time.Time) string {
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

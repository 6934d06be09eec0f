package preview

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/faults"
	"fathom/analysis/history"
	"fathom/analysis/refs"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// fault explains why a workload or a pod does not work, by what was read for its preview. It returns nil if it works.
func (a *about) fault(now time.Time, events ...feed.Row) *faults.Fault {
	switch a.own.(type) {
	case *kinds.WorkloadRow, *kinds.PodRow:
		return faults.Explain(now, a.own, slices.Concat(feed.AsRows(a.events), feed.AsRows(a.pods), events)...)
	}
	return nil
}

// whatHappened says why a workload or a pod does not work, and what was changed shortly before. Secrets are not read, because the audit log would
// show that for everything that the user moves past.
func whatHappened(ctx context.Context, env *views.Env, a *about, o pane.Object) (out explanation) {
	f := a.fault(env.Now())
	if f == nil {
		return out
	}
	defer func() { out.why = f.Why }()
	pod, _ := a.own.(*kinds.PodRow)
	if i := slices.IndexFunc(a.pods, func(p *kinds.PodRow) bool { return p.Name == f.Pod }); i >= 0 { // its events say when it began
		pod = a.pods[i]
		if events, err := env.Hub.EventsAbout(ctx, "Pod", pod.Namespace, pod.Name, pod.EventUID()); err == nil {
			f = cmp.Or(a.fault(env.Now(), feed.AsRows(events)...), f)
		}
	}
	if f.Since.IsZero() {
		return out
	}
	var all []history.Suspect
	if alone, ok := a.typed.(*corev1.Pod); !ok || pod.Workload.Kind != "" {
		if ok {
			i := slices.IndexFunc(kube.Typed(), func(k kube.Kind) bool { return k.Kind == pod.Workload.Kind })
			if i < 0 {
				return out
			}
			o = pane.Object{GVR: kube.Typed()[i].GVR, Kind: pod.Workload.Kind, Namespace: o.Namespace, Name: pod.Workload.Name}
		}
		u, err := kube.FetchObject(ctx, env.Hub, o)
		if err != nil {
			return out
		}
		o.UID = string(u.GetUID())
		if first := sickSince(ctx, env, o); !first.IsZero() && first.Before(f.Since) {
			f.Since = first
		}
		all = history.Revised(ctx, env.Hub, o.GVR, u)
		if f.Since.Sub(u.GetCreationTimestamp().Time) < time.Minute && history.Latest(all, f.Since) == "" {
			out.before = "It has had this problem since it was created."
			return out
		}
		all = append(all, history.Scaled(a.events, o.Kind)...)
		all = append(all, history.Configured(ctx, env.Hub, o.Namespace, cmp.Or(refs.PodSpec(u), &corev1.PodSpec{}))...)
	} else {
		all = history.Configured(ctx, env.Hub, o.Namespace, &alone.Spec)
	}
	if pod != nil && pod.Node != "" {
		all = append(all, history.Disturbed(ctx, env.Hub, pod.Node)...)
	}
	out.before = history.Latest(all, f.Since)
	return out
}

// sickSince returns when the containers of a workload first failed, as far as events still say. Somebody may have tried several changes since.
func sickSince(ctx context.Context, env *views.Env, o pane.Object) (first time.Time) {
	is := kube.AboutOrBelow(o)
	events, _, err := env.Hub.Some(ctx, watchers.Selection{GVR: kinds.Events(), Namespace: o.Namespace, Fields: "type=Warning,involvedObject.kind=Pod", Match: is})
	if err != nil {
		return first
	}
	for _, r := range events {
		e, ok := r.(*kinds.EventRow)
		if ok && (e.Reason == "BackOff" || e.Reason == "Failed") && (first.IsZero() || e.First.Before(first)) {
			first = e.First
		}
	}
	return first
}

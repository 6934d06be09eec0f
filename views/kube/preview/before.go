package preview

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/analysis/faults"
	"fathom/analysis/refs"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// justBefore is how long before a fault a change may have been to be mentioned.
const justBefore = time.Hour

// change is something that was changed, in words that follow "after".
type change struct {
	at   time.Time
	what string
}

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
	var all []change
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
		all = revised(ctx, env, o, u)
		if f.Since.Sub(u.GetCreationTimestamp().Time) < time.Minute && latest(all, f.Since) == "" {
			out.before = "It has had this problem since it was created."
			return out
		}
		all = append(all, scaled(a.events, o.Kind)...)
		all = append(all, configured(ctx, env, o.Namespace, cmp.Or(refs.PodSpecOf(o.GVR.GroupResource(), u), &corev1.PodSpec{}))...)
	} else {
		all = configured(ctx, env, o.Namespace, &alone.Spec)
	}
	if pod != nil && pod.Node != "" {
		all = append(all, disturbed(ctx, env, pod.Node)...)
	}
	out.before = latest(all, f.Since)
	return out
}

// latest names the last change before a fault began. Times in Kubernetes are whole seconds.
func latest(all []change, since time.Time) string {
	var last change
	for _, c := range all {
		if ago := since.Sub(c.at); ago > -2*time.Second && ago < justBefore && c.at.After(last.at) {
			last = c
		}
	}
	switch ago := since.Sub(last.at); {
	case last.what == "":
		return ""
	case ago < 5*time.Second:
		return "The problem began right after " + last.what + "."
	default:
		return fmt.Sprintf("The problem began %s after %s.", figure.Age(ago), last.what)
	}
}

// revised returns the changes that led to the revisions of a workload, the newest first.
func revised(ctx context.Context, env *views.Env, o pane.Object, u *unstructured.Unstructured) (out []change) {
	if o.Kind != "Deployment" && o.Kind != "StatefulSet" && o.Kind != "DaemonSet" {
		return nil
	}
	all, err := kube.RevisionsOf(ctx, env, o, u)
	if err != nil || len(all) < 2 {
		return nil
	}
	slices.SortFunc(all, func(a, b *kube.RevisionRow) int { return cmp.Compare(b.Number, a.Number) })
	for i, now := range all[:len(all)-1] {
		old := all[i+1]
		what := changes.Between(kube.WithTemplate(o.Kind, old.Template), kube.WithTemplate(o.Kind, now.Template), ctx.Err).What
		if len(what) == 0 || len(what) == 1 && what[0] == "restarted" { // that changes nothing, and may be what somebody tried first
			continue
		}
		at, how := now.Created, "a new revision: "
		if i == 0 && at.Before(old.Created) { // an old one has become the present one again
			at, how = time.Time{}, "going back to an old revision: "
			for _, e := range changes.Entries(u.Object) {
				if e.Template() && e.At.After(at) {
					at = e.At
				}
			}
		}
		text := strings.Join(what[:min(len(what), 2)], ", ")
		if more := len(what) - 2; more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		out = append(out, change{at, how + text})
	}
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

var scaling = regexp.MustCompile(`^Scaled (?:up|down) replica set (\S+) from (\d+) to (\d+)$`)

// scaled finds out from its events when a Deployment was scaled. During a rollout, these are about several ReplicaSets.
func scaled(events []*kinds.EventRow, kind string) (all []change) {
	set := ""
	for _, e := range events { // the newest first
		m := scaling.FindStringSubmatch(e.Message)
		if e.Reason != "ScalingReplicaSet" || m == nil || e.About.Kind != kind {
			continue
		}
		if set != "" && set != m[1] {
			return nil
		}
		if set = m[1]; m[2] != "0" {
			all = append(all, change{e.Last, fmt.Sprintf("it was scaled from %s to %s", m[2], m[3])})
		}
	}
	return all
}

// configured returns when the ConfigMaps were changed that a pod uses.
func configured(ctx context.Context, env *views.Env, namespace string, spec *corev1.PodSpec) (all []change) {
	var used []string
	for _, u := range refs.UsesOf(spec) {
		if u.Kind == "ConfigMap" && !refs.IsPublished(u.Name) {
			used = append(used, u.Name)
		}
	}
	if len(used) == 0 {
		return nil
	}
	const most = 1000 // so that a namespace with very many does not take long
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	read := 0
	_ = env.Hub.EachMeta(ctx, watchers.GVR("", "v1", "configmaps"), namespace, func(o *unstructured.Unstructured) { // what was read before an error counts
		if read++; read == most {
			enough()
		}
		if !slices.Contains(used, o.GetName()) {
			return
		}
		for _, e := range changes.Entries(o.Object) {
			if !e.Data() {
				continue
			}
			how := "changed"
			if !e.At.After(o.GetCreationTimestamp().Time) {
				how = "created"
			}
			all = append(all, change{e.At, fmt.Sprintf("ConfigMap %s was %s", o.GetName(), how)})
		}
	})
	return all
}

// disturbed returns what happened to a node, as far as its conditions and taints say when.
func disturbed(ctx context.Context, env *views.Env, name string) (all []change) {
	u, err := env.Hub.Object(ctx, kinds.Nodes(), "", name)
	if err != nil {
		return nil
	}
	var n corev1.Node
	if runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &n) != nil {
		return nil
	}
	for _, c := range n.Status.Conditions {
		switch {
		case c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue:
			all = append(all, change{c.LastTransitionTime.Time, "node " + name + " was no longer ready"})
		case c.Type != corev1.NodeReady && c.Status == corev1.ConditionTrue:
			all = append(all, change{c.LastTransitionTime.Time, fmt.Sprintf("node %s reported %s", name, c.Type)})
		}
	}
	for _, t := range n.Spec.Taints {
		if t.TimeAdded != nil && !strings.HasPrefix(t.Key, "node.kubernetes.io/") { // those repeat the conditions
			all = append(all, change{t.TimeAdded.Time, fmt.Sprintf("node %s got the taint %s", name, t.Key)})
		}
	}
	return all
}

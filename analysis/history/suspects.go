package history

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/refs"
	"fathom/internal/diff/changes"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// justBefore is how long before a fault a change may have been to be mentioned.
const justBefore = time.Hour

// Suspect is something that was changed and may have led to a fault, in words that follow "after".
type Suspect struct {
	at   time.Time
	what string
}

// clockSlack allows for times in Kubernetes being whole seconds.
const clockSlack = 2 * time.Second

// Preceding returns the changes shortly before a fault began, the newest first.
func Preceding(all []Suspect, since time.Time) []Suspect {
	preceding := slices.DeleteFunc(slices.Clone(all), func(c Suspect) bool {
		ago := since.Sub(c.at)
		return ago <= -clockSlack || ago >= justBefore
	})
	slices.SortStableFunc(preceding, func(a, b Suspect) int { return b.at.Compare(a.at) })

	return slices.Compact(preceding)
}

// After reports whether the change was made after a time.
func (c Suspect) After(t time.Time) bool { return c.at.After(t) }

// Describe names up to limit of the changes that [Preceding] has returned, and counts the rest.
func Describe(preceding []Suspect, since time.Time, limit int) string {
	if len(preceding) == 0 {
		return ""
	}

	var parts []string
	for _, c := range preceding[:min(len(preceding), limit)] {
		delay := "right"
		if ago := since.Sub(c.at); ago >= 5*time.Second {
			delay = figure.Age(ago)
		}
		parts = append(parts, delay+" after "+c.what)
	}

	if rest := len(preceding) - limit; rest > 0 {
		parts = append(parts, "after "+figure.Plural(rest, "earlier change"))
	}

	return "The problem began " + strings.Join(parts, "; ") + "."
}

// Revised returns the changes that led to the revisions of a workload, the newest first. events are those about it.
func Revised(ctx context.Context, h watchers.Reader, of schema.GroupVersionResource, u *unstructured.Unstructured, events []*kinds.EventRow) (out []Suspect) {
	if !hasRevisions(of) {
		return nil
	}

	all, _ := Revisions(ctx, h, u) // without them, nothing is said
	steps := rollouts(everyUse(all))

	for i, r := range slices.Backward(steps) {
		if r.From == nil {
			continue
		}

		what := changes.Between(WithTemplate(u.GetKind(), r.From.Template), WithTemplate(u.GetKind(), r.Template), ctx.Err).What
		if len(what) == 0 || len(what) == 1 && what[0] == "restarted" { // that changes nothing, and may be what somebody tried first
			continue
		}

		if !r.Back && !r.Renumbered.After(r.Created.Add(clockSlack)) {
			out = append(out, Suspect{r.At, "a new revision: " + figure.Some(what, 2)})
		} else if at := dateRollback(r, steps[i+1:], u, events); !at.Before(r.At) {
			out = append(out, Suspect{at, "a rollback: " + figure.Some(what, 2)})
		}
	}

	return out
}

// DatedRollouts returns the steps between the revisions of a workload, the oldest first. Each rollback has the best time
// that the workload's managedFields and its events, newest first, give.
func DatedRollouts(revisions []Revision, workload *unstructured.Unstructured, events []*kinds.EventRow) []Rollout {
	steps := rollouts(everyUse(revisions))

	for i := range steps {
		step := &steps[i]
		step.Back = step.Back || step.Renumbered.After(step.Created.Add(clockSlack))
		if !step.Back {
			continue
		}

		if at := dateRollback(*step, steps[i+1:], workload, events); at.After(step.At) {
			step.At = at
		}
	}

	return steps
}

// scaledFromZero matches the event in the wording of newer and of older controllers.
var scaledFromZero = regexp.MustCompile(`^Scaled up replica set (\S+) (?:from 0 to \d+|to \d+ from 0)$`)

// dateRollback returns when a workload returned to an old template, or zero. The ReplicaSet or ControllerRevision is
// reused, so its creation time does not tell.
func dateRollback(r Rollout, later []Rollout, workload *unstructured.Unstructured, events []*kinds.EventRow) time.Time {
	if slices.ContainsFunc(later, func(next Rollout) bool { return next.In.Name == r.In.Name }) {
		return time.Time{} // only its last use leaves a time
	}

	if !r.Renumbered.IsZero() {
		return r.Renumbered
	}

	for _, e := range events { // the newest first
		if m := scaledFromZero.FindStringSubmatch(e.Message); m != nil && m[1] == r.In.Name && !e.Last.Before(r.At) {
			return e.Last
		}
	}

	if len(later) > 0 {
		return time.Time{}
	}

	return lastWrite(workload, changes.Entry.Template)
}

var scaling = regexp.MustCompile(`^Scaled (?:up|down) replica set (\S+) from (\d+) to (\d+)$`)

// Scaled finds out from its events when a Deployment was scaled. During a rollout, these are about several ReplicaSets.
func Scaled(events []*kinds.EventRow, kind string) (all []Suspect) {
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
			all = append(all, Suspect{e.Last, fmt.Sprintf("scaling from %s to %s", m[2], m[3])})
		}
	}
	return all
}

// Configured returns when the ConfigMaps were changed that a pod uses. Creating one is a change only if that was
// after the pod or its workload was created.
func Configured(ctx context.Context, h watchers.Reader, namespace string, spec *corev1.PodSpec, created time.Time) (all []Suspect) {
	var used []string
	for _, u := range refs.OfPod(spec) {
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
	query := watchers.Query{GVR: watchers.GVR("", "v1", "configmaps"), Namespace: namespace}
	h.List(ctx, query, watchers.AsMetadata(func(o *unstructured.Unstructured) { // what was read before an error counts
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
				if !e.At.After(created.Add(clockSlack)) {
					continue
				}
				how = "created"
			}
			all = append(all, Suspect{e.At, fmt.Sprintf("ConfigMap %s was %s", o.GetName(), how)})
		}
	}))
	return all
}

// Disturbed returns what happened to a node, as far as its conditions and taints say when.
func Disturbed(ctx context.Context, h watchers.Reader, name string) (all []Suspect) {
	u := h.Get(ctx, kinds.Nodes(), "", name).Object
	if u == nil {
		return nil
	}
	var n corev1.Node
	if runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &n) != nil {
		return nil
	}
	for _, c := range n.Status.Conditions {
		switch {
		case c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue:
			all = append(all, Suspect{c.LastTransitionTime.Time, "node " + name + " became NotReady"})
		case c.Type != corev1.NodeReady && c.Status == corev1.ConditionTrue:
			all = append(all, Suspect{c.LastTransitionTime.Time, fmt.Sprintf("node %s reported %s", name, c.Type)})
		}
	}
	for _, t := range n.Spec.Taints {
		if t.TimeAdded != nil && !strings.HasPrefix(t.Key, "node.kubernetes.io/") { // those repeat the conditions
			all = append(all, Suspect{t.TimeAdded.Time, fmt.Sprintf("node %s was tainted with %s", name, t.Key)})
		}
	}
	return all
}

package loss

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"fathom/actions"
	"fathom/cluster/typed"
	"fathom/internal/figure"
)

// rolling has the fields of a Deployment, StatefulSet or DaemonSet that decide its rollout.
type rolling struct {
	Spec struct {
		Replicas            *int                   `json:"replicas"`
		Template            corev1.PodTemplateSpec `json:"template"`
		Paused              bool                   `json:"paused"`
		Strategy            strategy               `json:"strategy"`
		UpdateStrategy      strategy               `json:"updateStrategy"`
		PodManagementPolicy string                 `json:"podManagementPolicy"`
	} `json:"spec"`
	Status struct {
		Replicas               int `json:"replicas"`
		ReadyReplicas          int `json:"readyReplicas"`
		UpdatedReplicas        int `json:"updatedReplicas"`
		DesiredNumberScheduled int `json:"desiredNumberScheduled"`
		UpdatedNumberScheduled int `json:"updatedNumberScheduled"`
	} `json:"status"`
}

type strategy struct {
	Type          string `json:"type"`
	RollingUpdate struct {
		MaxUnavailable *intstr.IntOrString `json:"maxUnavailable"`
		MaxSurge       *intstr.IntOrString `json:"maxSurge"`
		Partition      int                 `json:"partition"`
	} `json:"rollingUpdate"`
}

func (r *rolling) strategy() strategy { return cmp.Or(r.Spec.Strategy, r.Spec.UpdateStrategy) }
func (r *rolling) partition() int     { return r.strategy().RollingUpdate.Partition }
func (r *rolling) isHeld() bool       { return r.Spec.Paused || r.strategy().Type == "OnDelete" }

func (r *rolling) hasOutdatedPods() bool {
	return r.Status.UpdatedReplicas < r.Status.Replicas || r.Status.UpdatedNumberScheduled < r.Status.DesiredNumberScheduled
}

func (r *rolling) desired(k kind) int {
	if k == daemonSetKind {
		return r.Status.DesiredNumberScheduled
	}

	return ptr.Deref(r.Spec.Replicas, 1)
}

// checkRollout finds the pods that a new template replaces, or one that was held back until now.
func (s *Survey) checkRollout(ctx context.Context, c Change) (Result, error) {
	own := kindOf(c.Target)
	if !slices.Contains([]kind{deploymentKind, statefulSetKind, daemonSetKind}, own) || c.Scales {
		return Result{}, nil
	}

	was, errWas := actions.Typed[rolling](c.Before)
	is, err := actions.Typed[rolling](c.After)
	if err = cmp.Or(errWas, err); err != nil {
		return unchecked("whether pods will be replaced", err), nil
	}
	is.Status = was.Status

	newTemplate := !sameTemplate(was.Spec.Template, is.Spec.Template)
	recreates := is.strategy().Type == "Recreate" && was.strategy().Type != "Recreate"
	released := was.isHeld() || is.partition() < was.partition() || recreates

	switch {
	case newTemplate && is.Spec.Paused:
		return warning("The rollout is paused: no pods will be updated until it is resumed."), nil
	case newTemplate && is.isHeld():
		return warning("The update strategy is OnDelete: " + figure.Plural(was.desired(own), "pod") + " will keep running until deleted."), nil
	case newTemplate:
		return s.describeRollout(ctx, c, is), nil
	case released && !is.isHeld() && was.hasOutdatedPods():
		result := warning("Pending changes to the pod template will roll out now.")
		result.add(s.describeRollout(ctx, c, is))
		return result, nil
	default:
		return Result{}, nil
	}
}

// sameTemplate follows EqualIgnoreHash in kubernetes pkg/controller/deployment/util.
func sameTemplate(a, b corev1.PodTemplateSpec) bool {
	x, y := a.DeepCopy(), b.DeepCopy()
	delete(x.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	delete(y.Labels, appsv1.DefaultDeploymentUniqueLabelKey)

	return equality.Semantic.DeepEqual(x, y)
}

func (s *Survey) describeRollout(ctx context.Context, c Change, is *rolling) Result {
	own := kindOf(c.Target)

	pods, err := s.activePods(ctx, c)
	if err != nil {
		return Result{Warnings: []string{is.describePace(own, is.desired(own))}, ending: ending{unread: err}}
	}

	revisions, err := s.findRevisions(ctx, c, is.Spec.Template)
	isCurrent := func(pod *corev1.Pod) bool {
		return revisions.Has(pod.Labels[appsv1.ControllerRevisionHashLabelKey]) || revisions.Has(metav1.GetControllerOfNoCopy(pod).Name)
	}

	// The controller counts a partition from the first ordinal.
	firstUpdated := numberAt(c.After, 0, "spec", "ordinals", "start") + is.partition()
	outdated := filter(pods, func(pod *corev1.Pod) bool {
		heldBack := own == statefulSetKind && ordinalOfPod(pod) < firstUpdated
		return !heldBack && !isCurrent(pod)
	})
	current := len(filter(pods, isCurrent))

	result := Result{ending: ending{pods: outdated, abrupt: is.stopsAllAtOnce(own)}}

	switch {
	case len(outdated) == 0:
		result.add(warning("No pods will be replaced."))
	case current >= is.desired(own):
		result.add(warning(figure.Plural(len(outdated), "outdated pod") + " will be deleted."))
	default:
		result.add(warning(is.describePace(own, len(outdated))))
	}

	if current > 0 {
		result.add(warning(figure.Plural(current, "pod") + " with this template will keep running."))
	}
	if err != nil && is.hasOutdatedPods() { // otherwise all pods have the template that is being replaced
		result.add(unchecked("which pods already have this template", err))
	}

	return result
}

func ordinalOfPod(pod *corev1.Pod) int {
	ordinal, _ := strconv.Atoi(pod.Name[strings.LastIndex(pod.Name, "-")+1:]) // a StatefulSet owns no pod without one
	return ordinal
}

// findRevisions returns the names by which pods refer to the revisions with a template. A controller uses such a
// revision again, and keeps its pods.
func (s *Survey) findRevisions(ctx context.Context, c Change, template corev1.PodTemplateSpec) (sets.Set[string], error) {
	in := selection{c.Target.Namespace, selectorOf(c.Before)}
	names := sets.New[string]()

	if kindOf(c.Target) == deploymentKind {
		all, err := s.replicaSetsIn(ctx, in)
		for _, set := range all {
			if metav1.IsControlledBy(set, c.Before) && sameTemplate(set.Spec.Template, template) {
				names.Insert(set.Name)
			}
		}
		return names, err
	}

	client := typed.AppsV1(s.Cluster.Kube().REST()).ControllerRevisions(in.namespace)
	all, err := listSelected[*appsv1.ControllerRevision](ctx, "the ControllerRevisions", in.selector, client.List)

	for _, revision := range all {
		var saved rolling
		readable := json.Unmarshal(revision.Data.Raw, &saved) == nil

		if readable && metav1.IsControlledBy(revision, c.Before) && sameTemplate(saved.Spec.Template, template) {
			// A DaemonSet's pods have the revision's hash, and a StatefulSet's its name.
			names.Insert(cmp.Or(revision.Labels[appsv1.ControllerRevisionHashLabelKey], revision.Name))
		}
	}

	return names, err
}

// stopsAllAtOnce reports whether a rolling update may stop every pod before a new one is ready. It follows
// ResolveFenceposts in kubernetes pkg/controller/deployment/util; only a DaemonSet rounds maxUnavailable up.
func (r *rolling) stopsAllAtOnce(k kind) bool {
	limits, desired := r.strategy().RollingUpdate, r.desired(k)

	// Recreate has a sentence of its own, and a Deployment without limits gets the defaults, which surge.
	if desired == 0 || k == deploymentKind && limits.MaxSurge == nil {
		return false
	}

	// A limit that is not set is an error, and 0.
	surge, _ := intstr.GetScaledValueFromIntOrPercent(limits.MaxSurge, desired, true)
	unavailable, _ := intstr.GetScaledValueFromIntOrPercent(limits.MaxUnavailable, desired, k == daemonSetKind)
	if surge == 0 {
		unavailable = max(unavailable, 1)
	}

	return unavailable >= desired
}

// describePace says how a number of pods is replaced.
func (r *rolling) describePace(k kind, pods int) string {
	replaced := figure.Plural(pods, "pod") + " will be replaced"
	limits := r.strategy().RollingUpdate

	pace := "one at a time"
	if limits.MaxUnavailable != nil && limits.MaxUnavailable.String() != "1" {
		pace = fmt.Sprintf("up to %s at a time", limits.MaxUnavailable)
	}

	switch {
	case r.strategy().Type == "Recreate":
		return replaced + ". All old pods stop before new ones start (strategy Recreate): expect downtime."
	case k == deploymentKind && limits.MaxSurge != nil && limits.MaxUnavailable != nil:
		return fmt.Sprintf("%s in a rolling update: maxUnavailable %s, maxSurge %s.", replaced, limits.MaxUnavailable, limits.MaxSurge)
	case k == statefulSetKind && limits.Partition > 0:
		return fmt.Sprintf("Only pods with an ordinal of %d or more (rollingUpdate.partition) will be replaced, %s.", limits.Partition, pace)
	case r.Spec.PodManagementPolicy == "OrderedReady" && r.Status.ReadyReplicas < r.Status.Replicas:
		return fmt.Sprintf("%s %s, but only after all are ready (currently %d/%d ready). Delete any pod that never becomes ready.",
			replaced, pace, r.Status.ReadyReplicas, r.Status.Replicas)
	case k == statefulSetKind:
		return fmt.Sprintf("%s %s, from the highest ordinal down.", replaced, pace)
	case k == daemonSetKind && limits.MaxUnavailable != nil:
		return fmt.Sprintf("%s node by node (maxUnavailable %s).", replaced, limits.MaxUnavailable)
	default:
		return replaced + "."
	}
}

package supply

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/internal/figure"
	"fathom/watchers"
	"fathom/watchers/kinds"
)

// remaining matches the namespace controller's "configmaps. has 1 resource instances".
var remaining = regexp.MustCompile(`(\S+?)\.? has \d+ resource instances`)

// namespaceHolders is for the kinds that have no faults of their own, such as ConfigMaps.
func (t *tracer) namespaceHolders(ctx context.Context, f *rules.Fault) Lead {
	namespace := t.hub.Get(ctx, f.Of.GVR, "", f.Name)
	served, err := t.hub.Resources(ctx)
	if len(f.StandsFor) > 0 || !namespace.Found() || err != nil {
		return Lead{}
	}

	var holders []string
	var first kinds.ObjectName

	for _, condition := range watchers.ObjectsAt(namespace.Object.Object, "status", "conditions") {
		for _, match := range remaining.FindAllStringSubmatch(watchers.TextAt(condition, "message"), mostObjects) {
			resource, isServed := served.Lookup(match[1])
			if !isServed {
				continue
			}

			t.hub.List(ctx, watchers.Query{GVR: resource.GVR(), Namespace: f.Name, FirstPage: true}, watchers.AsMetadata(func(o *unstructured.Unstructured) {
				if len(o.GetFinalizers()) == 0 {
					return
				}
				if first.Name == "" {
					first = kinds.Discovered(resource).NameOf(o)
				}
				holders = append(holders, resource.Kind+" "+o.GetName()+" ("+strings.Join(o.GetFinalizers(), ", ")+")")
			}))
		}
	}

	if len(holders) == 0 {
		return Lead{}
	}
	return Lead{Root: first, Short: "deletion blocked by " + figure.Some(holders, 1), Why: "Finalizers remain on " + figure.Some(holders, 3) + "."}
}

// nodeHolders finds a pod that its drain cannot evict.
func (t *tracer) nodeHolders(ctx context.Context, f *rules.Fault) Lead {
	var pods []*corev1.Pod

	query := watchers.Query{GVR: kinds.Pods(), Fields: "spec.nodeName=" + f.Name}
	read := t.hub.List(ctx, query, watchers.AsTyped("Pod", nil, func(o watchers.Object) {
		if pod := o.(*corev1.Pod); pod.Spec.NodeName == f.Name && needsEviction(pod) {
			pods = append(pods, pod)
		}
	}))
	if len(pods) == 0 && !read.Conclusive() {
		return unread("its pods", watchers.GapOf("", read.Err))
	}

	var names []string
	for _, pod := range pods[:min(len(pods), mostObjects)] {
		if lead := t.whyNotEvicted(ctx, pod); lead.explains() {
			return lead
		}
		names = append(names, pod.Namespace+"/"+pod.Name)
	}

	if len(names) == 0 {
		return Lead{}
	}
	return Lead{Why: "Pods that are still there: " + figure.Some(names, 3) + "."}
}

func needsEviction(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOf(pod)
	staysOnNode := owner != nil && slices.Contains([]string{"DaemonSet", "Node"}, owner.Kind)
	hasEnded := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed

	return !staysOnNode && !hasEnded
}

const doNotDisrupt = karpenter + "/do-not-disrupt"

// forbidsDisruption follows Karpenter: the annotation is "true", or a duration that counts from the pod's start.
func forbidsDisruption(pod *corev1.Pod, now time.Time) bool {
	value := pod.Annotations[doNotDisrupt]

	duration, err := time.ParseDuration(value)
	if err != nil || duration <= 0 {
		return value == "true"
	}

	return pod.Status.StartTime == nil || now.Sub(pod.Status.StartTime.Time) < duration
}

func (t *tracer) whyNotEvicted(ctx context.Context, pod *corev1.Pod) (lead Lead) {
	name, full := rules.PodResource.NameOf(pod), pod.Namespace+"/"+pod.Name
	if forbidsDisruption(pod, t.hub.Now()) {
		return Lead{Root: name, Short: "pod " + full + " has " + doNotDisrupt, Why: "Pod " + full + " is not evicted, because it has the annotation " + doNotDisrupt + "."}
	}

	budgets, _ := watchers.ListTyped[*policyv1.PodDisruptionBudget](ctx, t.hub, pod.Namespace) // without them, it says less
	for _, budget := range budgets {
		selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
		if err != nil || budget.Status.DisruptionsAllowed > 0 || !selector.Matches(labels.Set(pod.Labels)) {
			continue
		}

		root := kinds.ObjectName{Group: policyv1.GroupName, Kind: "PodDisruptionBudget", Namespace: budget.Namespace, Name: budget.Name}
		return Lead{
			Failing: []kinds.ObjectName{root}, Root: root, Short: "drain blocked by PDB " + budget.Namespace + "/" + budget.Name,
			Why: "PDB " + budget.Name + " allows no eviction of pod " + full + ".",
		}
	}

	return lead
}

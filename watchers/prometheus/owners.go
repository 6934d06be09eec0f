package prometheus

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"fathom/watchers/kinds"
)

// The parts of generated names. Kubernetes' random texts have no vowels, so a word such as "admin" is none.
const (
	randomLetter = "[bcdfghjklmnpqrstvwxz2456789]"
	templateHash = randomLetter + "{5,10}"
	scheduleTime = "[0-9]{8,10}"
	longestStem  = 58 // what precedes a pod's random suffix is cut to this length
)

// podPattern returns the regular expression for the names that a workload gives its pods.
func podPattern(workload kinds.ObjectName) string {
	stem, middle := workload.Name+"-", ""

	switch workload.Kind {
	case "Pod":
		return oneOf(workload.Name)
	case "StatefulSet":
		return oneOf(stem) + "[0-9]+"
	case "Deployment":
		middle = templateHash + "-"
	case "CronJob":
		middle = scheduleTime + "-([0-9]+-)?"
	case "Job":
		middle = "([0-9]+-)?"
	}

	stem = stem[:min(len(stem), longestStem)]
	if room := longestStem - len(stem); room <= 10 { // the cut may fall into the middle part
		middle = fmt.Sprintf("(%s|(%s|[013]){%d})", middle, randomLetter, room)
	}

	return oneOf(stem) + middle + randomLetter + "{5}"
}

// Owner tells whether pods are a workload's, also those that no longer exist.
type Owner struct {
	pods, controllers *regexp.Regexp
}

// OwnerOf returns the test for a workload.
func OwnerOf(workload kinds.ObjectName) Owner {
	controller := oneOf(workload.Kind + "/" + workload.Name)

	switch workload.Kind {
	case "Deployment":
		controller = oneOf("ReplicaSet/"+workload.Name+"-") + "[a-z0-9]+"
	case "CronJob":
		controller = oneOf("Job/"+workload.Name+"-") + scheduleTime
	}

	whole := func(pattern string) *regexp.Regexp {
		return regexp.MustCompile("(?i)^(" + strings.ToValidUTF8(pattern, "") + ")$") // Azure may change the case of label values
	}
	return Owner{whole(podPattern(workload)), whole(controller)}
}

// Owns goes by the pod's controller, as KIND/NAME, or by its name if that is unknown.
func (o Owner) Owns(pod, controller string) bool {
	if controller != "" {
		return o.controllers.MatchString(controller)
	}

	return o.pods.MatchString(pod)
}

// controllers returns KIND/NAME for the pods that kube-state-metrics has seen.
func (c *Cluster) controllers(ctx context.Context, state selector, w Window) (map[string]string, error) {
	query := "max by(pod,exported_pod,owner_kind,owner_name)(max_over_time(%s[%s]))"
	owners, err := c.Query(ctx, fmt.Sprintf(query, state.with("owner_is_controller", "!=", "false").of("kube_pod_owner"), duration(w.Span())), w.End)

	byPod := make(map[string]string, len(owners))
	for _, sample := range owners {
		byPod[labelOf(sample.Metric, "pod")] = labelOf(sample.Metric, "owner_kind") + "/" + labelOf(sample.Metric, "owner_name")
	}

	return byPod, err
}

// selection is the same pods in the series of both exporters. state is nil if they cannot be told there.
type selection struct{ usage, state selector }

func (c *Cluster) inNamespace(namespace string) selection {
	return selection{c.all().containers().with("namespace", "=", namespace), c.all().with(c.stateLabel("namespace"), "=", namespace)}
}

func (c *Cluster) withPods(s selection, operator, pattern string) selection {
	return selection{s.usage.with("pod", operator, pattern), s.state.with(c.stateLabel("pod"), operator, pattern)}
}

// podsOf selects by name, and excludes the namesakes of other controllers. A list of all pods would not fit into a URL.
func (c *Cluster) podsOf(ctx context.Context, workload kinds.ObjectName, w Window) (selection, error) {
	s := c.withPods(c.inNamespace(workload.Namespace), "=~", podPattern(workload))
	if workload.Kind == "Pod" {
		return s, nil
	}

	controllers, err := c.controllers(ctx, s.state, w)

	var others []string
	owner := OwnerOf(workload)

	for pod, controller := range controllers {
		if !owner.Owns(pod, controller) {
			others = append(others, pod)
		}
	}
	if len(others) > 0 {
		s = c.withPods(s, "!~", oneOf(others...))
	}

	return s, err
}

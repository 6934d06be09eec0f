package podlogs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// listedContainer is a container that may have a log.
type listedContainer struct {
	namespace, pod, name   string
	restarted, only, ready bool
	unscheduled            bool
}

// containerList is the containers of some pods at one moment.
type containerList struct {
	containers []listedContainer
	pods       int
	state      feed.State // Partial if there may be more pods
}

// listContainers waits for the containers of a pod or, if that is empty, of a set of pods.
func listContainers(ctx context.Context, hub *watchers.Hub, pod string, opt SetOptions) (list containerList, err error) {
	list.state = feed.State{Phase: feed.Live}

	if pod != "" {
		if opt.Masker != nil {
			ctx = mask.Learning(ctx, opt.Masker)
		}

		list.pods = 1
		list.containers, err = containersOfPod(ctx, hub, opt.Namespace, pod)
		return list, err
	}

	selector, err := opt.readSelector(ctx, hub)
	if err != nil {
		return list, err
	}

	pods, err := awaitPods(ctx, hub, opt)
	if err != nil {
		return list, err
	}

	list.state = list.state.With(pods.State.Gap("pods"))

	var selected []*kinds.PodRow
	for _, row := range pods.All() {
		pod := row.(*kinds.PodRow)
		if !selector.Matches(pod.Labels) {
			continue
		}

		selected = append(selected, pod)
		names := podContainers(pod)

		for _, name := range names {
			list.containers = append(list.containers, listedContainer{
				namespace: pod.Namespace, pod: pod.Name, name: name,
				restarted: pod.Restarts > 0, only: len(names) == 1, ready: pod.Class == kinds.PodRunning, unscheduled: pod.Node == "",
			})
		}
	}

	list.pods = len(selected)
	if err := learnPods(ctx, hub, opt, selected); err != nil {
		return list, fmt.Errorf("reading the pods' specs, to mask their secrets: %w", err)
	}

	return list, nil
}

// readSelector returns that of the Service or, without one, a selector of everything.
func (opt SetOptions) readSelector(ctx context.Context, hub *watchers.Hub) (labels.Selector, error) {
	if opt.Service == "" {
		return labels.Everything(), nil
	}

	service, err := hub.Object(ctx, kinds.Services(), opt.Namespace, opt.Service)
	if err != nil {
		return nil, err
	}

	selector, _, _ := unstructured.NestedStringMap(service.Object, "spec", "selector")
	if len(selector) == 0 {
		return nil, fmt.Errorf("service %s has no selector, and so no pods", opt.Service)
	}
	return labels.SelectorFromSet(selector), nil
}

func awaitPods(ctx context.Context, hub *watchers.Hub, opt SetOptions) (*feed.Snapshot, error) {
	pods := opt.openPods(hub)
	defer pods.Close()

	list := pods.Snapshot()
	for ; list.State.Loading() || list.State.Doing == watchers.Checking; list = pods.Snapshot() {
		if run.Sleep(ctx, feed.MinPublish/5, nil) {
			continue
		}
		if list.State.Why == "" {
			return nil, fmt.Errorf("listing pods: %w", context.Cause(ctx))
		}
		return nil, errors.New("listing pods: " + list.State.Why)
	}

	if list.State.Phase != feed.Live {
		return nil, list.State.Collected.Mark(errors.New("pods: " + list.State.Why))
	}
	return list, nil
}

func containersOfPod(ctx context.Context, hub *watchers.Hub, namespace, name string) ([]listedContainer, error) {
	object, err := hub.Object(ctx, kinds.Pods(), namespace, name)
	if err != nil {
		return nil, fmt.Errorf("pod %s: %w", name, err)
	}

	var pod corev1.Pod
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &pod); err != nil {
		return nil, fmt.Errorf("pod %s: %w", name, err)
	}

	var all []listedContainer
	names := containerNames(&pod)
	ready := !slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return !s.Ready })

	for _, container := range names {
		status := containerIn(&pod, container)
		all = append(all, listedContainer{
			namespace: pod.Namespace, pod: name, name: container,
			restarted: status.restarts > 0 || status.last != nil, only: len(names) == 1, ready: ready, unscheduled: pod.Spec.NodeName == "",
		})
	}

	return all, nil
}

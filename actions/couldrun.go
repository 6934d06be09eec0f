package actions

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"

	"fathom/analysis/schedule"
)

// CouldRun returns for each node whether a pod could run there now, by the rules of the scheduler. A pod that has a node is judged as if it were
// looking for one. unjudged is what the scheduler also looks at. It reads all pods and nodes, which takes a while in a large cluster.
func CouldRun(ctx context.Context, k kubernetes.Interface, pod *corev1.Pod) (vs []schedule.Verdict, unjudged []string, err error) {
	o, err := readCluster(ctx, k, &forecast{node: &corev1.Node{}, leaving: []*leaving{{pod: pod}}})
	if err != nil {
		return nil, nil, err
	}
	o.Pods = slices.DeleteFunc(o.Pods, func(p *corev1.Pod) bool { return p.Namespace == pod.Namespace && p.Name == pod.Name })
	c := schedule.New(o)
	return c.Fit(pod), c.Unjudged(pod), nil
}

package kube

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/analysis/change"
	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/internal/kube/impact"
	"fathom/internal/kube/ownership"
	"fathom/keymap"
	"fathom/watchers"
)

func cordon() actions.Action {
	return With(actions.Action{
		ID: "nodes.cordon", Title: "Cordon node", Resources: []string{"nodes"}, Key: keymap.Key{Keys: "c", Help: "cordon", Hint: true, Instead: true},
	}, Change{
		Edit: func(o *unstructured.Unstructured, _ actions.Request) error {
			return unstructured.SetNestedField(o.Object, true, "spec", "unschedulable")
		},
		Preview: func(ctx context.Context, c *cluster.Cluster, t actions.Target, _, _ *unstructured.Unstructured) impact.Notes {
			pods := impact.Info.Says(staying(ctx, c, t))
			pods.Variant = t.Name // in one note for several nodes, the count would read as their sum

			return impact.Notes{pods, impact.Routine.Says("New pods will not be scheduled here unless they tolerate the unschedulable taint (DaemonSet pods do).")}
		},
		Done: func(actions.Request) string { return "is cordoned" },
	})
}

func uncordon() actions.Action {
	return With(actions.Action{
		ID: "nodes.uncordon", Title: "Uncordon node", Resources: []string{"nodes"}, Key: keymap.Key{Keys: "u", Help: "uncordon", Hint: true},
	}, Change{
		Edit: func(o *unstructured.Unstructured, _ actions.Request) error {
			unstructured.RemoveNestedField(o.Object, "spec", "unschedulable")
			return nil
		},
		Preview: func(context.Context, *cluster.Cluster, actions.Target, *unstructured.Unstructured, *unstructured.Unstructured) impact.Notes {
			return impact.Notes{impact.Routine.Says("New pods can be scheduled here again, subject to the node's taints and conditions.")}
		},
		Done: func(actions.Request) string { return "is uncordoned" },
	})
}

// GetNode reads the node that a target names.
func GetNode(ctx context.Context, c *cluster.Cluster, t actions.Target) (*corev1.Node, error) {
	k, err := actions.KubeOf(c)
	if err != nil {
		return nil, err
	}
	return actions.ReadObject(ctx, t, t.String(), func(ctx context.Context) (*corev1.Node, error) {
		return typed.CoreV1(k).Nodes().Get(ctx, t.Name, metav1.GetOptions{})
	})
}

func staying(ctx context.Context, c *cluster.Cluster, t actions.Target) string {
	ctx, cancel := context.WithTimeout(ctx, actions.ReadTimeout)
	defer cancel()

	n := 0
	query := watchers.Query{Fields: change.PodsOn(t.Name).FieldSelector, FirstPage: true, SampleSize: 1000}
	read := watchers.EachTyped(ctx, actions.Reader(c), query, func(pod *corev1.Pod) {
		if !ownership.IsFinished(pod) {
			n++
		}
	})
	if read.Err != nil {
		return "Existing pods will keep running (pod count unavailable)."
	}

	more := ""
	if read.More > 0 {
		more = "at least "
	}
	if n == 1 && more == "" {
		return "1 pod will keep running on the node."
	}
	return fmt.Sprintf("%s%d pods will keep running on the node.", more, n)
}

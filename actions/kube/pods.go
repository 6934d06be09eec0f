package kube

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"fathom/actions"
	"fathom/cluster"
	"fathom/cluster/typed"
)

// GetPod reads the pod that a target names.
func GetPod(ctx context.Context, c *cluster.Cluster, t actions.Target) (*corev1.Pod, error) {
	k, err := actions.KubeOf(c)
	if err != nil {
		return nil, err
	}
	return actions.ReadObject(ctx, t, t.String(), func(ctx context.Context) (*corev1.Pod, error) {
		return typed.CoreV1(k).Pods(t.Namespace).Get(ctx, t.Name, metav1.GetOptions{})
	})
}

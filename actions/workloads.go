package actions

import (
	"context"
	"fmt"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"fathom/cluster"
)

// patching returns the permissions to patch an object or one of its subresources, and to read it for the preview.
func patching(t Target, subresource string) []Permission {
	p := Permission{Verb: "patch", Group: t.Group, Resource: t.Resource, Subresource: subresource, Namespace: t.Namespace, Name: t.Name}
	read := p
	read.Verb = "get"
	return []Permission{p, read}
}

// autoscalers returns the HorizontalPodAutoscalers that will change the number of replicas again.
func autoscalers(ctx context.Context, c *cluster.Cluster, t Target) []string {
	k, err := kubeOf(c)
	if err != nil {
		return nil
	}
	list, err := listAll[*autoscalingv2.HorizontalPodAutoscaler](ctx, "the autoscalers", k.AutoscalingV2().HorizontalPodAutoscalers(t.Namespace).List)
	if err != nil {
		return []string{"Whether a HorizontalPodAutoscaler scales it could not be read."}
	}
	var lines []string
	for _, h := range list {
		ref := h.Spec.ScaleTargetRef
		if ref.Kind != t.Kind || ref.Name != t.Name || schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).Group != t.Group {
			continue
		}
		lines = append(lines, fmt.Sprintf("HorizontalPodAutoscaler %s scales it between %d and %d and will change the number again (0 switches it off).",
			h.Name, ptr.Deref(h.Spec.MinReplicas, 1), h.Spec.MaxReplicas))
	}
	return lines
}

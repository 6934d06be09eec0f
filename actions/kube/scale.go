package kube

import (
	"context"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/keymap"
)

// maxReplicas limits the input, to catch typing errors. It is far more than most clusters can run (kubernetes.io:
// 150,000 pods in total).
const maxReplicas = 100000

// detailReplicas is the key in Target.Detail for the row's spec.replicas, in decimal.
const detailReplicas = "replicas"

const idScaleObject = "objects.scale"

func scale() actions.Action {
	return scaling(actions.Action{
		ID: "workloads.scale", Key: keymap.Key{Keys: "s", Help: "scale", Hint: true, Instead: true},
		Resources: []string{"deployments", "statefulsets", "replicasets"},
		Input:     &actions.Input{Initial: func(t actions.Target) string { return t.Detail[detailReplicas] }},
	})
}

// scaleObject scales objects of all other kinds that have a number of replicas, such as custom resources.
func scaleObject() actions.Action {
	return scaling(actions.Action{
		ID: idScaleObject, Key: keymap.Key{Keys: "s", Help: "scale, if supported"}, Resources: []string{actions.AnyObject},
		Input: &actions.Input{Whole: true, Current: func(ctx context.Context, c *cluster.Cluster, t actions.Target) (string, string, error) {
			o, err := getScale(ctx, c, t)
			if err != nil {
				return "", "", err
			}
			return strconv.FormatInt(replicas(o), 10), "", nil
		}},
	})
}

// getScale reads the scale of an object. It returns a *Refusal if its kind has none.
func getScale(ctx context.Context, c *cluster.Cluster, t actions.Target) (*unstructured.Unstructured, error) {
	o, err := actions.GetObject(ctx, c, t, "scale")
	if err == nil {
		return explicit(o), nil
	}
	if apierrors.IsNotFound(err) {
		if _, err := actions.GetObject(ctx, c, t, ""); err == nil {
			return nil, actions.Refuse("%s cannot be scaled: its kind has no scale subresource", t)
		}
	}
	return o, err
}

// explicit sets the number of replicas of a scale if it is 0, which the API server leaves out.
func explicit(scale *unstructured.Unstructured) *unstructured.Unstructured {
	_ = unstructured.SetNestedField(scale.Object, replicas(scale), "spec", "replicas") // spec is a map
	return scale
}

// scaling completes an action that sets the number of replicas.
func scaling(a actions.Action) actions.Action {
	a.Title, a.Subresource, a.Risk = "Scale", "scale", actions.Reversible
	a.Input.Prompt, a.Input.Check = "Replicas", func(_ actions.Target, s string) error { _, err := parseReplicas(s); return err }
	return With(a, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			want, err := parseReplicas(r.Input)
			if err != nil {
				return err
			}
			return unstructured.SetNestedField(o.Object, want, "spec", "replicas")
		},
		Done:    func(r actions.Request) string { return "is scaled to " + r.Input },
		Already: "already has this number of replicas",
	})
}

func parseReplicas(s string) (int64, error) {
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil || n < 0 || n > maxReplicas {
		return 0, fmt.Errorf("invalid replica count %q: must be an integer from 0 to %d", s, maxReplicas)
	}
	return n, nil
}

func replicas(o *unstructured.Unstructured) int64 {
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
	return n
}

package kube

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/cluster"
	"fathom/keymap"
)

func label() actions.Action {
	return metadata(actions.Action{
		ID: "objects.label", Title: "Label", Key: keymap.Key{Keys: "L", Help: "label"},
	}, "labels", strings.Fields)
}

func annotate() actions.Action {
	return metadata(actions.Action{
		ID: "objects.annotate", Title: "Annotate", Key: keymap.Key{Keys: "@", Help: "annotate"},
	}, "annotations", func(s string) []string { return []string{s} }) // a value can contain spaces
}

// metadata completes an action that sets and removes labels or annotations, which are written as for kubectl.
func metadata(a actions.Action, field string, split func(string) []string) actions.Action {
	a.Resources, a.Risk = []string{actions.AnyObject}, actions.Reversible
	a.Input = &actions.Input{
		Hidden: field == "annotations", // they hold anything, also tokens
		Prompt: "KEY=VALUE, or KEY- to remove it", Example: "team=shop",
		Check: func(_ actions.Target, s string) error {
			for _, one := range split(s) {
				k, _, sets := strings.Cut(one, "=")
				if !sets && !strings.HasSuffix(one, "-") || k == "" {
					return fmt.Errorf("%q: write KEY=VALUE, or KEY- to remove it", one)
				}
				if sets && slices.Contains(split(s), k+"-") {
					return fmt.Errorf("%s is both set and removed: leave one out", k)
				}
			}
			return nil
		},
		Current: current(func(_ actions.Target, o *unstructured.Unstructured) (string, string, error) {
			now, _, _ := unstructured.NestedStringMap(masked(o.Object), "metadata", field)
			var all []string
			for _, k := range slices.Sorted(maps.Keys(now)) {
				if v := now[k]; len(v) <= 60 && !strings.Contains(v, "\n") {
					all = append(all, k+"="+v)
				} else {
					all = append(all, k+"=...")
				}
			}
			if len(all) == 0 {
				return "", "It has no " + field + ".", nil
			}
			return "", strings.Join(all, "\n"), nil
		}),
	}
	return With(a, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			for _, one := range split(r.Input) {
				k, v, sets := strings.Cut(one, "=")
				if !sets {
					unstructured.RemoveNestedField(o.Object, "metadata", field, strings.TrimSuffix(one, "-"))
				} else if err := unstructured.SetNestedField(o.Object, v, "metadata", field, k); err != nil {
					return err
				}
			}
			return nil
		},
		Preview: func(_ context.Context, _ *cluster.Cluster, t actions.Target, before, after *unstructured.Unstructured) []string {
			if s, _, _ := unstructured.NestedFieldNoCopy(before.Object, "spec", "selector"); s != nil && field == "labels" {
				return []string{"Only its own labels change, not those of its pods."}
			}
			if t.Resource == "pods" && field == "labels" {
				return []string{"Services and controllers select pods by labels: it may leave them, or join others."}
			}
			return nil
		},
		Done: func(actions.Request) string { return "has the new " + field },
	})
}

// finalizersOf explains the finalizers of Kubernetes itself.
var finalizersOf = map[string]string{
	"kubernetes.io/pvc-protection":                "It keeps the claim while a pod uses it.",
	"kubernetes.io/pv-protection":                 "It keeps the volume while a claim is bound to it.",
	"foregroundDeletion":                          "The garbage collector deletes what the object owns first.",
	"orphan":                                      "The garbage collector detaches what the object owns first.",
	"batch.kubernetes.io/job-tracking":            "The job controller counts the pod first.",
	"service.kubernetes.io/load-balancer-cleanup": "The cloud's load balancer is deleted first; without it, that may stay, and cost money.",
	"customresourcecleanup.apiextensions.k8s.io":  "All objects of the kind are deleted first.",
}

func removeFinalizer() actions.Action {
	return With(actions.Action{
		ID: "objects.finalizer", Title: "Remove a finalizer", Resources: []string{actions.AnyObject}, Risk: actions.Critical,
		Key: keymap.Key{Keys: "ctrl+x", Help: "remove a finalizer"},
		Input: &actions.Input{
			Prompt: "Finalizer", Example: "example.com/cleanup",
			Check: func(_ actions.Target, s string) error {
				if s == "" {
					return fmt.Errorf("write the name of one finalizer")
				}
				return nil
			},
			Current: current(func(t actions.Target, o *unstructured.Unstructured) (string, string, error) {
				all := o.GetFinalizers()
				switch len(all) {
				case 0:
					return "", "", actions.Refuse("%s has no finalizer", t)
				case 1:
					return all[0], "", nil
				}
				return all[0], "It has these, of which one is removed at a time:\n" + strings.Join(all, "\n"), nil
			}),
		},
	}, Change{
		Edit: func(o *unstructured.Unstructured, r actions.Request) error {
			all := o.GetFinalizers()
			i := slices.Index(all, r.Input)
			if i < 0 {
				return actions.Refuse("%s has no finalizer %s", r.Target, r.Input)
			}
			o.SetFinalizers(slices.Delete(all, i, i+1))
			return nil
		},
		Preview: func(_ context.Context, _ *cluster.Cluster, _ actions.Target, before, after *unstructured.Unstructured) []string {
			var lines []string
			for _, f := range before.GetFinalizers() {
				if slices.Contains(after.GetFinalizers(), f) {
					continue
				}
				why := finalizersOf[f]
				if why == "" {
					domain, _, _ := strings.Cut(f, "/")
					why = fmt.Sprintf("A controller of %s removes it when it has cleaned up. If that controller still runs, let it finish: look at its logs first.", domain)
				}
				lines = append(lines, why)
			}
			if before.GetDeletionTimestamp() != nil && len(after.GetFinalizers()) == 0 {
				lines = append(lines, "The object is deleted at once, because nothing else holds it.")
			}
			return lines
		},
		Done: func(r actions.Request) string { return "no longer has the finalizer " + r.Input },
	})
}

//go:build integration

package actions

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"fathom/cluster"
	"fathom/internal/diff/edits"
)

// generated are the fields that the API server and the controllers generate. They are different after an object was created again.
var generated = map[string][]string{
	"":           {"metadata.uid", "metadata.resourceVersion", "metadata.creationTimestamp", "metadata.generation", "metadata.managedFields", "status"},
	"Service":    {"spec.clusterIP"},
	"Job":        {"spec.selector.matchLabels.batch.kubernetes.io/controller-uid", "spec.template.metadata.labels.", "metadata.labels."},
	"Pod":        {"spec.nodeName", "metadata.labels.topology."}, // the labels of its node
	"Deployment": {"metadata.annotations"},
}

func gvrOf(t Target) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: t.Group, Version: t.Version, Resource: t.Resource}
}

// testUndo changes objects of many kinds and takes that back, and deletes them and brings them back. An independent client compares
// each with what it was before.
func testUndo(t *testing.T, s *sandbox, each int) {
	r := s.runner(t, s.Kubeconfig(), false)
	config, err := clientcmd.BuildConfigFromFlags("", s.Kubeconfig())
	must(t, err)
	config.QPS = -1
	client, err := dynamic.NewForConfig(config)
	must(t, err)
	text, err := os.ReadFile("testdata/objects.yaml")
	must(t, err)
	_, err = client.Resource(gvrOf(Target{Version: "v1", Resource: "namespaces"})).Create(t.Context(), &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": "undo"}}}, metav1.CreateOptions{})
	must(t, err)
	known, err := r.cluster.Kube().Resources(t.Context())
	must(t, err)
	differs := map[string]map[string]bool{} // the generated fields by kind
	objects := 0
	for n := range each {
		for doc := range strings.SplitSeq(strings.ReplaceAll(string(text), "NAME", fmt.Sprintf("x%d", n)), "---\n") {
			o := &unstructured.Unstructured{}
			data, err := yaml.YAMLToJSON([]byte(doc))
			must(t, err)
			must(t, o.UnmarshalJSON(data))
			group, version, ok := strings.Cut(o.GetAPIVersion(), "/")
			if !ok {
				group, version = "", group
			}
			i := slices.IndexFunc(known.List, func(r cluster.Resource) bool { return r.Kind == o.GetKind() && r.Group == group })
			if i < 0 {
				t.Fatalf("no resource for %s", o.GetKind())
			}
			target := Target{Kind: o.GetKind(), Group: group, Version: version, Resource: known.List[i].Name, Namespace: o.GetNamespace(), Name: o.GetName()}
			objectsOf := client.Resource(gvrOf(target)).Namespace(target.Namespace)
			made, err := objectsOf.Create(t.Context(), o, metav1.CreateOptions{})
			must(t, err)
			objects++
			target.UID = string(made.GetUID())
			read := func() *unstructured.Unstructured {
				t.Helper()
				o, err := objectsOf.Get(t.Context(), target.Name, metav1.GetOptions{})
				must(t, err)
				return o
			}
			same := func(what string, before, after *unstructured.Unstructured) {
				t.Helper()
				for _, e := range edits.Between(before.Object, after.Object) {
					f := e.Field()
					isGenerated := func(prefix string) bool { return strings.HasPrefix(f, prefix) }
					if !slices.ContainsFunc(slices.Concat(generated[""], generated[target.Kind]), isGenerated) {
						t.Errorf("%s: %s is %v after it was %s, and was %v", target, f, e.Is, what, e.Was)
						continue
					}
					if differs[target.Kind] == nil {
						differs[target.Kind] = map[string]bool{}
					}
					differs[target.Kind][f] = true
				}
			}

			before := read()
			labelled := r.act("objects.label", "changed=yes", target)
			if labelled.Status != Done || read().GetLabels()["changed"] != "yes" {
				t.Errorf("%s: labelled: %+v", target, labelled)
				continue
			}
			if back, err := r.undo(labelled); err != nil || back.Status != Done {
				t.Errorf("%s: label undone: %+v, %v", target, back, err)
			}
			same("changed back", before, read())

			deleted := r.act("objects.delete", "", target)
			if deleted.Status != Done {
				t.Errorf("%s: deleted: %+v", target, deleted)
				continue
			}
			eventually(t, target.String()+" is gone", func(ctx context.Context) bool {
				_, err := objectsOf.Get(ctx, target.Name, metav1.GetOptions{})
				return apierrors.IsNotFound(err)
			})
			if back, err := r.undo(deleted); err != nil || back.Status != Done {
				t.Errorf("%s: created again: %+v, %v", target, back, err)
				continue
			}
			same("created again", before, read())
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(differs)) {
		t.Logf("%s: generated anew: %s", kind, strings.Join(slices.Sorted(maps.Keys(differs[kind])), ", "))
	}
	t.Logf("%d objects of %d kinds", objects, len(differs))

	// The pods must not run on the nodes of the next test.
	namespaces := client.Resource(gvrOf(Target{Version: "v1", Resource: "namespaces"}))
	must(t, namespaces.Delete(t.Context(), "undo", metav1.DeleteOptions{}))
	eventually(t, "the namespace is gone", func(ctx context.Context) bool {
		_, err := namespaces.Get(ctx, "undo", metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})
}

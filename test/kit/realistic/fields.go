package realistic

import (
	"encoding/json"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/client-go/applyconfigurations"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"
)

var builtInTypes = sync.OnceValue(func() managedfields.TypeConverter { return applyconfigurations.NewTypeConverter(scheme.Scheme) })

var (
	statusFields    = fieldpath.NewSet(fieldpath.MakePathOrDie("status"))
	unmanagedFields = fieldpath.NewSet(
		fieldpath.MakePathOrDie("apiVersion"), fieldpath.MakePathOrDie("kind"),
		fieldpath.MakePathOrDie("metadata", "name"), fieldpath.MakePathOrDie("metadata", "namespace"),
		fieldpath.MakePathOrDie("metadata", "uid"), fieldpath.MakePathOrDie("metadata", "creationTimestamp"),
		fieldpath.MakePathOrDie("metadata", "generation"), fieldpath.MakePathOrDie("metadata", "resourceVersion"))
)

func isBuiltIn(o Object) bool { return scheme.Scheme.Recognizes(o.GetObjectKind().GroupVersionKind()) }

// managedFields gives the status to a controller, and the rest to manager.
func managedFields(o Object, manager string) []metav1.ManagedFieldsEntry {
	converter := builtInTypes()
	statusManager := byController
	if _, isPod := o.(*corev1.Pod); isPod {
		statusManager = byKubelet
	}
	if !isBuiltIn(o) {
		converter = managedfields.NewDeducedTypeConverter()
		statusManager = byOperator
	}

	entry := func(manager, subresource string, fields *fieldpath.Set) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{
			Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, Subresource: subresource, Time: new(o.GetCreationTimestamp()),
			APIVersion: o.GetObjectKind().GroupVersionKind().GroupVersion().String(),
			FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(string(must(fields.ToJSON()))),
		}
	}

	all := must(must(converter.ObjectToTyped(o)).ToFieldSet()).RecursiveDifference(unmanagedFields)
	spec := all.RecursiveDifference(statusFields)
	entries := []metav1.ManagedFieldsEntry{entry(manager, "", spec)}

	status := all.Difference(spec)
	if !status.Empty() {
		entries = append(entries, entry(statusManager, "status", status))
	}
	return entries
}

// manifestOf returns an object as its author has written it.
func manifestOf(o Object) *unstructured.Unstructured {
	manifest := &unstructured.Unstructured{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(o))}
	delete(manifest.Object, "status")
	delete(manifest.Object, "metadata")

	manifest.SetName(o.GetName())
	manifest.SetNamespace(o.GetNamespace())
	manifest.SetLabels(o.GetLabels())
	return manifest
}

func setLastApplied(o Object) {
	applied := string(must(json.Marshal(manifestOf(o)))) + "\n"
	o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{corev1.LastAppliedConfigAnnotation: applied}))
}

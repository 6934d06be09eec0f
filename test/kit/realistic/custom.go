package realistic

import (
	"fmt"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-api/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

const objectsPerCustomKind = 20

type widget struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              map[string]string `json:"spec"`
	Status            widgetStatus      `json:"status"`
}

type widgetStatus struct {
	Conditions []metav1.Condition `json:"conditions"`
}

// addCustomKind adds the CRD widgetNs, with a schema of 30 KB, and its objects, of which one is not ready.
func (b *builder) addCustomKind(i int) {
	group := fmt.Sprintf("operator%d.example.test", i/5)
	kind := fmt.Sprint("Widget", i)
	names := apiextensionsv1.CustomResourceDefinitionNames{Kind: kind, ListKind: kind + "List", Singular: strings.ToLower(kind), Plural: strings.ToLower(kind) + "s"}

	type properties = map[string]apiextensionsv1.JSONSchemaProps
	fields := properties{}
	for n := range 150 {
		description := strings.Repeat(fmt.Sprintf("Option %d decides how the operator reconciles a %s. ", n, kind), 3)
		fields[fmt.Sprint("option", n)] = apiextensionsv1.JSONSchemaProps{Type: "string", Description: description}
	}

	b.add(&apiextensionsv1.CustomResourceDefinition{
		APIVersion: apiextensionsv1.SchemeGroupVersion.String(), Kind: "CustomResourceDefinition", Name: names.Plural + "." + group, Generation: 1,
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{Group: group, Scope: apiextensionsv1.NamespaceScoped, Names: names, Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{
			Name: "v1", Served: true, Storage: true,
			Subresources: &apiextensionsv1.CustomResourceSubresources{Status: &apiextensionsv1.CustomResourceSubresourceStatus{}},
			Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", Properties: properties{
				"spec": {Type: "object", Properties: fields}, "status": {Type: "object", XPreserveUnknownFields: new(true)},
			}}},
		}}},
		Status: apiextensionsv1.CustomResourceDefinitionStatus{AcceptedNames: names, StoredVersions: []string{"v1"}, Conditions: []apiextensionsv1.CustomResourceDefinitionCondition{
			{Type: apiextensionsv1.NamesAccepted, Status: apiextensionsv1.ConditionTrue, Reason: "NoConflicts", Message: "no conflicts found", LastTransitionTime: b.ago(60 * day)},
			{Type: apiextensionsv1.Established, Status: apiextensionsv1.ConditionTrue, Reason: "InitialNamesAccepted", LastTransitionTime: b.ago(60 * day)},
		}},
	}, byOperator, 60*day)

	for n := range objectsPerCustomKind {
		ready := metav1.Condition{Type: "Ready", Status: metav1.ConditionTrue, Reason: "Reconciled", LastTransitionTime: b.ago(time.Hour)}
		if n == 0 {
			ready = metav1.Condition{Type: "Ready", Status: metav1.ConditionFalse, Reason: "ReconcileFailed", Message: "quota exceeded", LastTransitionTime: b.ago(time.Hour)}
		}

		object := &widget{
			APIVersion: group + "/v1", Kind: kind, Namespace: namespaceName((i + n) % b.shape.namespaces(b.size)), Name: fmt.Sprint("widget-", n), Generation: 1,
			Spec: map[string]string{}, Status: widgetStatus{Conditions: []metav1.Condition{ready}},
		}
		for field := range 24 {
			object.Spec[fmt.Sprint("option", field)] = digest(kind, object.Name, fmt.Sprint(field))[:8]
		}
		b.add(&unstructured.Unstructured{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(object))}, byOperator, 30*day)
	}
}

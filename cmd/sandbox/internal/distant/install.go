package distant

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
)

// Namespaces are those of the sample that [Developer] may edit.
var Namespaces = []string{"shop", "data"}

const kinds, kindsPerGroup, kindsWithObjects, objectsPerKind = 150, 10, 20, 5

const (
	definition = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: thing%[1]ds.%[2]s}, spec: {
  group: %[2]s, scope: Namespaced, names: {plural: thing%[1]ds, kind: Thing%[1]d},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`
	thing   = `{apiVersion: %s/v1, kind: Thing%d, metadata: {name: thing-%d}, status: {conditions: [{type: Ready, status: "True"}]}}`
	binding = `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: %[1]s},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}, subjects: [{kind: User, name: %[1]s}]}`
)

func groupOf(kind int) string { return fmt.Sprintf("group%d.example.com", kind/kindsPerGroup) }

type manifest struct{ path, yaml string }

func manifests() (all []manifest) {
	for kind := range kinds {
		path := fmt.Sprintf("apiextensions.k8s.io/v1/customresourcedefinitions/thing%ds.%s", kind, groupOf(kind))
		all = append(all, manifest{path, fmt.Sprintf(definition, kind, groupOf(kind))})
	}

	for kind := range kindsWithObjects {
		for i := range objectsPerKind {
			path := fmt.Sprintf("%s/v1/namespaces/%s/thing%ds/thing-%d", groupOf(kind), Namespaces[0], kind, i)
			all = append(all, manifest{path, fmt.Sprintf(thing, groupOf(kind), kind, i)})
		}
	}

	for _, namespace := range Namespaces {
		path := "rbac.authorization.k8s.io/v1/namespaces/" + namespace + "/rolebindings/" + Developer
		all = append(all, manifest{path, fmt.Sprintf(binding, Developer)})
	}

	return all
}

// Install applies the CRDs, their objects and the developer's rights.
func Install(ctx context.Context, client rest.Interface) error {
	for _, m := range manifests() {
		var last error

		err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			last = client.Patch(types.ApplyPatchType).AbsPath("/apis", m.path).SetHeader("Accept", "application/json").
				Param("fieldManager", "fathom-sandbox").Param("force", "true").Body([]byte(m.yaml)).Do(ctx).Error()
			if apierrors.IsNotFound(last) { // a new CRD is not served at once
				return false, nil
			}
			return true, last
		})
		if err != nil {
			return fmt.Errorf("applying %s: %w", m.path, last)
		}
	}

	return nil
}

// Package describe runs kubectl's describers. They link the clients of every API group, and kustomize, so the view that
// shows their text is given [Object] and does not import this package.
package describe

import (
	"context"
	"net/http"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubectl "k8s.io/kubectl/pkg/describe"

	"fathom/cluster"
)

// Object returns the output of kubectl describe, unless the kind has no describer. The describer's requests go to answers,
// and it only receives masked objects.
func Object(ctx context.Context, answers http.RoundTripper, resource schema.GroupVersionResource, kind, namespace, name string) (text string, ok bool, err error) {
	config, gvk := cluster.MaskedConfig(ctx, answers), resource.GroupVersion().WithKind(kind)

	describer, ok := kubectl.DescriberFor(gvk.GroupKind(), config)
	if !ok {
		scope := meta.RESTScopeRoot
		if namespace != "" {
			scope = meta.RESTScopeNamespace
		}
		describer, ok = kubectl.GenericDescriberFor(&meta.RESTMapping{Resource: resource, GroupVersionKind: gvk, Scope: scope}, config)
	}
	if !ok {
		return "", false, nil
	}

	text, err = describer.Describe(namespace, name, kubectl.DescriberSettings{ShowEvents: true, ChunkSize: 500})
	return text, true, err
}

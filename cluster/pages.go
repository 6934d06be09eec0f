package cluster

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/pager"
)

// Each reads a list in pages and calls add with every object.
func Each[L runtime.Object, T runtime.Object](ctx context.Context, list func(context.Context, metav1.ListOptions) (L, error), add func(T)) error {
	read := func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) { return list(ctx, o) }
	return pager.New(read).EachListItem(ctx, metav1.ListOptions{}, func(x runtime.Object) error {
		add(x.(T))
		return nil
	})
}

// Lister calls add with every object of a built-in kind in a namespace, or in all. Actions use [Kube.EachOfKind], and views their hub's.
type Lister func(ctx context.Context, kind schema.GroupVersionKind, namespace string, add func(runtime.Object)) error

// EachOfKind is a [Lister].
func (k *Kube) EachOfKind(ctx context.Context, kind schema.GroupVersionKind, namespace string, add func(runtime.Object)) error {
	gvr, _ := meta.UnsafeGuessKindToResource(kind)
	return Each(ctx, func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
		list, err := scheme.Scheme.New(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err != nil {
			return nil, err
		}
		return list, k.rest.Core().Get().UseProtobufAsDefault().AbsPath(APIPath(kind.GroupVersion())).
			NamespaceIfScoped(namespace, namespace != "").Resource(gvr.Resource).VersionedParams(&o, scheme.ParameterCodec).Do(ctx).Into(list)
	}, add)
}

// APIPath returns the path of an API group: "/api/v1", "/apis/apps/v1".
func APIPath(gv schema.GroupVersion) string {
	if gv.Group == "" {
		return "/api/" + gv.Version
	}
	return "/apis/" + gv.String()
}

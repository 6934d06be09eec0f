package cluster

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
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

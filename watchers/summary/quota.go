package summary

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime"

	"fathom/internal/run"
	"fathom/watchers"
)

// Quota is one limit of a ResourceQuota, as its controller reports it.
type Quota struct {
	Name       string // of the ResourceQuota
	Resource   corev1.ResourceName
	Used, Hard resource.Quantity
	Scoped     bool // it counts only some of the pods
}

// Part returns how much of the limit is used. Of one that allows nothing, that is 0 unless something exists all the same.
func (q Quota) Part() float64 {
	return q.Used.AsApproximateFloat64() / max(q.Hard.AsApproximateFloat64(), 0.001)
}

// Quotas are the limits of a namespace, the fullest first.
type Quotas struct {
	All []Quota
	Old time.Time // when they were read, if that has failed since
}

// pollQuotas is the polling interval, which is that of the usage beside them.
const pollQuotas = 15 * time.Second

// FollowQuotas reads the quotas of a namespace until done is called. latest returns nil until they were read once.
func FollowQuotas(h *watchers.Hub, namespace string) (latest func() *Quotas, done func()) {
	var cur atomic.Pointer[Quotas]
	g := h.Group()
	g.Go("quotas", func(ctx context.Context) {
		for read := time.Now(); ctx.Err() == nil; run.Sleep(ctx, pollQuotas, nil) {
			if all, err := readQuotas(ctx, h, namespace); err == nil {
				read = time.Now()
				cur.Store(&Quotas{All: all})
			} else if was := cur.Load(); was != nil {
				cur.Store(&Quotas{All: was.All, Old: read})
			}
		}
	})
	return cur.Load, g.Cancel
}

func readQuotas(ctx context.Context, h *watchers.Hub, namespace string) (all []Quota, err error) {
	err = h.EachOfKind(ctx, corev1.SchemeGroupVersion.WithKind("ResourceQuota"), namespace, func(o runtime.Object) {
		q, ok := o.(*corev1.ResourceQuota)
		if !ok {
			return
		}
		for name, hard := range q.Status.Hard {
			if used, counted := q.Status.Used[name]; counted {
				all = append(all, Quota{q.Name, name, used, hard, len(q.Spec.Scopes) > 0 || q.Spec.ScopeSelector != nil})
			}
		}
	})
	slices.SortFunc(all, func(a, b Quota) int {
		return cmp.Or(cmp.Compare(b.Part(), a.Part()), cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Name, b.Name))
	})
	return all, err
}

package diagnose

import (
	"cmp"

	"fathom/analysis/refs"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// UsedByView lists what refers to an object.
func UsedByView() views.View {
	return mixedView(views.View{Name: "usedby", Object: true, Title: "Used by", Open: newUsedBy})
}

func newUsedBy(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type U = *refs.Referrer
	used := kinds.ObjectName{Group: r.Object.GVR.Group, Kind: r.Object.Kind, Namespace: r.Object.Namespace, Name: r.Object.Name}
	p := newMixed(func() kube.Search { return refs.OpenReferrers(env.Group, env.Hub, used) }, func(u U) (kinds.Resource, feed.Row) { return u.Of, nil })
	return p, p.list(env, r, list.Spec{
		One: "object", Scope: used.Kind + " " + used.Name,
		Order: func(a, b feed.Row) int { // what runs comes first
			return cmp.Or(cmp.Compare(a.(U).Idle, b.(U).Idle), cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
		},
		Columns: []list.Column{
			p.kindColumn().WithPriority(0), kube.NamespaceColumn(), objectColumn(),
			list.Word("HOW", "how", func(u U) string { return u.How(used) }).WithPriority(1).Flex().WithMin(24).Long(),
		},
		Empty: kube.NothingFound("No workload, pod, service account or ingress refers to it. Volumes, custom resources and programs may still use it."),
	})
}

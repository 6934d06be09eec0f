package kube

import (
	"cmp"

	tea "charm.land/bubbletea/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/diagnosis"
	"fathom/analysis/helm"
	"fathom/analysis/kubelet"
	"fathom/keymap"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// WatchIncidents is for a view in which nobody has asked to read logs or Secrets, or to call kubelets.
func WatchIncidents(env *views.Env, namespace string) *diagnosis.Incidents {
	return env.Diagnosis().Incidents(env.Group, diagnosis.Scope{Namespace: namespace}, nil)
}

// CauseColumn has the cause of a fault, in the colour of its verdict. It sorts by [diagnosis.Diagnosis.Order].
func CauseColumn() list.Column {
	c := list.Styled("STATUS", "cause", func(e *diagnosis.Entry) (string, theme.Style) { return e.Cause, views.VerdictStyle(e.Verdict) })
	c.SortKey = list.Of(func(e *diagnosis.Entry) feed.SortKey { return e.Order })
	return c.WithWidth(15).WithMax(24).WithPriority(0).Rules()
}

// WorstFaultFirst is the order in which :faults opens.
func WorstFaultFirst() feed.Query { return feed.Query{Key: CauseColumn().SortKey, Sort: "cause"} }

// WorstIncidentFirst leaves out the victims.
func WorstIncidentFirst() feed.Query {
	query := WorstFaultFirst()
	query.Match = list.Of(func(e *diagnosis.Entry) bool { return e.Depth == 0 })

	return query
}

// KubeletProxy returns where the answers of kubelets come from, or nil. For a saved state, that is never a server.
func KubeletProxy(env *views.Env) kubelet.Proxy {
	if saved := kubelet.SavedProxy(env.Hub); saved != nil {
		return saved
	}
	if env.Lacks(views.Kubelets|views.APIServer) != nil {
		return nil
	}

	return env.Cluster.APIServer()
}

// ToKubelets returns the proxy through which kubelets are asked how full volumes are, or else why they cannot be.
func ToKubelets(env *views.Env) (api kubelet.Proxy, whyNot string) {
	switch {
	case env.Lacks(views.Kubelets) != nil:
		return nil, "Volume usage is unavailable without a live API server."
	case kubelet.SavedProxy(env.Hub) == nil && env.Cluster.ReadOnly():
		return nil, "Kubelet volume usage is unavailable in read-only mode."
	}
	return KubeletProxy(env), ""
}

// kubeletsFor returns those that a list asks how full volumes are, or nil. Such requests stand out in an audit log, so only a list
// of PVCs that the user has opened sends them. print stays as cheap as kubectl get, and says that usage is unknown.
func kubeletsFor(env *views.Env, r pane.Ref, of kinds.Resource) *diagnosis.Kubelets {
	isClaims := of.GVR.GroupResource() == corev1.Resource("persistentvolumeclaims")
	if !isClaims || r.Linked || env.Printing {
		return nil
	}

	api, _ := ToKubelets(env)
	if api == nil {
		return nil
	}

	return &diagnosis.Kubelets{API: api}
}

// DiagnosisKey returns the key that best explains why an object of a resource is unhealthy.
func DiagnosisKey(of kinds.Resource) keymap.Intent {
	if of.GVR == kinds.Services() || of.GVR == kinds.Ingresses() {
		return "object.path"
	}
	return "global.preview"
}

// ExplainFault opens what says most about a fault.
func ExplainFault(env *views.Env, f *diagnosis.Fault) tea.Cmd {
	switch {
	case f.Cause == diagnosis.NoNodeFits:
		pod := pane.Object{GVR: kinds.Pods(), Kind: "Pod", Namespace: f.Namespace, Name: cmp.Or(f.Pod, f.Name)}
		return views.Open(pane.Ref{View: "where", Namespace: f.Namespace, Object: pod})
	case f.Of == diagnosis.Release:
		return views.Open(pane.Ref{View: "helm", Namespace: f.Namespace, Object: pane.Object{Name: helm.SecretName(f.Name, 1)}})
	case f.Of == diagnosis.Etcd:
		return views.Open(pane.Ref{View: "members", Object: pane.Object{UID: f.Plane.Member}})
	case f.Of == diagnosis.APIServer:
		return views.Open(pane.Ref{View: "pods", Namespace: "kube-system", Filter: "kube-apiserver-"})
	case f.Of == diagnosis.Lease, f.Of == diagnosis.Component:
		return views.Open(pane.Ref{View: "pods", Namespace: "kube-system", Filter: f.Name + "-"})
	case f.Of == diagnosis.Operator:
		return views.Open(pane.Ref{View: "operators", Filter: f.Name, Command: "operators.fathom"})
	}
	return WithTypedRow(env, ObjectOf(f.Of, cmp.Or[feed.Row](f.Row, f)), f.Row, func(o pane.Object, row feed.Row) tea.Cmd {
		return GoDown(env, KindOf(o.GVR), o, row)
	})
}

// WithTypedRow calls do with the typed row of an object, which it reads first unless row is that. It is nil if the kind has none.
func WithTypedRow(env *views.Env, o pane.Object, row feed.Row, do func(pane.Object, feed.Row) tea.Cmd) tea.Cmd {
	if _, unread := row.(*watchers.TableRow); row != nil && !unread {
		return do(o, row)
	}
	if KindOf(o.GVR).Kind == "" {
		return do(o, nil)
	}
	return WithFetched(env, o, func(u *unstructured.Unstructured) tea.Msg {
		row, _ := kinds.RowOf(u, kinds.Resource{GVR: o.GVR})
		return do(o, row)()
	})
}

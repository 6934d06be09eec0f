package kube

import (
	tea "charm.land/bubbletea/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/refs"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// below knows where Enter leads from objects whose rows do not say so, by their resource. A function returns false if nothing is below the
// object.
var below = map[string]func(*views.Env, *unstructured.Unstructured) (pane.Ref, bool){
	"persistentvolumeclaims": func(env *views.Env, o *unstructured.Unstructured) (pane.Ref, bool) {
		if name := watchers.TextAt(o.Object, "spec", "volumeName"); name != "" {
			return OnlyObject(env, "", "PersistentVolume", "", name)
		}
		return classOf(env, o) // which should make one
	},
	"persistentvolumes": classOf,
	"endpoints": func(_ *views.Env, o *unstructured.Unstructured) (pane.Ref, bool) {
		var pods []string
		for _, subset := range watchers.ObjectsAt(o.Object, "subsets") {
			for _, a := range append(watchers.ObjectsAt(subset, "addresses"), watchers.ObjectsAt(subset, "notReadyAddresses")...) {
				if to, _, _ := unstructured.NestedStringMap(a, "targetRef"); to["kind"] == "Pod" {
					pods = append(pods, to["name"])
				}
			}
		}
		return podsNamed(o.GetNamespace(), "endpoints/"+o.GetName(), pods), len(pods) > 0
	},
	"horizontalpodautoscalers.autoscaling": func(env *views.Env, o *unstructured.Unstructured) (pane.Ref, bool) {
		ref, _, _ := unstructured.NestedStringMap(o.Object, "spec", "scaleTargetRef")
		to := kinds.NameIn(o.GetNamespace(), ref["apiVersion"], ref["kind"], ref["name"])
		return OnlyObject(env, to.Group, to.Kind, to.Namespace, to.Name)
	},
}

func classOf(env *views.Env, o *unstructured.Unstructured) (pane.Ref, bool) {
	name := watchers.TextAt(o.Object, "spec", "storageClassName")
	to, ok := OnlyObject(env, "storage.k8s.io", "StorageClass", "", name)
	return to, ok && name != ""
}

// GoDown opens what is below an object, or its YAML if nothing is. row is nil if only the name of the object is known.
func GoDown(env *views.Env, k Kind, o pane.Object, row feed.Row) tea.Cmd {
	yaml := pane.Ref{View: "yaml", Namespace: o.Namespace, Object: o}
	if k.Down != nil && row != nil {
		if to, ok := k.Down(row); ok {
			return views.Open(to)
		}
	}
	if refs.LeadsToServices(o.GVR.Group, o.Kind) { // below it are services, and their pods
		return views.Open(pane.Ref{View: "xray", Namespace: o.Namespace, Object: o})
	}
	if refs.IsGateway(o.GVR.Group, o.Kind) { // its routes may be in any namespace
		o.Namespace = pane.AllNamespaces
		return views.Open(pane.Ref{View: "xray", Object: o})
	}
	down := below[o.GVR.GroupResource().String()]
	if down == nil {
		return views.Open(yaml)
	}
	return WithFetched(env, o, func(u *unstructured.Unstructured) tea.Msg {
		if to, ok := down(env, u); ok {
			return pane.OpenMsg{Ref: to}
		}
		return pane.OpenMsg{Ref: yaml}
	})
}

// Package images lists the container images that pods use.
package images

import (
	"cmp"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/images"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// View returns :container-images. "images" is only an alias, so that it still opens OpenShift's resource.
func View() views.View {
	return views.View{
		Name: "container-images", Aliases: []string{"images", "image", "img"}, Help: "container images in use, with their pods", Title: "Images",
		Keys:  []views.Key{views.CopyNameKey("c").Hinted()},
		Needs: views.Objects, Over: []keymap.Scope{keymap.Table}, Open: newImages,
	}
}

func newImages(env *views.Env, r pane.Ref) (pane.Pane, error) {
	type I = *images.Image

	namespaces := namesColumn("NAMESPACES", "namespaces", func(i I) []string { return i.Namespaces }).WithMax(32).WithPriority(3)
	namespaces.Hidden = func() bool { return !watchers.Several(r.Namespace) }

	p := &kube.Answered{}
	return p, p.Ask(env, r, images.Question(r.Namespace), list.Spec{
		One: "image", Scope: cmp.Or(r.Namespace, "all namespaces"), Sort: "name", None: "No active pods" + kube.InWords(r.Namespace) + ".",
		Columns: []list.Column{
			list.Word("IMAGE", "name", I.GetName).Ends().Long().WithWidth(48).WithMin(36).WithMax(96).WithPriority(0),
			list.Word("TAG", "tag", I.Tag).WithMax(24).WithPriority(5),
			list.Number("PODS", "pods", func(i I) int64 { return i.Pods }).WithPriority(0),
			list.Number("CONTAINERS", "containers", func(i I) int64 { return i.Containers }).WithPriority(4),
			namespaces,
			namesColumn("WORKLOADS", "workloads", func(i I) []string { return i.Workloads }).Flex().Long().WithMin(20).WithPriority(2),
		},
		Enter: func(row feed.Row) tea.Cmd { return views.Open(podsOf(row.GetName(), r.Namespace)) },
	})
}

func namesColumn(title, key string, names func(*images.Image) []string) list.Column {
	column := list.Word(title, key, func(i *images.Image) string { return strings.Join(names(i), ", ") })
	return column.JSON(list.Of(func(i *images.Image) any { return names(i) }))
}

func podsOf(image, namespace string) pane.Ref {
	usesImage := list.Of(func(pod *kinds.PodRow) bool { return images.Uses(pod, image) })
	return pane.Ref{View: "pods", Namespace: namespace, Where: &pane.Where{Label: "image " + image, Match: usesImage}}
}

package views

import (
	"testing"

	"fathom/ui/pane"
)

// What is said for a namespace goes over what is said for all, and the first file over the others.
func TestWhichLayout(t *testing.T) {
	env := pictureEnv(false)
	env.Lay(NewLayouts(
		viewsOf(t, "views: {nodes: {sort: AGE}, 'pods@kube-*': {columns: [IP]}, pods: {columns: [NODE], sort: NODE desc}}"),
		viewsOf(t, "views: {pods: {thresholds: {AGE: {warn: 1d}}}, pods@shop: {columns: [AGE]}, 'events@(a|b)x': {sort: NAME}}")))
	for ref, want := range map[pane.Ref]string{
		{View: "pods", Namespace: "kube-system"}: "IP NODE 1", {View: "pods", Namespace: "shop"}: "NODE NODE 1", {View: "pods"}: "NODE NODE 1",
		{View: "nodes"}: " AGE 0", {View: "events", Namespace: "bx"}: " NAME 0", {View: "events", Namespace: "cx"}: "  0", {View: "events"}: "  0",
	} {
		v, first := env.layout(ref), ""
		if len(v.Columns) > 0 {
			first = v.Columns[0].Title
		}
		if got := first + " " + v.Sort.By + " " + string(rune('0'+len(v.Thresholds))); got != want {
			t.Errorf("%+v: %q, want %q", ref, got, want)
		}
	}
}

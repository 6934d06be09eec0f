package kube

import (
	"strings"
	"testing"

	"fathom/ui/pane"
	"fathom/views"
)

func printCSV(t *testing.T, ref pane.Ref, columns string, manifests ...string) string {
	t.Helper()

	shown, err := walkManifests(t, manifests...).Catalog.Pane(ref)
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	if err := views.Print(t.Context(), shown, views.CSVFormat, &out, strings.Split(columns, ",")...); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestNotOKKeepsPodsThatAreNotReady(t *testing.T) {
	pod := func(name, status string) string {
		return `{apiVersion: v1, kind: Pod, metadata: {name: ` + name + `, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet,
			name: web, uid: web, controller: true}]}, spec: {nodeName: a, containers: [{name: app}]}, status: ` + status + `}`
	}

	got := printCSV(t, pane.Ref{View: "pods", Namespace: "shop", Filter: "!ok"}, "NAME",
		pod("completed", "{phase: Succeeded}"),
		pod("evicted", "{phase: Failed, reason: Evicted}"),
		pod("ready", "{phase: Running, conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: app, ready: true, state: {running: {}}}]}"),
		pod("starting", "{phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: ContainerCreating}}}]}"))

	if want := "NAME evicted starting"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFirstRolloutIsStarting(t *testing.T) {
	deployment := func(name, counts string) string {
		return `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ` + name + `, namespace: shop}, spec: {replicas: 2},
			status: {` + counts + `, conditions: [{type: Progressing, status: 'True', reason: ReplicaSetUpdated}]}}`
	}

	// STATE is the column's key, so it selects the table's cell.
	got := printCSV(t, pane.Ref{View: "deployments", Namespace: "shop", Filter: "!ok"}, "NAME,STATE",
		deployment("first", "replicas: 2, updatedReplicas: 2"),
		deployment("second", "replicas: 3, updatedReplicas: 1, readyReplicas: 1"))

	if want := "NAME,STATE first,starting second,updating"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

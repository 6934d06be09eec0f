package kube

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/list"
)

func walkManifests(t *testing.T, manifests ...string) *testenv.Walker {
	env := testenv.OfOrigin(t, testorigin.New().PutYAML(t, manifests...))
	return &testenv.Walker{T: t, Catalog: views.NewCatalog(env, ResourceViews(), "")}
}

func TestScreenAndPrintHaveTheSameColumns(t *testing.T) {
	for _, kind := range Typed() {
		w := walkManifests(t)
		w.Open(pane.Ref{View: kind.GVR.Resource, Namespace: "shop"})
		printed := w.Pane.(*Resource).Printed(true)

		for _, column := range kind.Columns {
			if !column.Data && !slices.Contains(printed.Titles, column.Title) {
				t.Errorf("print %s lacks %s: %q", kind.GVR.Resource, column.Title, printed.Titles)
			}
		}
	}
}

func TestEveryFormatHasTheSameVerdictAndCause(t *testing.T) {
	const (
		idle   = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: idle, namespace: shop}, spec: {replicas: 0}}"
		purge  = "{apiVersion: batch/v1, kind: CronJob, metadata: {name: purge, namespace: shop}, spec: {suspend: true}}"
		report = "{apiVersion: batch/v1, kind: CronJob, metadata: {name: report, namespace: shop}}"
		puller = `{apiVersion: v1, kind: Pod, metadata: {name: puller, namespace: shop}, spec: {nodeName: a, containers: [{name: app}]},
			status: {phase: Pending, containerStatuses: [{name: app, state: {waiting: {reason: ImagePullBackOff}}}]}}`
		remote = "{apiVersion: v1, kind: Service, metadata: {name: remote, namespace: shop}, spec: {type: ExternalName, externalName: example.com}}"
	)

	for _, c := range []struct{ view, filter, want string }{
		{"deployments", "verdict=resting", "idle,resting,scaled to 0"},
		{"cronjobs", "verdict=resting", "purge,resting,suspended"},
		{"cronjobs", "cause=suspended", "purge,resting,suspended"},
		{"pods", "cause=image", "puller,down,image pull"},
		{"services", "verdict==unknown", "remote,unknown,"},
	} {
		for _, columns := range []string{"NAME,VERDICT,CAUSE", "name,verdict,cause"} {
			catalog := walkManifests(t, idle, purge, report, puller, remote).Catalog
			shown, err := catalog.Pane(pane.Ref{View: c.view, Namespace: "shop", Filter: c.filter})
			if err != nil {
				t.Fatal(err)
			}

			var out strings.Builder
			err = views.Print(t.Context(), shown, views.CSVFormat, &out, strings.Split(columns, ",")...)
			if got := strings.Fields(out.String()); err != nil || strings.Join(got, " ") != columns+" "+c.want {
				t.Errorf("%s /%s: %q, %v; want %s", c.view, c.filter, out.String(), err, c.want)
			}
		}
	}
}

func TestIngressWithoutAClass(t *testing.T) {
	w := walkManifests(t, "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}}")
	w.Open(pane.Ref{View: "ingresses", Namespace: "shop"}, "<none>")
}

func TestKubectlKeepsItsHeadings(t *testing.T) {
	k := Kind{Columns: []list.Column{{Title: "STATUS", Key: "status"}, {Title: "REASON", Key: "reason"}}}

	var titles []string
	for _, c := range k.withVerdict(slices.Clone(k.Columns), time.Now) {
		if !c.Data {
			titles = append(titles, c.Title)
		}
	}

	if got := strings.Join(titles, " "); got != "VERDICT STATUS REASON PROBLEM" {
		t.Errorf("the headings are %s", got)
	}
}

package incomplete

import (
	"os"
	"testing"

	"fathom/cmd/fathom/app"
	"fathom/views"
)

// withoutCase says why a view of objects has no file in testdata/views.
var withoutCase = map[string]string{
	"other resources": "see persistentvolumeclaims",
	"audit":           "see TestAudit",
	"preview":         "it cannot be printed; see preview_test.go",
	"diff":            "it opens sources of its own; see analysis/compare",
	"deleted":         "it reads etcd's history; see watchers/stored",
	"source":          "it reads a dump's index, not objects",
	"fleet":           "it needs an API server's heartbeat; see views/fleet and faults.yaml",
	"can-i":           "it asks the API server for access reviews; see analysis/rbac",
	"explain":         "it reads schemas, not objects",
	"graphs":          "it needs a Prometheus; see ../monitoring",
	"firing":          "it needs a Prometheus; see ../monitoring",
	"rightsize":       "it needs a Prometheus; see ../monitoring",
	"monitoring":      "it needs an API server; see cmd/fathom/monitoring_test.go",
	"shell":           "it is a terminal",
	"attach":          "it is a terminal",
	"console":         "it is a terminal",
	"logs":            "it names each log that it has not read; see views/kube/logs",
	"logs-previous":   "as logs",
}

func TestEveryViewOfObjectsHasACase(t *testing.T) {
	for _, view := range app.Views() {
		_, err := os.Stat("testdata/views/" + view.Name + ".yaml")
		if err != nil && view.Needs&views.Objects != 0 && withoutCase[view.Name] == "" {
			t.Errorf("%q has no case in testdata/views", view.Name)
		}
	}
}

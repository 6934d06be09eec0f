package collect

import (
	"strings"
	"testing"
	"time"

	"fathom/watchers/versions"
)

// ConfigMaps are recorded before Deployments.
func TestARecordingMasksACopyThatPrecedesItsPassword(t *testing.T) {
	const metadata = `"metadata":{"namespace":"shop","name":"x","uid":"u","resourceVersion":"5"}`

	withCollector(t, func(t *testing.T, api *fakeAPI, c *Collector) {
		api.serve("apps", "deployments")
		api.objects["configmaps"] = `{` + metadata + `,"data":{"run.sh":"report --connect app/madeUp4711xyz@db"}}`
		api.objects["deployments"] = `{` + metadata + `,"spec":{"env":[{"name":"DB_PASSWORD","value":"madeUp4711xyz"}]}}`

		c.Record(t.TempDir(), versions.Limits{})
		c.Collect("")
		pass(3 * time.Second)

		state, err := c.recording.Load().store.Load().Newest()
		if err != nil {
			t.Fatal(err)
		}

		items, _ := state.Items("configmaps", "", "", 0)
		if len(items) != 1 {
			t.Fatalf("got %v", items)
		}
		if value, err := items[0].Value(); err != nil || strings.Contains(string(value), "madeUp") || !strings.Contains(string(value), "report --connect app/") {
			t.Errorf("got %s, %v", value, err)
		}
	})
}

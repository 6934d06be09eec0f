package kube

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"fathom/internal/testutil/testactions"
	"fathom/internal/testutil/testclock"
)

func TestUndoSaysWhatRunsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		key, fields string
		oldRecord   bool // without the field oneShot
		runsAgain   bool
	}{
		"completed pod":            {key: "Pod/migrate", fields: `{"spec":{"restartPolicy":"Never"},"status":{"phase":"Succeeded"}}`, runsAgain: true},
		"completed pod of 0.5.0":   {key: "Pod/migrate", fields: `{"spec":{"restartPolicy":"Never"}}`, oldRecord: true, runsAgain: true},
		"evicted pod":              {key: "Pod/web", fields: `{"spec":{"restartPolicy":"Always"},"status":{"phase":"Failed"}}`, runsAgain: true},
		"running server":           {key: "Pod/web", fields: `{"spec":{"restartPolicy":"Always"},"status":{"phase":"Running"}}`},
		"Job":                      {key: "Job/migrate", fields: `{}`, runsAgain: true},
		"operation of an operator": {key: "Backup/nightly", fields: `{}`, oldRecord: true, runsAgain: true},
		"database":                 {key: "Database/orders", fields: `{"status":{"phase":"Completed"}}`},
	} {
		testclock.Run(t, name, func(t *testing.T) {
			w := newWorld(t, map[string]json.RawMessage{c.key: []byte(c.fields)})
			w.api.Mutate = func(out http.ResponseWriter, _ *http.Request, body string) { fmt.Fprint(out, body) }

			undo := undoOfDelete(targetOf(c.key), w.decode(c.key, []byte(c.fields)))
			undo.OneShot = undo.OneShot && !c.oldRecord

			action, target, input, err := Back(undo, nil)
			testactions.Must(t, err)
			preview, err := w.Preview(t.Context(), action, target, input)
			testactions.Must(t, err)

			if text := strings.Join(testactions.Lines(preview), "\n"); strings.Contains(text, "will run again") != c.runsAgain {
				t.Error(text)
			}
		})
	}
}

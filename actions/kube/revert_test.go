package kube

import (
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/internal/config/settings"
	"fathom/internal/testutil/testactions"
)

func revertBetween(t *testing.T, before, after string) (actions.Action, error) {
	t.Helper()

	var old, current unstructured.Unstructured
	testactions.Must(t, old.UnmarshalJSON([]byte(before)))
	testactions.Must(t, current.UnmarshalJSON([]byte(after)))

	return Revert(webTarget(), &old, &current)
}

func TestRevertSetsOnlyTheChangedFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := testactions.NewAPI(t)
		api.Seed()
		r := newRig(t, testactions.Servers{API: api})

		action, err := revertBetween(t, web("web:1", "proxy:1", ""), web("web:2", "proxy:1", ""))
		testactions.Must(t, err)

		api.Set(webPath, web("web:2", "proxy:2", ""))
		preview, err := r.Preview(t.Context(), action, webTarget(), "")
		testactions.Must(t, err)
		if len(preview.Edits) != 1 || preview.Edits[0].Is != "web:1" {
			t.Errorf("edits %v, want only the image of app", preview.Edits)
		}

		api.Set(webPath, web("web:3", "proxy:1", ""))
		if _, err := r.Preview(t.Context(), action, webTarget(), ""); err == nil || !strings.Contains(err.Error(), "containers[app].image") {
			t.Errorf("after another change of the field: %v", err)
		}

		for _, does := range []string{"undo", "edit", "timeline.revert"} {
			r.Restrict(actions.Restrictions{Rules: []settings.Rule{{For: []settings.Text{{Value: does}}, Deny: true}}})
			if r.Forbidden(action, webTarget()) == "" {
				t.Errorf("a rule for %s does not apply", does)
			}
		}
	})
}

func TestRevertRefusesMaskedValues(t *testing.T) {
	withPassword := func(value string) string {
		return web("web:1", "proxy:1", `,"env":[{"name":"DB_PASSWORD","value":"`+value+`"}]`)
	}

	_, err := revertBetween(t, withPassword("h7Gq2LpX9vTz4Wkd"), withPassword("Qz8mB3nR6yKc1Jfs"))
	if want := "cannot revert: spec.template.spec.containers[app].env[DB_PASSWORD].value is masked"; err == nil || err.Error() != want {
		t.Errorf("error %v, want %q", err, want)
	}
}

package forecast

import (
	"strings"
	"testing"
)

func TestDeepObjectsGetNoForecast(t *testing.T) {
	thing := func(levels int) string {
		spec := strings.Repeat("{a: ", levels-1) + "1" + strings.Repeat("}", levels-1)
		return "{apiVersion: example.com/v1, kind: Thing, metadata: {name: deep, namespace: shop}, spec: " + spec + "}\n"
	}

	for _, c := range []struct {
		live, manifest int
		want           string
	}{
		{2, maxNesting, ""},
		{2, maxNesting + 1, "No forecast, because the manifest is nested more than 200 levels deep."},
		{maxNesting + 1, 2, "No forecast, because the live object is nested more than 200 levels deep."},
	} {
		proposer := proposerFor(t, newShop(t, thing(c.live), nil, ""), nil)
		if _, err := proposer.Propose(t.Context(), read(t, thing(c.manifest))); err != nil {
			t.Fatal(err)
		}

		var got string
		for _, f := range proposer.all[0].findings() {
			got += f.Why
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}

		// The role view may not read a custom resource either, but that excuse must not let this one pass.
		plan := &Plan{}
		plan.noteUnseen(proposer.all[0])
		if isIncomplete := len(plan.unjudged) == 1; isIncomplete != (c.want != "") {
			t.Errorf("%+v: unjudged %v, unknown %v", c, plan.unjudged, plan.unknown)
		}
	}
}

//go:build proof

package audit

import (
	"testing"

	"fathom/watchers/kinds"
)

// Whichever one resource may not be read, a check that fails must not pass. Otherwise its needs lack that.
func TestProofNoRefusalMakesAPass(t *testing.T) {
	for id, x := range failing {
		w := goodWorld(t)
		if x.change(w); id == "events-apart" {
			w.nodes = manyNodes
		}
		for _, r := range must(w.origin(t).Resources(t.Context())).List {
			o := w.origin(t)
			o.Deny(kinds.Resource{GVR: r.GVR(), Kind: r.Kind, Namespaced: r.Namespaced})
			if c := w.auditOf(t, o).check(t, id); c.Status != Fail && c.Status != Unknown {
				t.Errorf("without %s, %s says: %s %s", r.Name, id, c.Status, c.Results[0].Why)
			}
		}
	}
}

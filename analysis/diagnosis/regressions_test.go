package diagnosis

import (
	"strings"
	"testing"

	"fathom/analysis/diagnosis/internal/engine"
	"fathom/internal/coverage"
	"fathom/watchers/kinds"
)

func TestRolloutsThatWereNotComparedOnlyWarn(t *testing.T) {
	web := engine.RolledOut{WorkloadRow: &kinds.WorkloadRow{Meta: kinds.Meta{Name: "web"}}}
	api := engine.RolledOut{WorkloadRow: &kinds.WorkloadRow{Meta: kinds.Meta{Name: "api"}}}
	known := regressions{reviews: map[kinds.ObjectName]*review{web.ObjectName(): {}}}

	if _, gap := known.collect([]engine.RolledOut{web}); gap.Level > coverage.NotServed {
		t.Errorf("all were compared: %s", gap)
	}
	if _, gap := known.collect([]engine.RolledOut{web, api}); gap.Fails() || !strings.Contains(gap.String(), "1 workload not compared yet") {
		t.Errorf("one waits: %+v", gap)
	}
}

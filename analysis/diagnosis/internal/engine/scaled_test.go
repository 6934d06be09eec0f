package engine

import (
	"fmt"
	"testing"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/ruletest"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// A write to the subresource scale has no time in managedFields.
func TestUnobservedScaling(t *testing.T) {
	const object = `
metadata:
  name: web
  uid: web
  generation: %[1]d
  creationTimestamp: '2026-01-21T08:00:00Z'
  managedFields: [{subresource: scale}, {subresource: status, time: '2026-01-21T09:00:00Z'}]
spec: {replicas: %[1]d}
status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, updatedReplicas: 1, availableReplicas: 1}`

	scaledTo := func(replicas int) feed.Row {
		row, _ := kinds.RowOf(ruletest.Object(t, fmt.Sprintf(object, replicas)), kinds.ResourceOf(kinds.Deployments()))
		return row
	}
	causeAt := func(j *judge, at time.Time) (cause string) {
		j.Each(at, func(f *rules.Fault) { cause = f.Cause })
		return cause
	}

	found := newJudge(nil, "")
	found.add(scaledTo(2))
	if got := causeAt(found, now); got != "no controller" {
		t.Errorf("found scaled, as in print or a dump: %q", got)
	}

	watched, before, after := newJudge(nil, ""), scaledTo(1), scaledTo(2)
	watched.hub = &watchers.Hub{} // for its clock
	watched.add(before)
	watched.change(before, after)
	seen := watched.ChangedAt(after.(*kinds.WorkloadRow))

	if got := causeAt(watched, seen.Add(time.Second)); got != "" {
		t.Errorf("a second after the scaling: %q", got)
	}
	if got := causeAt(watched, seen.Add(rules.Patience+time.Second)); got != "no controller" {
		t.Errorf("a minute after the scaling: %q", got)
	}
}

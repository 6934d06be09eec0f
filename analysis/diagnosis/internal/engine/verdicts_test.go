package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/ruletest"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const (
	crashing = "phase: Running, containerStatuses: [{name: app, restartCount: 5, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 1}}}]"
	evicted  = "phase: Failed, reason: Evicted, message: no disk"
	unready  = "phase: Running, containerStatuses: [{name: app, state: {running: {}}}]"
)

// owned returns a pod of a controller that has had a status for a while.
func owned(t *testing.T, name, owner, status string, ago time.Duration) feed.Row {
	t.Helper()
	kind, owner, _ := strings.Cut(owner, "/")
	return ruletest.PodRow(t, fmt.Sprintf("metadata: {name: %s, labels: {pod-template-hash: h1}, ownerReferences: [{apiVersion: %s, kind: %s, name: %s, controller: true}]}\n"+
		"spec: {nodeName: n1, containers: [{name: app}]}\nstatus: {%s, conditions: [{type: Ready, status: 'False', lastTransitionTime: %q}]}",
		name, map[bool]string{true: "batch/v1", false: "apps/v1"}[kind == "Job"], kind, owner, status, now.Add(-ago).Format(time.RFC3339)))
}

// The verdict on an object is the one that the list of faults has, if it has any.
func TestVerdicts(t *testing.T) {
	const (
		down     = "metadata: {name: web}\nspec: {replicas: 1}\nstatus: {updatedReplicas: 1}"
		up       = "metadata: {name: web}\nspec: {replicas: 1}\nstatus: {updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}"
		rollout  = "metadata: {name: web-h1, ownerReferences: [{apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web, controller: true}]}\nspec: {replicas: 1}"
		surging  = "metadata: {name: web}\nspec: {replicas: 1}\nstatus: {replicas: 2, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}"
		retrying = "metadata: {name: run}\nstatus: {active: 1, failed: 1}"
		failed   = "phase: Failed, containerStatuses: [{name: app, state: {terminated: {exitCode: 2, reason: Error}}}]"
	)
	set := func(name, status string, ago time.Duration) feed.Row {
		return owned(t, name, "ReplicaSet/web-h1", status, ago)
	}
	deployment, replicaSet := kinds.ResourceOf(kinds.Deployments()), kinds.ResourceOf(kinds.ReplicaSets())
	for name, c := range map[string]struct {
		of     kinds.Resource
		object string
		pods   []feed.Row
		want   string
	}{
		"old evictions do not hide a crash": {deployment, down, []feed.Row{set("a", evicted, time.Hour), set("b", evicted, time.Hour), set("c", crashing, 0)}, "down crash loop"},
		"nor are they a fault":              {deployment, up, []feed.Row{set("a", evicted, time.Minute), set("b", evicted, time.Minute)}, "fine "},
		"unless it goes on":                 {deployment, down, []feed.Row{set("a", evicted, time.Minute), set("b", evicted, time.Second)}, "down evicted"},
		"a controller of another project":   {replicaSet, rollout, []feed.Row{set("a", crashing, 0)}, "down crash loop"},
		"a pod that starts":                 {deployment, down, []feed.Row{set("a", unready, time.Second)}, "progressing starting"},
		"and stays that way":                {deployment, down, []feed.Row{set("a", unready, 11*time.Minute)}, "down not ready"},
		"the old pod still serves":          {deployment, surging, []feed.Row{set("a", crashing, 0)}, "degraded crash loop"},
		"scaled to zero":                    {deployment, "metadata: {name: web}\nspec: {replicas: 0}", nil, "resting scaled to 0"},
		"a job tries again":                 {rules.JobResource, retrying, []feed.Row{owned(t, "a", "Job/run", failed, time.Minute)}, "degraded failed"},
		"and has run well since":            {rules.JobResource, retrying, []feed.Row{owned(t, "a", "Job/run", failed, time.Hour)}, "fine "},
	} {
		t.Run(name, func(t *testing.T) {
			row, _ := kinds.RowOf(ruletest.Object(t, c.object), c.of)
			j := newJudge(nil, "")
			for _, r := range append(c.pods, row) {
				j.add(r)
			}
			j.refresh(now)
			all := j.Verdicts(now, nil)
			v := all.Of(c.of, row)
			if got := v.Health.String() + " " + v.Cause; got != c.want {
				t.Errorf("%s: %s; want %s", got, v.Why, c.want)
			}
			var listed, want []finding.Verdict
			for _, f := range all.All() {
				listed = append(listed, f.Verdict)
			}
			if v.Health.IsFault() {
				want = append(want, v)
			}
			if !slices.EqualFunc(listed, want, finding.Verdict.Equal) {
				t.Errorf("the faults are %+v", listed)
			}
		})
	}
}

// What could not be read is not stated as a fact.
func TestVerdictWithoutPods(t *testing.T) {
	of := kinds.ResourceOf(kinds.Deployments())
	row, _ := kinds.RowOf(ruletest.Object(t, "spec: {replicas: 2}\nstatus: {observedGeneration: 1, conditions: [{type: Available, status: 'False', lastTransitionTime: '2026-11-21T09:00:00Z'}]}"), of)
	for why, want := range map[rules.Unread]string{
		{Loading: true}: "unknown: ",
		{Gap: coverage.Gap{Level: coverage.Forbidden}}:                            "down: 2 of 2 pods are not ready. Cause unknown (forbidden: needs list on pods).",
		{Gap: coverage.Gap{Resource: "pods", Level: coverage.Failed, Why: "503"}}: "down: 2 of 2 pods are not ready. Could not read all pods (503).",
	} {
		j := newJudge(nil, "")
		j.Unread[kinds.Pods()] = why
		if v := j.Verdicts(now, nil).Of(of, row); v.Health.String()+": "+v.Why != want {
			t.Errorf("%+v, want %s", v, want)
		}
	}
}

package forecast

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/analysis/change"
	"fathom/watchers/kinds"
)

func TestOnlyValuesThatNoRuleReadsAreRoutine(t *testing.T) {
	withEnv := func(env string) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		text := "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: app, env: [" + env + "]}]}}}}"
		if err := yaml.Unmarshal([]byte(text), o); err != nil {
			t.Fatal(err)
		}
		return o
	}

	for _, c := range []struct {
		before, after string
		isRoutine     bool
	}{
		{"{name: GIT_SHA, value: a1b2}", "{name: GIT_SHA, value: c3d4}", true},
		{"{name: LOG_LEVEL, value: info}", "{name: LOG_LEVEL, value: debug}", true},
		{"{name: DB_HOST, value: db}", "{name: DB_HOST, value: bd}", false},
		{"{name: DB_PORT, value: '5432'}", "{name: DB_PORT, value: '5433'}", false},
		{"{name: CACHE_ENABLED, value: 'false'}", "{name: CACHE_ENABLED, value: 'true'}", false},
		{"{name: UPSTREAM, value: none}", "{name: UPSTREAM, value: api.shop.svc}", false},
		{"{name: SETTINGS, value: none}", "{name: SETTINGS, value: /etc/app/new.yaml}", false},
		{"{name: OPTIONS, value: none}", "{name: OPTIONS, value: $(FLAGS)}", false},
		{"{name: MODE, value: a}", "{name: MODE, valueFrom: {configMapKeyRef: {name: settings, key: mode}}}", false},
		{"{name: MODE, value: a}", "{name: STYLE, value: a}", false}, // the command line may expand MODE
	} {
		rollout := change.Change{Of: kinds.ResourceOf(kinds.Deployments()), Before: withEnv(c.before), After: withEnv(c.after)}
		if got := showsOnlyInPods(rollout); got != c.isRoutine {
			t.Errorf("%s to %s: routine: %t", c.before, c.after, got)
		}
	}
}

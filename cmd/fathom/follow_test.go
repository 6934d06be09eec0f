package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fathom/analysis/rollout"
)

func TestFollowArguments(t *testing.T) {
	const stream = `
{apiVersion: v1, kind: Service, metadata: {name: web}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}}
---
{apiVersion: apps.kruise.io/v1beta1, kind: StatefulSet, metadata: {name: other}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: test, annotations: {helm.sh/hook: test}}}`

	for line, want := range map[string]string{
		"deploy/web Job.batch/migrate":  "Deployment web;Job migrate;",
		"statefulsets.v1.apps db cache": "StatefulSet db;StatefulSet cache;",
		"":                              "Deployment shop/web;",
		"web":                           `"web" is not TYPE/NAME, such as deployment/web`,
		"deploy/":                       `"deploy/" is not TYPE/NAME, such as deployment/web`,
		"cronjob/web":                   `cannot follow "cronjob": use deployment, statefulset, daemonset, replicaset or job`,
	} {
		o := followFlags{timeout: time.Minute}
		if line == "" {
			o.files = []string{"-"}
		}

		got := ""
		wanted, err := o.parse(t.Context(), strings.Fields(line), strings.NewReader("---"+stream))
		for _, target := range wanted.named {
			got += target.String() + ";"
		}
		if err != nil {
			got = err.Error()
		}

		if got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	}
}

func TestFollowExitsWithTheWorstOutcome(t *testing.T) {
	var all []rollout.Outcome

	for _, next := range []struct {
		outcome rollout.Outcome
		want    error
	}{{rollout.Complete, nil}, {rollout.TimedOut, exitCode(4)}, {rollout.Unknown, exitCode(1)}, {rollout.Paused, exitCode(3)}} {
		all = append(all, next.outcome)
		if got := exitCodeOfOutcomes(all); got != next.want {
			t.Errorf("%v: %v, want %v", all, got, next.want)
		}
	}
}

func TestAliasCalledFollowStillOpens(t *testing.T) {
	for _, c := range []struct{ config, line, want string }{
		{"aliases: {follow: logs}", "follow", "fathom"},
		{"aliases: {follow: logs}", "-n shop follow deploy/web --fresh", "fathom"},
		{"aliases: {forecast: capacity}", "forecast", "fathom"},
		{"layouts: {forecast: [pods]}", "forecast -f k8s", "forecast"},
		{"layouts: {follow: [pods]}", "follow", "fathom"},
		{"aliases: {follow: logs}", "follow deploy/web --timeout 5m", "follow"},
		{"aliases: {other: logs}", "follow deploy/web", "follow"},
	} {
		file := filepath.Join(t.TempDir(), "config.yaml")
		writeTestFile(t, file, "k9s: none\n"+c.config)

		root, args := newRoot(), append(strings.Fields(c.line), "--config", file)
		yieldToAlias(root, args)

		if cmd, _, err := root.Find(args); err != nil || cmd.Name() != c.want {
			t.Errorf("%s with %s runs %s (%v), want %s", c.line, c.config, cmd.Name(), err, c.want)
		}
	}
}

func TestFollowEndsWithWhatHoldsOfTheWhole(t *testing.T) {
	web := rollout.Step{Type: rollout.End, Kind: "Deployment", Name: "web", Outcome: rollout.Complete}
	release := rollout.Step{Type: rollout.End, Kind: "Helm release", Name: "shop", Outcome: rollout.Failed, Summary: "a hook"}

	for _, c := range []struct {
		summary      rollout.Summary
		line         string
		code, strict error
	}{
		{rollout.Summary{Ends: []rollout.Step{web}}, "", nil, nil},
		{rollout.Summary{Ends: []rollout.Step{web, web}}, "Result: all complete\n", nil, nil},
		{rollout.Summary{Ends: []rollout.Step{release, web}}, "Result: failed: Helm release shop (a hook)\n", exitCode(3), exitCode(3)},
		{rollout.Summary{Ends: []rollout.Step{web}, Warnings: []string{"Rollout api: paused"}}, "Result: warning: Rollout api: paused\n", nil, exitCode(3)},
	} {
		var out strings.Builder
		(&stepPrinter{out: &out}).printSummary(c.summary)

		code, strict := followFlags{}.exitCodeOf(c.summary), followFlags{failOn: "warning"}.exitCodeOf(c.summary)
		if out.String() != c.line || code != c.code || strict != c.strict {
			t.Errorf("got %q, %v and %v with --fail-on; want %q, %v and %v", &out, code, strict, c.line, c.code, c.strict)
		}
	}
}

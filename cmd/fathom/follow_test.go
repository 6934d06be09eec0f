package main

import (
	"strings"
	"testing"
	"time"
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

package doctor

import (
	"slices"
	"testing"

	"fathom/cluster"
)

func TestOnlyANamedEtcdFailsForBeingUnread(t *testing.T) {
	read := EndpointReport{Endpoint: "a", Reachable: true}
	rejected := EndpointReport{Endpoint: "b", Denied: true, Error: "rejected"}
	untrusted := EndpointReport{Endpoint: "c", Error: "unknown CA"}
	learned := EndpointReport{Endpoint: "d", Learned: true, Denied: true}

	at := func(endpoints ...EndpointReport) *EtcdReport { return &EtcdReport{Endpoints: endpoints} }
	missing := []cluster.Missing{{What: cluster.WhatEtcd, Why: "why"}}
	metrics := &EtcdPodsReport{Forwarded: true, Pods: []EtcdPodReport{{Name: "p", Metrics: true}}}
	noMetrics := &EtcdPodsReport{Forwarded: true, Pods: []EtcdPodReport{{Name: "p", Error: "refused"}}}

	for name, c := range map[string]struct {
		report Report
		want   []string
	}{
		"read":                       {Report{Etcd: at(read)}, nil},
		"rejected":                   {Report{Etcd: at(rejected)}, []string{"etcd b cannot be read: rejected"}},
		"rejected by one member":     {Report{Etcd: at(read, rejected)}, []string{"etcd b cannot be read: rejected"}},
		"rejected by an unnamed one": {Report{Etcd: at(read, learned)}, nil},
		"no answer and no verdict":   {Report{Etcd: at(untrusted)}, []string{"etcd c cannot be read: unknown CA"}},
		"another member answers":     {Report{Etcd: at(read, untrusted)}, nil},
		"timed out before a verdict": {Report{Etcd: &EtcdReport{Endpoints: []EndpointReport{untrusted}, isUndecided: true}}, nil},
		"not connected":              {Report{Missing: missing}, []string{"etcd cannot be read: why"}},
		"forwarded for metrics":      {Report{Missing: missing, EtcdPods: metrics}, nil},
		"forwarded without metrics":  {Report{Missing: missing, EtcdPods: noMetrics}, []string{"etcd pod p cannot be read: refused"}},
		"forwarded, bad certificate": {Report{Missing: missing, EtcdPods: metrics, isForwardBroken: true}, []string{"etcd cannot be read: why"}},
	} {
		if got := c.report.findFailures(); len(got) > 0 {
			t.Errorf("%s, discovered: %q", name, got)
		}

		c.report.isEtcdNamed = true
		if got := c.report.findFailures(); !slices.Equal(got, c.want) {
			t.Errorf("%s, named: got %q, want %q", name, got, c.want)
		}
	}
}

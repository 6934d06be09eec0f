package doctor

import (
	"fmt"
	"slices"

	"fathom/cluster"
	collect "fathom/watchers/controlplane"
)

// findFailures returns a line for each thing that does not work. A missing permission is none, and neither is a missing
// credential for an etcd that was only discovered.
func (r Report) findFailures() []string {
	failures := []string{}

	if r.Kubernetes != nil {
		failures = append(failures, r.Kubernetes.failures()...)
	}
	if r.Etcd != nil {
		for _, f := range r.Etcd.Findings {
			if f.isFailure {
				failures = append(failures, "etcd: "+f.Text)
			}
		}
	}
	if r.isEtcdNamed {
		failures = append(failures, r.unreadEtcd()...)
	}
	for _, c := range r.Certificates {
		if c.Status == expired || c.Status == notValidYet {
			failures = append(failures, fmt.Sprintf("%s (%s): %s", c.Use, c.Source, c.Status))
		}
	}

	if len(failures) == 0 && r.Problem != "" {
		failures = append(failures, r.Problem)
	}
	return failures
}

// unreadEtcd says why the etcd that the user named could not be checked.
func (r Report) unreadEtcd() (all []string) {
	if r.Etcd != nil {
		return r.Etcd.unreadEndpoints()
	}

	// Without a client certificate, a port-forward is only asked for the metrics.
	if pods := r.EtcdPods; pods != nil && pods.Forwarded && !r.isForwardBroken {
		return pods.unreadMetrics()
	}

	for _, missing := range r.Missing {
		if missing.What == cluster.WhatEtcd {
			all = append(all, "etcd cannot be read: "+missing.Why)
		}
	}

	return all
}

// unreadEndpoints leaves a silent endpoint to the verdict on its member, if there is one or may still be one.
func (e *EtcdReport) unreadEndpoints() (all []string) {
	isRead := slices.ContainsFunc(e.Endpoints, func(p EndpointReport) bool { return p.Reachable })
	hasFailed := slices.ContainsFunc(e.Findings, func(f FindingReport) bool { return f.isFailure })
	isJudged := isRead || hasFailed || e.isUndecided

	for _, p := range e.Endpoints {
		isUnread := p.Denied || !isJudged
		if isUnread && !p.Learned {
			all = append(all, "etcd "+p.Endpoint+" cannot be read: "+p.Error)
		}
	}

	return all
}

func (r *EtcdPodsReport) unreadMetrics() (all []string) {
	for _, pod := range r.Pods {
		if !pod.Metrics {
			all = append(all, "etcd pod "+pod.Name+" cannot be read: "+pod.Error)
		}
	}

	return all
}

// failures has the components that are down. Without a verdict against the API server, it also has a request that has failed.
func (k *KubeReport) failures() (all []string) {
	for _, c := range k.Components {
		switch {
		case !c.isDown:
		case c.Name == collect.APIServer:
			all = append(all, "API server "+k.Server+": "+c.Cause+": "+c.Text)
		default:
			all = append(all, c.Text)
		}
	}

	isUnread := !k.Reachable || k.Failure != "" && k.Failure != cluster.Forbidden
	if isUnread && !k.isDown() {
		all = append(all, "API server "+k.Server+": "+k.Error)
	}

	return all
}

func (k *KubeReport) isDown() bool { return len(k.Components) > 0 && k.Components[0].isDown }

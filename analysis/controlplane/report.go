// Package controlplane is the one judge of the API servers, the scheduler and the controller manager. [Judge] turns the facts
// from the API server, from etcd and from the node into a verdict on each, with the findings and what follows from what. The
// header, the overview, the faults and doctor read a [Report], and have no rules of their own.
//
// What is wrong with etcd is decided by package raft, and what is wrong with the node by package outage.
package controlplane

import (
	"time"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// Facts are all that a report depends on.
type Facts struct {
	collect.Snapshot

	Etcd *raft.Report   // nil unless [CanJudgeEtcd]
	Node []outage.Cause // of the control-plane node that fathom runs on, the first link that fails first

	Earlier Memory // [Report.Memory] of the report before
}

// Memory is what the objects do not say. Its zero value knows nothing.
type Memory struct {
	MissingSince map[string]time.Time   // when a node's address left the Service
	AbsentSince  map[string]time.Time   // by the name of a missing pod
	Exits        map[string][]time.Time // that may have been the loss of a Lease, by the pod's ID
	Renewals     map[string]Renewal     // by the Lease's name

	OutageFrom, OutageUntil time.Time // of the API server's last outage; the first is zero if it began before fathom started
}

// Report is the judgement of the control plane at one time. It is immutable.
type Report struct {
	Facts
	Conclusions

	// The verdict on a component has its first finding. Otherwise its cause is empty, or one of the states.
	APIServer, Scheduler, ControllerManager finding.Verdict

	// Pending names what is under way, and may change a verdict within seconds. A command waits until there is nothing.
	Pending []string
	Memory  Memory
}

// Conclusions are equal for as long as nothing changes.
type Conclusions struct {
	Findings []Finding // with those of etcd, and with effects
	// Suspected become findings if they last. A restart or an upgrade looks the same.
	Suspected []Finding
	// Causes has the IDs of what explains a finding or a pod's fault if that has one too, the most likely first. Its keys are IDs.
	Causes map[string][]string
	// SilentKubelets has a better reason for each lost node whose machine is running, by name. It is nil if there is none.
	SilentKubelets map[string]finding.Finding
}

// Kind says what a finding is about.
type Kind string

// The kinds.
const (
	OfEtcd      Kind = "etcd"
	OfAPIServer Kind = "apiserver" // one on a node, or the endpoint in the kubeconfig
	OfComponent Kind = "component" // all of its replicas
	OfLease     Kind = "lease"
)

// Finding is a fault of the control plane. Fact is the text for a row.
type Finding struct {
	finding.Finding
	Kind    Kind
	Subject kinds.Meta // its UID is the finding's ID, unless it is a Lease

	// Place orders those of etcd and the endpoint, on which every workload depends. The most urgent has 0.
	Place    int
	IsOutage bool // of etcd or one of its members, or of the endpoint
	// IsClusterWide means that it concerns every namespace: the endpoint, a lost quorum, or a Lease that has expired with the endpoint.
	IsClusterWide bool

	Member   string // the row ID of the first etcd member that it is about; may be empty
	Evidence []string
	// EndedCause names the members whose fault has caused it, and is over. It may be empty.
	EndedCause string
}

// ID is the key in [Conclusions.Causes].
func (f Finding) ID() string { return f.Subject.ID() }

// IsOfEndpoint reports whether it is about the server in the kubeconfig.
func (f Finding) IsOfEndpoint() bool { return f.Subject.UID == endpointID }

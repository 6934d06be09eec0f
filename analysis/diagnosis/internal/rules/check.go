package rules

import (
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/network"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// Check is one thing that a rule has looked at. A row joins all reasons of an object; checks keep them apart, so that two
// states of a cluster can be compared.
type Check struct {
	Object  kinds.ObjectName
	Subject string // tells the checks of one object apart
	// ConfigMap has the address that was checked, if that comes from one.
	ConfigMap string

	Reason   // without a Cause if it has passed; its Culprit is then what the object relies on
	Severity finding.Severity
	Affects  []kinds.ObjectName

	IsLatent bool // only the next pod meets it
	// IsHint means that it may be intended. It is no fault, unless the same check has passed before.
	IsHint bool
	// IsOfPods means that the pods or their controller report it.
	IsOfPods bool
}

// Passed reports whether nothing is wrong.
func (c Check) Passed() bool { return c.Cause == "" }

// Reliance returns a passed check that only says which other object one relies on.
func Reliance(object, on kinds.ObjectName) Check {
	return Check{Object: object, Reason: Reason{Culprit: on}}
}

// Hint returns a check that passes if why is empty.
func Hint(object kinds.ObjectName, subject, cause, why string) Check {
	if why == "" {
		cause = ""
	}

	return Check{Object: object, Subject: subject, Reason: Reason{Cause: cause, Why: why}, Severity: finding.Warning, IsHint: true}
}

// Comparison asks the rules for their checks. That costs reads which an open view does without.
type Comparison struct {
	// Kinds are those in which the two states differ. Nodes and RBAC are only read if they are among them.
	Kinds sets.Set[string]
	// Limits means that the resources of a container differ, so that its usage is read.
	Limits bool
	// Secrets may be read, to learn their keys.
	Secrets sets.Set[kinds.ObjectName]

	// Routes belong to one of the states. They are nil unless many of its namespaces are diagnosed.
	Routes *network.SharedRoutes
}

// PodsRefused is the cause of a workload whose pods admission rejects.
const PodsRefused = "pods refused"

// DNSSubject is the subject of whether the pods of a workload can reach the cluster's DNS.
const DNSSubject = "DNS"

package diagnosis

import (
	"context"
	"time"

	"fathom/analysis/diagnosis/internal/engine"
	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/networkrules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/analysis/diagnosis/internal/rules/storagerules"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

// What views see of the engine and its rules.
type (
	Demand       = engine.Demand
	Subscription = engine.Subscription
	Request      = engine.Request
	Object       = engine.Object
	Outlook      = rules.Outlook
	Fault        = rules.Fault
	Reason       = rules.Reason
	Regression   = rules.Regression
	Reviewer     = rules.Reviewer
	Reviewers    = rules.Reviewers
	Unmeasured   = engine.Unmeasured
	Kubelets     = storagerules.Kubelets
)

// The causes for which views have a word or a key of their own.
const (
	CrashLoop        = rules.CrashLoop
	MissingPods      = rules.MissingPods
	MissingReference = rules.MissingReference
	NoReadyPod       = networkrules.NoReadyPodCause
	NoNodeFits       = rules.NoNodeFits
	NodeLost         = rules.NodeLost
	StuckDeletion    = rules.StuckDeletion
	Volume           = rules.Volume
)

// The outlooks of a fault's reason.
const (
	Waiting  = rules.Waiting
	MayPass  = rules.MayPass
	Definite = rules.Definite
)

// StopsTraffic is [networkrules.StopsTraffic].
func StopsTraffic(c Check) bool { return networkrules.StopsTraffic(c) }

// Misdirects is [networkrules.Misdirects].
func Misdirects(cause string) bool { return networkrules.Misdirects(cause) }

// FaultOfRegression is [engine.FaultOfRegression].
func FaultOfRegression(ctx context.Context, hub *watchers.Hub, r Regression) *Fault {
	return engine.FaultOfRegression(ctx, hub, r)
}

// AlmostFull is from how many percent on a volume has a fault.
const AlmostFull = storagerules.AlmostFull

// The resources of faults that the API server does not know.
var (
	Operator  = rules.Operator
	Release   = rules.Release
	Etcd      = rules.Etcd
	APIServer = rules.APIServer
	Component = rules.Component
)

// Lease is the resource of the faults of the scheduler and the controller manager.
var Lease = controlplane.Leases

// Judged reports whether the objects of a resource can have a verdict other than that their deletion hangs.
func Judged(of kinds.Resource) bool { return engine.Judged(of) }

// PodHealth returns the verdict on a pod without its cause. That follows from the row alone, so it is not stored.
func PodHealth(p *kinds.PodRow, now time.Time) finding.Verdict { return podrules.PodHealth(p, now) }

// PodCause returns the cause that a faulty pod's own status gives. Its events and its node may lead to a deeper one.
func PodCause(p *kinds.PodRow, now time.Time) string {
	return podrules.PodReason(rules.NewIndex(nil), p, now).Cause
}

// OfNode returns the verdict on a node, which follows from its row alone.
func OfNode(n *kinds.NodeRow, now time.Time) finding.Verdict { return podrules.OfNode(n, now) }

// StatusesRemoved reports whether a hub, which may be nil, shows a dump that was saved without statuses.
func StatusesRemoved(h *watchers.Hub) bool { return rules.StatusesRemoved(h) }

// Blocked explains a namespace's condition on why it is not gone yet. have is who keeps it, as in "objects in it have".
func Blocked(said, have string) string { return statusrules.Blocked(said, have) }

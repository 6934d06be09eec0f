// Package diagnosis says how each object of a cluster is doing, and why. A [Service] stores the verdicts, examines the pods
// behind the faults, and links each victim to its cause. The rules are internal, so that no view can come to a verdict of its own.
package diagnosis

import (
	"context"
	"sync"
	"time"

	"fathom/analysis/controlplane"
	"fathom/analysis/diagnosis/internal/engine"
	"fathom/internal/finding"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
)

// Service is the diagnosis of one cluster at one point in time. It reads nothing while no view has subscribed. It is safe
// for concurrent use.
type Service struct {
	sources  sources
	engine   *engine.Engine
	examiner examiner
	plane    *controlplane.Monitor

	mu       sync.Mutex
	searches map[Scope]*search
	ledgers  map[Scope]*ledger
	muted    Muted
}

// New returns the diagnosis of a hub's objects, by the hub's clock. chooser has the history that is already loaded, and may be nil.
func New(hub *watchers.Hub, chooser *stored.Chooser) *Service {
	rules := engine.New(hub)

	return &Service{
		sources: sources{Hub: hub, Source: chooser, engine: rules}, engine: rules, plane: controlplane.NewMonitor(hub),
		examiner: examiner{round: make(chan struct{}, 1)}, searches: map[Scope]*search{}, ledgers: map[Scope]*ledger{},
	}
}

// ComparingRollouts has all verdicts include what a rollout has broken, and returns the service. Call it before any other method.
func (e *Service) ComparingRollouts(with Reviewers) *Service {
	e.engine.CompareRollouts(with)
	return e
}

// Hub returns where the objects come from.
func (e *Service) Hub() *watchers.Hub { return e.sources.Hub }

// Subscribe returns the way to some verdicts. Give it to a [scan.Question], which runs it.
func (e *Service) Subscribe(d Demand) *Subscription { return e.engine.Subscribe(d) }

// SubscribeRows is Subscribe for the [watchers.Join] that lists a resource. Pods and nodes need none: see [PodHealth] and [OfNode].
func (e *Service) SubscribeRows(of kinds.Resource, namespace string) watchers.Verdicts {
	return e.Subscribe(Demand{Namespace: namespace, Resources: []kinds.Resource{of}}).ForRows()
}

// SubscribeClaims is SubscribeRows for a list of PVCs that also has their usage measured.
func (e *Service) SubscribeClaims(of kinds.Resource, namespace string, kubelets *Kubelets) watchers.Verdicts {
	requested := func() Request { return Request{Kubelets: kubelets} }
	return e.Subscribe(Demand{Namespace: namespace, Resources: []kinds.Resource{of}, Requested: requested}).ForRows()
}

// Inspect returns the verdict on one object, and its fault or nil. Unless that is stored, it sends requests, but opens no watch.
func (e *Service) Inspect(ctx context.Context, o Object, now time.Time) (finding.Verdict, *Fault) {
	return e.engine.Inspect(ctx, o, now)
}

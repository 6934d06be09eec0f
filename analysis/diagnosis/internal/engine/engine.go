// Package engine runs the rules for what views have subscribed to, and stores their findings. A rule runs again when
// something that it has read changes, or at its deadline.
package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"fathom/internal/run"
	"fathom/watchers"
)

// How long the findings outlast their last subscription.
const (
	// KeptFor is for those that have taken a scan of many kinds.
	KeptFor = 10 * time.Minute
	// keptBriefly is for those of plain lists. They lie among the garbage of their scan, and keep several times their size in use.
	keptBriefly = 30 * time.Second
)

// Engine is that of one hub, whatever its origin and its clock. It is safe for concurrent use.
type Engine struct {
	hub     *watchers.Hub
	reviews *reviews // may be nil
	doomed  atomic.Pointer[doomedStarts]

	mu     sync.Mutex
	scopes map[string]*scope // by their selection of namespaces
}

// New returns an engine that reads nothing before a subscription runs.
func New(h *watchers.Hub) *Engine { return &Engine{hub: h, scopes: map[string]*scope{}} }

// Subscribe returns a subscription that does not run yet.
func (e *Engine) Subscribe(d Demand) *Subscription { return &Subscription{engine: e, plan: newPlan(d)} }

func (e *Engine) acquire(namespace string) *scope {
	e.mu.Lock()
	defer e.mu.Unlock()

	s := e.scopes[namespace]
	if s == nil {
		s = newScope(e, namespace)
		e.scopes[namespace] = s
	} else if s.users == 0 {
		s.stopExpiry()
	}
	s.users++

	return s
}

func (e *Engine) release(s *scope, of Demand) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if of.Workloads {
		s.keptUntil = time.Now().Add(KeptFor)
	}
	if s.users--; s.users > 0 {
		return
	}

	keptFor := max(keptBriefly, time.Until(s.keptUntil))
	s.stopExpiry = s.group.Start("keeping findings", func(ctx context.Context) {
		run.Sleep(ctx, keptFor, nil)

		e.mu.Lock()
		defer e.mu.Unlock()

		if ctx.Err() == nil {
			delete(e.scopes, s.namespace)
			s.group.Cancel()
		}
	})
}

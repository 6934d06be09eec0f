// Package run starts goroutines that have an owner and restore the terminal after a panic.
//
// A panic in a goroutine that Bubble Tea did not start would leave the terminal in raw mode. Every goroutine of fathom
// is therefore started by a [Group], which recovers, reports the panic to the owner's handler, and lets the program end
// properly.
package run

import (
	"context"
	"runtime/debug"
	"sync"
	"time"
)

// Panic is a recovered panic.
type Panic struct {
	Name  string // name of the goroutine, as passed to Go
	Value any
	Stack []byte
}

// Group owns goroutines. Create one with [NewGroup]; the zero Group is not usable.
type Group struct {
	ctx     context.Context
	cancel  context.CancelFunc
	onPanic func(Panic)
	parent  *Group

	mu      sync.Mutex
	live    int           // number of running goroutines of this group and its children
	stopped bool          // no more goroutines can be started
	idle    chan struct{} // closed when stopped is true and live is 0
}

// NewGroup returns a group whose goroutines end when ctx ends or Stop is called. onPanic is called in the goroutine
// that panicked, before the group is cancelled. It must not block, and may be nil.
func NewGroup(ctx context.Context, onPanic func(Panic)) *Group {
	ctx, cancel := context.WithCancel(ctx)
	return &Group{ctx: ctx, cancel: cancel, onPanic: onPanic, idle: make(chan struct{})}
}

// Context returns the group's context.
func (g *Group) Context() context.Context { return g.ctx }

// Child returns a group that ends with this one, but can also be stopped separately. The parent's Stop waits for it. A
// panic in a child only cancels the child; onPanic decides whether the rest continues.
func (g *Group) Child() *Group {
	c := NewGroup(g.ctx, g.onPanic)
	c.parent = g
	return c
}

// Go runs fn in a goroutine with the group's context. fn must return soon after the context has ended. If the group or
// one of its ancestors has been stopped, Go starts nothing and returns false.
func (g *Group) Go(name string, fn func(ctx context.Context)) bool {
	if !g.enter() {
		return false
	}
	go func() {
		defer g.leave()
		defer g.recover(name)
		fn(g.ctx)
	}()
	return true
}

// Start is like Go, for a goroutine that may have to end before its group. stop ends its context, and does not wait.
func (g *Group) Start(name string, fn func(ctx context.Context)) (stop context.CancelFunc) {
	ctx, cancel := context.WithCancel(g.ctx)
	g.Go(name, func(context.Context) { defer cancel(); fn(ctx) })
	return cancel
}

// enter counts a goroutine in this group and all its ancestors, starting with the topmost, or in none of them if one
// has been stopped.
func (g *Group) enter() bool {
	if g.parent != nil && !g.parent.enter() {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.stopped {
		if g.parent != nil {
			g.parent.leave()
		}
		return false
	}
	g.live++
	return true
}

func (g *Group) leave() {
	g.mu.Lock()
	g.live--
	if g.stopped && g.live == 0 {
		close(g.idle)
	}
	g.mu.Unlock()
	if g.parent != nil {
		g.parent.leave()
	}
}

func (g *Group) recover(name string) {
	v := recover()
	if v == nil {
		return
	}
	defer g.cancel() // even if the handler panics
	if g.onPanic != nil {
		g.onPanic(Panic{Name: name, Value: v, Stack: debug.Stack()})
	}
}

// Stop cancels the group and its children and waits for all their goroutines. It is safe for concurrent use, and can be
// called more than once. A goroutine of the group must not call it, because it would wait for itself; use
// [Group.Cancel] instead.
func (g *Group) Stop() {
	g.cancel()
	g.mu.Lock()
	if !g.stopped {
		g.stopped = true
		if g.live == 0 {
			close(g.idle)
		}
	}
	g.mu.Unlock()
	<-g.idle
}

// StopWithin is like Stop with a timeout, for goroutines that may ignore their context. It reports whether all have
// ended.
func (g *Group) StopWithin(d time.Duration) bool {
	ended := make(chan struct{})
	go func() { defer close(ended); g.Stop() }()
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ended:
		return true
	case <-t.C:
		return false
	}
}

// Cancel cancels the group's context without waiting.
func (g *Group) Cancel() { g.cancel() }

package main

import (
	"context"
	"os"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/internal/run"
	"fathom/keymap"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
)

// testFault is the environment variable with the fault of a fathom that the test binary runs.
const testFault = "FATHOM_TEST_FAULT"

// The faults.
const (
	faultPane    = "pane"    // a pane panics while it draws
	faultWatcher = "watcher" // a goroutine of the read side panics
	faultStuck   = "stuck"   // the event loop hangs: only the forced end is left
	faultFatal   = "fatal"   // the Go runtime ends the process: nobody recovers, and no deferred function runs
)

// stuckTitle is the title of the terminal once the event loop hangs.
const stuckTitle = "stuck"

// faultAfter is when the fault happens. The screen has been drawn by then.
const faultAfter = 500 * time.Millisecond

// faulty wraps the panes so that they fail.
func faulty(cat *views.Catalog, g *run.Group) pane.Opener {
	switch kind := os.Getenv(testFault); kind {
	case faultWatcher:
		g.Go("a watcher", func(ctx context.Context) {
			select {
			case <-ctx.Done():
			case <-time.After(faultAfter):
				panic("a value that must not be shown")
			}
		})
	case faultFatal:
		time.AfterFunc(faultAfter, func() { new(sync.Mutex).Unlock() })
	case faultPane, faultStuck:
		return faultyOpener{cat, kind}
	}
	return cat
}

type faultyOpener struct {
	*views.Catalog
	kind string
}

// Pane implements pane.Opener.
func (o faultyOpener) Pane(r pane.Ref) (pane.Pane, error) {
	p, err := o.Catalog.Pane(r)
	return &faultyPane{Pane: p, kind: o.kind, at: time.Now().Add(faultAfter)}, err
}

// Scopes implements pane.Opener.
func (o faultyOpener) Scopes(p pane.Pane) []keymap.Scope {
	return o.Catalog.Scopes(p.(*faultyPane).Pane)
}

// Do implements pane.Opener.
func (o faultyOpener) Do(p pane.Pane, in keymap.Intent) tea.Cmd {
	return o.Catalog.Do(p.(*faultyPane).Pane, in)
}

type faultyPane struct {
	pane.Pane
	kind string
	at   time.Time
}

// Draw implements pane.Pane. It fails after faultAfter.
func (p *faultyPane) Draw(a draw.Area, focused bool) {
	if time.Now().After(p.at) {
		switch p.kind {
		case faultPane:
			panic("a value that must not be shown")
		case faultStuck:
			_, _ = os.Stdout.WriteString("\x1b]2;" + stuckTitle + "\a")
			select {}
		}
	}
	p.Pane.Draw(a, focused)
}

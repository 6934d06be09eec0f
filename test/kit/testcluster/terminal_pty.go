package testcluster

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fathom/test/kit/pty"
)

// inProcess emulates the terminal in the test's process. It supports synchronized output, so a test sees no half-drawn frame.
type inProcess struct {
	t     testing.TB
	pty   *pty.Terminal
	frame atomic.Pointer[frame] // the last whole one
}

type frame struct {
	text, title string
	isAlternate bool
}

func startInProcess(t testing.TB, w, h int, env []string) *inProcess {
	t.Helper()
	x := &inProcess{t: t}
	x.frame.Store(&frame{})

	shell := shellCommand(env)
	term, err := pty.Start(shell[0], shell[1:], pty.Options{Cols: w, Rows: h, Sync: true, Each: x.keepWholeFrame})
	if err != nil {
		t.Fatal(err)
	}

	x.pty = term
	return x
}

func (x *inProcess) keepWholeFrame(_ time.Time, _ []byte, s *pty.Screen) {
	if !s.Synchronized {
		x.frame.Store(&frame{text: strings.TrimRight(s.String(), "\n"), title: s.Title, isAlternate: s.Alternate})
	}
}

func (x *inProcess) screen() string { return x.frame.Load().text }

func (x *inProcess) status() (title string, isAlternate bool) {
	last := x.frame.Load()
	return last.title, last.isAlternate
}

func (x *inProcess) send(keys string) {
	if err := x.pty.Send(keys); err != nil {
		x.t.Fatal(err)
	}
}

func (x *inProcess) resize(w, h int) {
	if err := x.pty.Resize(w, h); err != nil {
		x.t.Fatal(err)
	}
	x.pty.Look(func(s *pty.Screen) { x.keepWholeFrame(time.Time{}, nil, s) })
}

func (x *inProcess) shellPID() int { return x.pty.PID() }

func (x *inProcess) close() { _ = x.pty.Close() } // it kills a shell that outlives its terminal, which is no fault of fathom

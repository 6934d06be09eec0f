package cluster

import (
	"fmt"
	"testing"
	"time"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// TestSlowLine types a filter into fathom on a real control plane, over 300 ms there and back and 50 KB/s, while pods change.
func TestSlowLine(t *testing.T) {
	hasLimits(t)
	c := use(t, empty, testcluster.Last)
	c.Run(t, "load", "--nodes", "30", "--pods", "600")
	for _, l := range []struct {
		name string
		line pty.Line
		env  []string
	}{
		{"back-pressure", pty.Line{Latency: 150 * time.Millisecond, BytesPerSecond: 50_000, Buffer: 4 << 10}, nil},
		{"over SSH", pty.Line{Latency: 150 * time.Millisecond, BytesPerSecond: 50_000, Buffer: 2 << 20}, []string{"SSH_TTY=/dev/pts/1", "SSH_CONNECTION=192.0.2.1 1 192.0.2.2 22"}},
	} {
		t.Run(l.name, func(t *testing.T) {
			stop := churn(t, c)
			defer stop()
			x, err := pty.Start(testcluster.Binary(t, "fathom"), []string{"-c", "pods -A", "--no-etcd"},
				pty.Options{Cols: 200, Rows: 60, Line: &l.line, Env: append(c.Env(t), l.env...), Sync: true})
			if err != nil {
				t.Fatal(err)
			}
			defer x.Close()
			if _, err := x.WaitText(testcluster.Patience, "live", "Running"); err != nil {
				t.Fatal(err)
			}
			_ = x.Send("/")
			if _, err := x.WaitText(testcluster.Patience, "label=value"); err != nil {
				t.Fatal(err)
			}
			const most = 600 * time.Millisecond // the round trip and 300 ms
			var slowest []time.Duration
			queued := 0
			for try := range timedRuns() {
				worst := time.Duration(0)
				for i, typed := range []string{"r", "u", "n", "n"} {
					want := "/" + "runn"[:i+1]
					sent := time.Now()
					_ = x.Send(typed)
					at, err := x.Wait(testcluster.Patience, want, func(s *pty.Screen) bool { _, h := s.Size(); return s.Row(h-1) == want })
					if err != nil {
						t.Fatal(err)
					}
					worst = max(worst, at.Sub(sent))
					queued = max(queued, x.Queued())
				}
				t.Logf("try %d: a character typed into the filter was seen after at most %v; %d bytes in the line", try, worst.Round(time.Millisecond), queued)
				if slowest = append(slowest, worst); len(slowest) == timedRuns() {
					break
				}
				_ = x.Send("\x7f\x7f\x7f\x7f")
				if _, err := x.WaitText(testcluster.Patience, "label=value"); err != nil {
					t.Fatal(err)
				}
			}
			limit(t, "typed text appears", median(slowest), most)
			if queued > 64<<10 {
				t.Errorf("%d bytes were queued in the line", queued)
			}
			sent := time.Now()
			_ = x.Send("\x03")
			select {
			case <-x.Exited():
			case <-time.After(testcluster.Patience):
				t.Fatal("Ctrl-C did not end it")
			}
			limit(t, "Ctrl-C ends it", time.Since(sent), 2*time.Second)
		})
	}
}

// churn changes pods until it is stopped.
func churn(t *testing.T, c *testcluster.Cluster) (stop func()) {
	t.Helper()
	x, err := pty.Start(testcluster.Binary(t, "fathom-sandbox"), []string{"churn", "--dir", c.Dir, "--rate", "200", "--for", "5m"}, pty.Options{})
	if err != nil {
		t.Fatal(fmt.Errorf("churn: %w", err))
	}
	return func() { _ = x.Close() }
}

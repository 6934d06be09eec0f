package cluster

import (
	"os"
	"syscall"
	"testing"
	"time"
)

// TestTerminalGone closes the terminal. SIGHUP is ignored, as with nohup, so fathom has to notice it by watching the
// terminal.
func TestTerminalGone(t *testing.T) {
	hasLimits(t)
	c := sample(t)
	term, dir := here(t, c, 100, 30)
	term.Line("trap '' HUP")
	launch(t, term, "-c \"pods shop\"")
	term.WaitFor("frontend-")
	pid := pidOf(t, dir)
	term.Tmux("kill-server")
	start := time.Now()
	eventually(t, "fathom has ended", func() error {
		if err := syscall.Kill(pid, 0); err == nil {
			return os.ErrProcessDone
		}
		return nil
	})
	limit(t, "fathom ends after its terminal", time.Since(start), time.Second)
}

package e2e

import (
	"os"
	"syscall"
	"testing"
	"time"

	"fathom/internal/testutil/testcluster"
)

// testTerminalGone closes the terminal. SIGHUP is ignored, as with nohup, so fathom has to notice it by watching the
// terminal.
func testTerminalGone(t *testing.T, c *testcluster.Cluster) {
	term, dir := here(t, c, 100, 30)
	term.Line("trap '' HUP")
	launch(t, term, "-c \"pods shop\"")
	term.WaitFor("frontend-")
	pid := pidOf(t, dir)
	term.Tmux("kill-server")
	start := time.Now()
	testcluster.Eventually(t, time.Minute, "fathom has ended", func() error {
		if err := syscall.Kill(pid, 0); err == nil {
			return os.ErrProcessDone
		}
		return nil
	})
	took := time.Since(start)
	t.Logf("ended %v after its terminal was gone", took)
	if took > time.Second {
		t.Errorf("fathom kept running for %v after its terminal was closed", took)
	}
}

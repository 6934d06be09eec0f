package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"

	"fathom/internal/testutil/testcluster"
)

// testFirstFrame measures the time until the first frame while no server responds.
func testFirstFrame(t *testing.T, c *testcluster.Cluster) {
	c.Run(t, "stop", "apiserver")
	t.Cleanup(func() { c.Run(t, "cont", "apiserver") })
	begun := time.Hour
	for range 10 {
		start := time.Now()
		if err := exec.Command(testcluster.Binary(t, "fathom"), "version").Run(); err != nil {
			t.Fatal(err)
		}
		begun = min(begun, time.Since(start))
	}
	if name, share := slowestInit(t); share > 0.3 {
		t.Errorf("%s takes %.0f%% of what all packages take before main runs", name, 100*share)
	}
	// Starting the program alone takes 50 ms of these 100. On a slower machine, the first frame may take twice as long
	// as starting.
	most := max(100*time.Millisecond, 2*begun)
	best, tries := time.Hour, 0
	for ; tries < 30 && best > most; tries++ { // what it takes when the machine has time for it
		best = min(best, firstFrame(t, c))
	}
	t.Logf("first frame %v after the start, with the API server stopped (best of %d); fathom version takes %v", best, tries, begun)
	if best > most {
		t.Errorf("the first frame took %v, more than %v", best, most)
	}
}

// slowestInit returns the package whose initialisation takes longest, and its share of the total time. It uses the
// minimum of several runs.
func slowestInit(t *testing.T) (name string, share float64) {
	share = 1
	for range 5 {
		cmd := exec.Command(testcluster.Binary(t, "fathom"), "version")
		cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatal(err)
		}
		var most, all float64
		worst := ""
		for _, m := range regexp.MustCompile(`(?m)^init (\S+) @.* ms, ([\d.]+) ms clock`).FindAllStringSubmatch(string(out), -1) {
			ms, _ := strconv.ParseFloat(m[2], 64)
			if all += ms; ms > most {
				most, worst = ms, m[1]
			}
		}
		if all == 0 {
			t.Fatalf("no times in %q", out)
		}
		if part := most / all; part < share {
			name, share = worst, part
		}
	}
	return name, share
}

// firstFrame starts fathom in a pseudo-terminal and returns the time until the frame of the pane was written.
func firstFrame(t *testing.T, c *testcluster.Cluster) time.Duration {
	t.Helper()
	cmd := exec.Command(testcluster.Binary(t, "fathom"), "-c", "pods")
	cmd.Env = c.Env(t)
	start := time.Now()
	f, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 24, Cols: 80})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		go func() { // what it still writes must go somewhere
			buf := make([]byte, 4096)
			for {
				if _, err := f.Read(buf); err != nil {
					return
				}
			}
		}()
		_ = cmd.Wait()
		_ = f.Close()
	}()
	var seen []byte
	buf := make([]byte, 4096)
	for {
		n, err := f.Read(buf)
		if err != nil {
			t.Fatalf("reading the screen: %v; so far %q", err, seen)
		}
		seen = append(seen, buf[:n]...)
		if strings.Contains(string(seen), "pods") && strings.Contains(string(seen), "connecting") {
			return time.Since(start)
		}
	}
}

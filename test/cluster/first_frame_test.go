package cluster

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
	"time"

	"fathom/test/kit/pty"
	"fathom/test/kit/testcluster"
)

// The first frame does not wait for a server that does not respond.
func TestFirstFrame(t *testing.T) {
	hasLimits(t)
	c := sampleAlone(t)
	c.Run(t, "stop", "apiserver")
	t.Cleanup(func() { c.Run(t, "cont", "apiserver") })

	var frames, starts []time.Duration
	for range timedRuns() {
		frames = append(frames, firstFrame(t, c))

		start := time.Now()
		if err := exec.Command(testcluster.Binary(t, "fathom"), "version").Run(); err != nil {
			t.Fatal(err)
		}
		starts = append(starts, time.Since(start))
	}
	if !*timed {
		return
	}

	if name, share := slowestInit(t); share > 0.3 {
		t.Errorf("%s takes %.0f%% of what all packages take before main runs", name, 100*share)
	}
	// Starting the program alone takes 50 ms of these 100. On a slower machine, the first frame may take twice as long
	// as starting.
	most := max(100*time.Millisecond, 2*median(starts))
	limit(t, "the first frame, with the API server stopped", median(frames), most)
}

// slowestInit returns the package whose initialisation takes longest, and its share of the total time. It uses the
// median of several runs.
func slowestInit(t *testing.T) (name string, share float64) {
	var shares []float64
	names := map[float64]string{}
	for range timedRuns() {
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
		shares = append(shares, most/all)
		names[most/all] = worst
	}
	return names[median(shares)], median(shares)
}

// firstFrame starts fathom in a pseudo-terminal and returns the time until the frame of the pane was written.
func firstFrame(t *testing.T, c *testcluster.Cluster) time.Duration {
	t.Helper()
	x, err := pty.Start(testcluster.Binary(t, "fathom"), []string{"-c", "pods"}, pty.Options{Env: c.Env(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	at, err := x.WaitText(testcluster.Patience, "pods", "connecting")
	if err != nil {
		t.Fatal(err)
	}
	return at.Sub(x.Started)
}

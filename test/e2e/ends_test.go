package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"

	"fathom/internal/testutil/testcluster"
)

// launch starts fathom in a terminal and records the terminal's modes before and after.
func launch(t *testing.T, term *testcluster.Terminal, args string) {
	t.Helper()
	launchCommand(term, testcluster.Binary(t, "fathom")+" "+args)
}

func launchCommand(term *testcluster.Terminal, command string) {
	term.Line("clear; stty -a >before; echo ready")
	term.WaitFor("ready")
	term.Line("clear; sh -c 'echo $$ >pid; exec " + command + "'; echo exit=$?; stty -a >after")
}

// here opens a terminal with a shell in its own folder.
func here(t *testing.T, c *testcluster.Cluster, w, h int) (*testcluster.Terminal, string) {
	t.Helper()
	dir := t.TempDir()
	term := testcluster.NewTerminal(t, w, h, c.Env(t))
	term.Line("cd " + dir)
	return term, dir
}

func pidOf(t *testing.T, dir string) int {
	t.Helper()
	var pid int
	testcluster.Eventually(t, time.Minute, "the process ID is written", func() error {
		data, err := os.ReadFile(filepath.Join(dir, "pid"))
		if err != nil {
			return err
		}
		pid, err = strconv.Atoi(strings.TrimSpace(string(data)))
		return err
	})
	return pid
}

// checkGivenBack checks that the terminal has been restored.
func checkGivenBack(t *testing.T, term *testcluster.Terminal, dir string) {
	t.Helper()
	testcluster.Eventually(t, time.Minute, "stty has run", func() error {
		_, err := os.Stat(filepath.Join(dir, "after"))
		return err
	})
	term.Line("echo still-$((40+2))") // the shell reads and echoes lines
	term.WaitFor("still-42")
	before, _ := os.ReadFile(filepath.Join(dir, "before"))
	after, _ := os.ReadFile(filepath.Join(dir, "after"))
	if string(before) != string(after) {
		t.Errorf("the terminal's modes have changed:\n%s\n%s", before, after)
	}
	if alt, cursor, mouse := term.Flags(); alt || !cursor || mouse {
		t.Errorf("alternate screen %v, cursor %v, mouse %v", alt, cursor, mouse)
	}
}

// testEnds ends fathom with every signal that should end it.
func testEnds(t *testing.T, c *testcluster.Cluster) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT} {
		t.Run(sig.String(), func(t *testing.T) {
			term, dir := here(t, c, 100, 30)
			launch(t, term, "--mouse -c \"pods shop\"")
			term.WaitFor("frontend-")
			if err := syscall.Kill(pidOf(t, dir), sig); err != nil {
				t.Fatal(err)
			}
			term.WaitFor("fathom: ended by", "exit="+strconv.Itoa(128+int(sig)))
			checkGivenBack(t, term, dir)
		})
	}
}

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

// testSuspend suspends fathom with Ctrl-Z and resumes it.
func testSuspend(t *testing.T, c *testcluster.Cluster) {
	term := openFathom(t, c, 100, 30, "-c 'pods shop'")
	term.WaitFor("frontend-")
	term.Keys("C-z")
	term.WaitUntil("the shell is back", func(s string) bool { return !strings.Contains(s, "frontend-") })
	if alt, cursor, _ := term.Flags(); alt || !cursor {
		t.Error("the terminal was not restored before suspending")
	}
	term.Line("echo in-the-shell")
	term.WaitFor("in-the-shell")
	term.Line("fg")
	s := term.WaitFor("frontend-", "API up")
	checkFrame(t, s, 100, 30)
	term.Type("?")
	term.WaitFor("Esc closes")
}

// testResizeStorm resizes 200 times, down to 1x1.
func testResizeStorm(t *testing.T, c *testcluster.Cluster) {
	term := openFathom(t, c, 120, 40, "-c 'pods shop'")
	term.WaitFor("frontend-")
	for i := range 200 {
		w, h := 1+(i*37)%200, 1+(i*13)%60
		if i%20 == 0 {
			w, h = 1, 1
		}
		term.Resize(w, h)
	}
	term.Resize(100, 30)
	s := term.WaitUntil("a whole frame", func(s string) bool {
		return strings.Contains(s, "frontend-") && strings.Contains(s, "live") && len(strings.Split(s, "\n")) >= 29
	})
	checkFrame(t, s, 100, 30)
	term.Type("?")
	term.WaitFor("Esc closes")
}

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

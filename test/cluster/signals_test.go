package cluster

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"fathom/test/kit/testcluster"
)

// launch starts fathom in a terminal and records the terminal's modes before and after.
func launch(t *testing.T, term *testcluster.Tmux, args string) {
	t.Helper()
	term.Line("clear; stty -a >before; echo ready")
	term.WaitFor("ready")
	term.Line("clear; sh -c 'echo $$ >pid; exec " + testcluster.Binary(t, "fathom") + " " + args + "'; echo exit=$?; stty -a >after")
}

// here opens a terminal with a shell in its own folder.
func here(t *testing.T, c *testcluster.Cluster, w, h int) (*testcluster.Tmux, string) {
	t.Helper()
	dir := t.TempDir()
	term := testcluster.NewTmux(t, w, h, c.Env(t))
	term.Line("cd " + dir)
	return term, dir
}

func pidOf(t *testing.T, dir string) int {
	t.Helper()
	var pid int
	eventually(t, "the process ID is written", func() error {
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
func checkGivenBack(t *testing.T, term *testcluster.Tmux, dir string) {
	t.Helper()
	eventually(t, "stty has run", func() error {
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

// TestSignals ends fathom with every signal that should end it.
func TestSignals(t *testing.T) {
	c := sample(t)
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			term, dir := here(t, c, 100, 30)
			launch(t, term, "--mouse -c \"pods shop\"")
			term.WaitFor("frontend-")
			if err := syscall.Kill(pidOf(t, dir), sig); err != nil {
				t.Fatal(err)
			}
			term.WaitFor("fathom: terminated by", "exit="+strconv.Itoa(128+int(sig)))
			checkGivenBack(t, term, dir)
		})
	}
}

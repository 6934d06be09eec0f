package main

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"fathom/test/kit/pty"
)

// After a fatal error of the Go runtime or a kill -9, the terminal is restored, and a line says what has happened.
func TestTerminalAfterAFatalError(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, kill := range map[string]bool{"of the runtime": false, "SIGKILL": true} {
		t.Run(name, func(t *testing.T) {
			env, dir := silentEnv(t)
			if !kill {
				env = append(env, testFault+"="+faultFatal)
			}
			script := `echo began; stty -a >before; sh -c 'echo $$ >pid; exec "$0" --host-root .' "` + self + `"; read -r x; stty -a >after; echo "over $x"`
			x, err := pty.Start("/bin/sh", []string{"-c", script}, pty.Options{Cols: 100, Rows: 30, Dir: dir, Env: append(selfEnv(env...), "PATH="+os.Getenv("PATH"))})
			if err != nil {
				t.Fatal(err)
			}
			defer x.Close()
			if _, err := x.WaitText(time.Minute, " faults "); err != nil {
				t.Fatal(err)
			}
			if kill {
				b, err := os.ReadFile(filepath.Join(dir, "pid"))
				pid, bad := strconv.Atoi(strings.TrimSpace(string(b)))
				if err := errors.Join(err, bad, syscall.Kill(pid, syscall.SIGKILL)); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := x.WaitText(time.Minute, "began", "fathom was killed or hit a fatal error; see "); err != nil {
				t.Fatal(err)
			}
			_ = x.Send("typed\r") // a line only where the terminal makes lines
			if _, err := x.WaitText(time.Minute, "over typed"); err != nil {
				t.Fatal(err)
			}
			before, _ := os.ReadFile(filepath.Join(dir, "before"))
			after, _ := os.ReadFile(filepath.Join(dir, "after"))
			if len(before) == 0 || string(before) != string(after) {
				t.Errorf("the terminal's modes have changed:\n%s\n%s", before, after)
			}
			log, _ := os.ReadFile(filepath.Join(dir, "fathom", "fathom.log"))
			if n := strings.Count(string(log), "fatal error: sync: unlock of unlocked mutex"); !kill && n != 1 {
				t.Errorf("the log has the error %d times:\n%.2000s", n, log)
			}
		})
	}
}

package testcluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Tmux is a [Terminal] in a tmux server of its own. Each look starts a process, so it is for tests of what fathom does to a
// terminal that shares no code with it: modes, the clipboard, colours, and a terminal that disappears.
type Tmux struct {
	*Terminal
	socket string
}

// NewTmux is like [NewTerminal].
func NewTmux(t testing.TB, w, h int, env []string) *Tmux {
	t.Helper()
	if _, err := exec.LookPath("tmux"); err != nil {
		t.Fatalf("this test needs tmux (%v): apt-get install tmux", err)
	}

	dir, err := os.MkdirTemp("", "fathom-tmux-") // the names of t.TempDir are too long for a Unix socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	x := &Tmux{Terminal: &Terminal{t: t}, socket: filepath.Join(dir, "s")}
	x.Tmux(append([]string{"-f", "/dev/null", "new-session", "-d", "-x", fmt.Sprint(w), "-y", fmt.Sprint(h)}, shellCommand(env)...)...)
	x.Terminal = newTerminal(t, x)

	x.Tmux("set", "-g", "status", "off", ";", "set", "-s", "escape-time", "0")
	x.resize(w, h)
	return x
}

// OpenInTmux is like [Open].
func OpenInTmux(t testing.TB, w, h int, env []string, args string) *Tmux {
	t.Helper()
	x := NewTmux(t, w, h, env)
	x.startFathom(args)
	return x
}

// OpenInTmux is like [Cluster.Open].
func (c *Cluster) OpenInTmux(t testing.TB, w, h int, args string) *Tmux {
	t.Helper()
	x := OpenInTmux(t, w, h, c.Env(t), args)
	x.waitForAPIServer()
	return x
}

// Tmux runs a tmux command on this terminal.
func (x *Tmux) Tmux(args ...string) string {
	x.t.Helper()
	out, err := x.try(args...)
	if err != nil {
		x.t.Fatalf("tmux %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (x *Tmux) try(args ...string) (string, error) {
	cmd := exec.Command("tmux", append([]string{"-S", x.socket}, args...)...)
	cmd.Env = append(os.Environ(), "LANG=C.UTF-8", "LC_ALL=C.UTF-8", "TMUX=")
	out, err := cmd.CombinedOutput()
	return strings.TrimRight(string(out), "\n"), err
}

// Coloured returns the text on the screen with its SGR sequences.
func (x *Tmux) Coloured() string { return x.Tmux("capture-pane", "-p", "-e") }

// Flags returns the terminal's modes: whether the alternate screen, the cursor and mouse events are on.
func (x *Tmux) Flags() (alternate, cursor, mouse bool) {
	f := strings.Fields(x.expand("#{alternate_on} #{cursor_flag} #{mouse_any_flag}"))
	if len(f) != 3 {
		x.t.Fatalf("tmux flags: %q", f)
	}
	return f[0] == "1", f[1] == "1", f[2] == "1"
}

func (x *Tmux) expand(format string) string { return x.Tmux("display-message", "-p", format) }

func (x *Tmux) screen() string { return x.Tmux("capture-pane", "-p") }

func (x *Tmux) status() (title string, isAlternate bool) {
	alternate, title, _ := strings.Cut(x.expand("#{alternate_on} #{pane_title}"), " ")
	return title, alternate == "1"
}

func (x *Tmux) send(keys string) { x.Tmux("send-keys", "-l", "--", keys) }

func (x *Tmux) resize(w, h int) { x.Tmux("resize-window", "-x", fmt.Sprint(w), "-y", fmt.Sprint(h)) }

func (x *Tmux) shellPID() int {
	pid, err := strconv.Atoi(x.expand("#{pane_pid}"))
	if err != nil {
		x.t.Fatalf("the shell's process ID: %v", err)
	}
	return pid
}

func (x *Tmux) close() { _, _ = x.try("kill-server") } // a test may have killed it already

package testcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"fathom/test/kit/pty"
)

// Terminal is a pseudo-terminal that runs a shell. It is closed when the test ends.
type Terminal struct {
	// Poll is the longest pause between two looks at the screen. A test that measures times shortens it.
	Poll time.Duration

	t        testing.TB
	emulator emulator
}

// emulator turns a program's output into a screen: in this process, or in [Tmux].
type emulator interface {
	screen() string // without the blanks at the end of each row, and without empty rows at the bottom
	status() (title string, isAlternate bool)
	send(keys string)
	resize(w, h int)
	shellPID() int
	close()
}

// NewTerminal opens a terminal with w by h cells that runs a shell with exactly this environment.
func NewTerminal(t testing.TB, w, h int, env []string) *Terminal {
	t.Helper()
	term := newTerminal(t, startInProcess(t, w, h, env))
	term.Poll = 25 * time.Millisecond // a look costs almost nothing
	return term
}

// shellCommand runs a shell with exactly this environment.
func shellCommand(env []string) []string {
	return slices.Concat([]string{"env", "-i"}, env, []string{"PS1=$ ", "sh"})
}

func newTerminal(t testing.TB, e emulator) *Terminal {
	t.Helper()
	term := &Terminal{Poll: longestPause, t: t, emulator: e}
	shell := e.shellPID()
	t.Cleanup(func() { term.end(shell) })

	term.WaitFor("$") // the prompt
	return term
}

// end closes the terminal and waits until its program is gone, which may still write files that the test will delete.
func (x *Terminal) end(shell int) {
	pid := strconv.Itoa(shell)
	programs, _ := os.ReadFile(filepath.Join("/proc", pid, "task", pid, "children"))
	x.emulator.close()
	for end := time.Now().Add(Patience); time.Now().Before(end); <-time.After(10 * time.Millisecond) {
		if !slices.ContainsFunc(strings.Fields(string(programs)), func(pid string) bool {
			_, err := os.Readlink(filepath.Join("/proc", pid, "exe"))
			return err == nil
		}) {
			return
		}
	}
}

// ShellPID returns the process ID of the terminal's shell.
func (x *Terminal) ShellPID() int { return x.emulator.shellPID() }

// Screen returns the text on the screen.
func (x *Terminal) Screen() string { return x.emulator.screen() }

// shortKeyNames are tmux's names for keys, in lower case, where they differ from those of fathom's key table.
var shortKeyNames = strings.NewReplacer("c-", "ctrl+", "s-", "shift+", "escape", "esc", "bspace", "backspace", "btab", "shift+tab",
	"pagedown", "pgdown", "pageup", "pgup")

// Keys presses keys, by tmux's names: "j", "Enter", "Escape", "C-d", "Space".
func (x *Terminal) Keys(keys ...string) {
	x.t.Helper()

	var typed strings.Builder
	for _, name := range keys {
		if len(name) > 1 {
			name = shortKeyNames.Replace(strings.ToLower(name))
		}
		typed.WriteString(pty.Key(name))
	}

	x.Type(typed.String())
}

// Type types text literally.
func (x *Terminal) Type(text string) {
	x.t.Helper()
	x.emulator.send(text)
}

// Line types a line into the shell and presses Enter.
func (x *Terminal) Line(text string) {
	x.t.Helper()
	x.Type(text)
	x.Keys("Enter")
}

// Resize changes the size of the terminal.
func (x *Terminal) Resize(w, h int) {
	x.t.Helper()
	x.emulator.resize(w, h)
}

// WaitFor waits until all texts are on the screen, and returns the screen.
func (x *Terminal) WaitFor(texts ...string) string {
	x.t.Helper()
	return x.WaitUntil(fmt.Sprintf("%q on the screen", texts), func(s string) bool { return containsAll(s, texts) })
}

func containsAll(s string, texts []string) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(s, text) })
}

// WaitGone waits until a text is no longer on the screen.
func (x *Terminal) WaitGone(text string) string {
	x.t.Helper()
	return x.WaitUntil(fmt.Sprintf("%q gone from the screen", text), func(s string) bool { return !strings.Contains(s, text) })
}

// WaitUntil waits until ok returns true for a screen, and returns that screen.
func (x *Terminal) WaitUntil(what string, ok func(screen string) bool) string {
	x.t.Helper()
	for began := time.Now(); ; pause(began, x.Poll) {
		s := x.Screen()
		if ok(s) {
			return s
		}
		if time.Since(began) > Patience {
			x.t.Fatalf("not within %v: %s. The screen:\n%s", Patience, what, s)
		}
	}
}

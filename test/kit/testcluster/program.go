package testcluster

import (
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// Exit codes of fathom, as documented.
const (
	ExitFailed = 1
	ExitBad    = 3
)

// Fathom runs the program once and returns its output and exit code.
func Fathom(t testing.TB, env []string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	cmd := exec.Command(Binary(t, "fathom"), args...)
	cmd.Env = env
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	if cmd.ProcessState == nil {
		t.Fatalf("fathom %s: %v", strings.Join(args, " "), err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// Print runs `fathom print`, which waits for the servers as long as a test does.
func Print(t testing.TB, env []string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return Fathom(t, env, append([]string{"print", "--timeout", Patience.String()}, args...)...)
}

// Open starts fathom in a new terminal. When it ends, the shell prints "exit=" and its code.
func Open(t testing.TB, w, h int, env []string, args string) *Terminal {
	t.Helper()
	term := NewTerminal(t, w, h, env)
	term.startFathom(args)
	return term
}

func (x *Terminal) startFathom(args string) {
	x.t.Helper()
	x.Line(Binary(x.t, "fathom") + " " + args + "; echo exit=$?")
}

func (x *Terminal) waitForAPIServer() {
	x.t.Helper()
	x.WaitFor("fathom ", "API up")
}

// Open starts fathom on this cluster, and waits until it has reached the API server.
func (c *Cluster) Open(t testing.TB, w, h int, args string) *Terminal {
	t.Helper()
	term := Open(t, w, h, c.Env(t), args)
	term.waitForAPIServer()
	return term
}

// Open starts fathom with the recorder in front of the servers.
func (r *Recorder) Open(t testing.TB, c *Cluster, args string) *Terminal {
	t.Helper()
	return Open(t, 140, 45, append(r.Env(t, c), "FATHOM_BACKUP_DIR="+t.TempDir()), args)
}

// LastLine returns the last line of a screen.
func LastLine(screen string) string { return screen[strings.LastIndexByte(screen, '\n')+1:] }

// Command types a command of fathom after ":", and waits until its view has been read and the texts are on the screen.
func (x *Terminal) Command(line string, see ...string) {
	x.t.Helper()
	x.WaitUntil("fathom", func(string) bool {
		_, isAlternate := x.emulator.status()
		return isAlternate
	})
	x.Act(":"+line+"\r", see...)
}

// idleKey asks fathom to say in the window title when it is idle; see ui/input_delays.go.
const idleKey = "\x1b[24;8~"

var idleMark = regexp.MustCompile(` \[idle \d+\]$`)

// Title returns the window title, without the answer to [Terminal.Act].
func (x *Terminal) Title() string {
	title, _ := x.emulator.status()
	return idleMark.ReplaceAllString(title, "")
}

// Act types keys for fathom, and waits until they have taken effect or fathom has left the screen. Only then does it look
// for the texts, so they cannot be left over from before.
func (x *Terminal) Act(keys string, see ...string) string {
	x.t.Helper()
	title, _ := x.emulator.status()
	before := idleMark.FindString(title)
	x.Type(keys + idleKey)

	x.WaitUntil(fmt.Sprintf("idle after %q", keys), func(string) bool {
		title, isAlternate := x.emulator.status()
		mark := idleMark.FindString(title)
		isIdle := mark != "" && mark != before

		return isIdle || !isAlternate
	})

	return x.WaitFor(see...)
}

// AsksYes is on the screen while a dialog waits for a yes.
const AsksYes = "Type y to continue"

// Answer types what a dialog asks for, once it says so, and waits until the action has ended.
func (x *Terminal) Answer(phrase string) {
	x.t.Helper()
	asks := "Type " + phrase + " to continue"
	x.WaitUntil(asks, func(s string) bool { return strings.Contains(s, asks) && !forecastRuns.MatchString(s) })
	x.Line(phrase)
	x.WaitUntil("the outcome", func(s string) bool { return !strings.Contains(s, asks) && !strings.Contains(s, "Esc: continue in the") })
}

// forecastRuns matches the verdict, or the hint of a confirmation that already has a finding.
var forecastRuns = regexp.MustCompile(`Checking the effects|(details|options|retry)   checking`)

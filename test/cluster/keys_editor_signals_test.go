package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"fathom/test/kit/testcluster"
)

// Ctrl-C in the editor is the editor's. When fathom is ended the editor ends, nothing is left, and the terminal is as it was.
func TestKeysEditorAndSignals(t *testing.T) {
	h := newKeyHand(t, sharedEtcd(t))
	h.put(t, "/sig/a", "line 1\nline 2\n")
	env := h.envWithEditor(t, `trap 'echo interrupted' INT; echo "in the editor"; for i in 1 2 3 4 5 6 7 8 9; do sleep 100; done`)
	term := testcluster.OpenInTmux(t, 110, 34, env, "-c 'keys /sig'")
	term.WaitFor("fathom ", "etcd 3/3", "▸   a")
	term.Type("e")
	term.WaitFor("in the editor")
	if alt, cursor, _ := term.Flags(); alt || !cursor {
		t.Error("the terminal's modes in the editor differ from those in the shell")
	}
	term.Keys("C-c")
	term.WaitFor("interrupted")
	if s := term.Screen(); regexp.MustCompile(`exit=\d`).MatchString(s) {
		t.Fatalf("Ctrl-C in the editor has ended fathom:\n%s", s)
	}
	shell := strconv.Itoa(term.ShellPID())
	children, err := os.ReadFile("/proc/" + shell + "/task/" + shell + "/children")
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(children)))
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	term.WaitFor("exit=143")
	term.Line("echo the shell works")
	term.WaitFor("the shell works")
	eventually(t, "nothing is left of the edited value", func() error {
		if left, _ := filepath.Glob(filepath.Join(h.dir, "fathom-edit-*")); len(left) != 0 {
			return fmt.Errorf("left: %v", left)
		}
		return nil
	})
}

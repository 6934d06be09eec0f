package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fathom/internal/run"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestShell works in a shell, looks elsewhere meanwhile, and leaves it.
func TestShell(t *testing.T) {
	c := sample(t)
	home := t.TempDir()
	term := testcluster.Open(t, 120, 40, append(c.Env(t), "XDG_STATE_HOME="+home), "-c 'pods shop /frontend'")
	term.WaitFor("frontend-", "s shell")
	term.Keys("s")
	term.WaitFor("─ shell shop/frontend-", "root@frontend-", "ctrl+] Esc: back")
	term.Type("echo $((6*7)) $TERM; stty size")
	term.Keys("Enter")
	term.WaitFor("42 xterm-256color", "36 118")
	term.Keys("C-]", "Escape")
	term.WaitFor("─ pods shop")
	term.Command("sessions")
	term.WaitFor("shell in shop/frontend-", "open")
	term.Keys("Enter")
	term.WaitFor("42 xterm-256color")
	term.Type("exit")
	term.Keys("Enter")
	term.WaitFor("no background sessions")
	term.WaitUntil("the end", func(s string) bool { // keys just after the end of the shell were meant for it
		term.Keys("C-c")
		run.Sleep(t.Context(), time.Second, nil)
		return strings.Contains(term.Screen(), "exit=0")
	})
	records := scenario.Journal(t, home)
	if len(records) != 2 || records[0].Verb != "create" || records[0].ObjectRef.Subresource != "exec" || strings.Contains(fmt.Sprintf("%+v", records), "6*7") {
		t.Errorf("the journal: %+v", records)
	}
}

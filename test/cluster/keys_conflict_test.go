package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// What was changed between the question and the yes is not overwritten, and what was typed is not lost: e takes it up again, based on what is
// stored by then. In the dialog's line and in the editor.
func TestKeysConflict(t *testing.T) {
	h := newKeyHand(t, sharedEtcd(t))
	h.put(t, "/race/a", "mine")
	h.put(t, "/race/b", "{\n  \"size\": 1,\n  \"dark\": false\n}\n")
	// The editor types its text once; what it is given then it leaves as it is, and notes what that was.
	seen := filepath.Join(h.dir, "conflict-seen")
	term := h.open(t, "-c 'keys /race'", `cp "$2" `+seen+`; sed -i 's/"size": 1,/"size": 42,/' "$2"`)
	term.WaitFor("▸   a")
	term.Type("e")
	term.WaitFor("Write key", "mine", "Enter: continue")
	term.Type("!")
	term.WaitFor("mine!")
	term.Keys("Enter")
	term.WaitFor(testcluster.AsksYes)
	typed := regexp.MustCompile(`\+(mine!+)`).FindStringSubmatch(term.Screen())
	if typed == nil {
		t.Fatalf("the difference does not show what was typed:\n%s", term.Screen())
	}
	h.put(t, "/race/a", "theirs")
	term.Answer("y")
	term.WaitFor("was modified at revision", "Draft saved", "Esc closes")
	h.holds(t, "/race/a", "theirs", 0)
	dismiss(term)
	term.Type("e")
	term.WaitFor("This draft has not been written", "current value: theirs", typed[1])
	term.Keys("Enter")
	term.WaitFor(testcluster.AsksYes)
	term.WaitFor("-theirs", "+"+typed[1])
	term.Answer("y")
	h.holds(t, "/race/a", typed[1], 0)

	term.WaitUntil("the end of the dialog", func(s string) bool { return !strings.Contains(s, "Write key") })
	term.Keys("Down")
	term.WaitFor("▸   b")
	term.Type("e")
	term.WaitFor(testcluster.AsksYes, "42")
	h.put(t, "/race/b", "{\n  \"size\": 1,\n  \"dark\": true\n}\n")
	term.Answer("y")
	term.WaitFor("was modified at revision", "Draft saved")
	dismiss(term)
	term.Type("e")
	term.WaitFor(testcluster.AsksYes, "42")
	if got, err := os.ReadFile(seen); err != nil || !strings.Contains(string(got), "# fathom: This draft has not been written") || !strings.Contains(string(got), "# fathom: +dark: true") ||
		!strings.Contains(string(got), "\n  \"size\": 42,\n") {
		t.Errorf("the editor was given (%v)\n%s", err, got)
	}
	term.WaitFor("-dark: true", "+dark: false")
	term.Answer("y")
	h.holds(t, "/race/b", "{\n  \"size\": 42,\n  \"dark\": false\n}\n", 0)
}

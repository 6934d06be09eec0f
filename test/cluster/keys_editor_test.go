package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// The editor has the terminal; a text that cannot be stored comes back to it with the reason.
func TestKeysEditor(t *testing.T) {
	h := newKeyHand(t, sharedEtcd(t))
	h.put(t, "/json/a", "{\n  \"size\": 1\n}\n")
	term := h.open(t, "-c 'keys /json'", `if grep -q '^# fathom: ' "$2"; then sed -i 's/"size": }/"size": 2}/' "$2"; else printf '{"size": }\n' >"$2"; fi`)
	term.WaitFor("▸   a")
	term.Keys("Enter")
	term.WaitFor("Format", "json")
	term.Type("e")
	term.WaitFor("Write key", testcluster.AsksYes, "+size: 2", "-size: 1")
	term.Answer("y")
	h.holds(t, "/json/a", "{\"size\": 2}\n", 0)
	term.WaitFor(`"size": 2`) // read again by itself
	if log, _ := os.ReadFile(filepath.Join(h.dir, strings.ReplaceAll(t.Name(), "/", "-")+".log")); strings.Count(string(log), "opened") != 2 {
		t.Errorf("the editor was opened %q", log)
	}
	if left, _ := filepath.Glob(filepath.Join(h.dir, "fathom-edit-*")); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
}

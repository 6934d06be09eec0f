package cluster

import (
	"os"
	"path/filepath"
	"testing"
)

func TestKeysReadOnly(t *testing.T) {
	h := newKeyHand(t, sharedEtcd(t))
	h.put(t, "/ro/a", "line 1\nline 2\n")
	term := h.open(t, "--read-only -c 'keys /ro'", "touch "+filepath.Join(h.dir, "started"))
	term.WaitFor("▸   a")
	for _, key := range []string{"a", "e", "C-d"} {
		if len(key) == 1 {
			term.Type(key)
		} else {
			term.Keys(key)
		}
		dismiss(term, "read-only mode")
	}
	if _, err := os.Stat(filepath.Join(h.dir, "started")); err == nil {
		t.Error("an editor was started in read-only mode")
	}
	h.holds(t, "/ro/a", "line 1\nline 2\n", 0)
}

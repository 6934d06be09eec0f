package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func (h *keyHand) testReadOnly(t *testing.T) {
	h.put(t, "/ro/a", "line 1\nline 2\n")
	term := h.open(t, "--read-only -c 'keys /ro'", "touch "+filepath.Join(h.dir, "started"))
	term.WaitFor("▸   a")
	for _, key := range []string{"a", "e", "C-d"} {
		if len(key) == 1 {
			term.Type(key)
		} else {
			term.Keys(key)
		}
		term.WaitFor("read-only mode", "Esc closes")
		until(term, "the dialog to close", func() { term.Keys("Escape") }, func(s string) bool { return !strings.Contains(s, "Esc closes") })
	}
	if _, err := os.Stat(filepath.Join(h.dir, "started")); err == nil {
		t.Error("an editor was started in read-only mode")
	}
	h.holds(t, "/ro/a", "line 1\nline 2\n", 0)
}

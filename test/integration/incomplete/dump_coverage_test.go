package incomplete

import (
	"strings"
	"testing"

	"fathom/watchers/stored"
)

// The dump has pods only of the namespace shop, and no DaemonSets or Secrets.
func TestDumpIsConclusiveOnlyWhereItWasCollected(t *testing.T) {
	origin, err := stored.Open(t.Context(), "testdata/dump", stored.FileOptions{WorkDir: t.TempDir()})
	must(t, err)
	defer origin.Close()

	for _, c := range []struct{ view, columns, want string }{
		{"faults", "name", "absent-service"},
		{"gc", "name", "gone-0"},
		{"statefulsets", "name verdict", "ledger unknown db fine"},
		{"apps", "name READY verdict", "db 0/1 fine ledger 1/1 unknown agent 1/1 unknown"},
	} {
		got, warning := printDump(t, origin, c.view+" -A", strings.Fields(c.columns))
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.view, got, c.want)
		}
		if !strings.Contains(warning, "collected only in shop") {
			t.Errorf("%s does not say that pods are missing: %q", c.view, warning)
		}
	}
}

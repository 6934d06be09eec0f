package e2e

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"fathom/internal/testutil/pty"
	"fathom/internal/testutil/testcluster"
)

// testTasks does what people do every day, each time from the view on which fathom starts, with the keys that
// docs/k9s.md compares with those of k9s.
func testTasks(t *testing.T, c *testcluster.Cluster) {
	dir := t.TempDir()
	manifest := `{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"applied","namespace":"default"}}`
	if err := os.WriteFile(filepath.Join(dir, "applied.json"), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, x := range tasks {
		term, err := pty.Start(testcluster.Binary(t, "fathom"), nil, pty.Options{Cols: 120, Rows: 40, Env: c.Env(t), Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := term.WaitText(time.Minute, "─ overview", "✓ API up", "✓ live"); err != nil {
			t.Fatal(err)
		}
		for _, p := range x.fathom {
			for _, k := range typed(p.keys) {
				if err := term.Send(k); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := term.WaitText(time.Minute, p.see...); err != nil {
				t.Errorf("%s: %s: %v", x.what, p.keys, err)
				break
			}
		}
		t.Logf("%s: %d keys (%s), in k9s %d (%s)", x.what, len(typed(x.fathomKeys())), x.fathomKeys(), len(typed(x.k9s)), x.k9s)
		_ = term.Close()
	}
}

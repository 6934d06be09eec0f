package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// A deletion whose undo record cannot be written waits for a second confirmation, which requires the name.
func TestDeleteWithoutUndo(t *testing.T) {
	c := sample(t)
	ns, state := namespace(t, c), t.TempDir()
	c.Kubectl(t, "create", "configmap", "settings", "-n", ns)

	env := append(testcluster.Without(c.Env(t), "XDG_STATE_HOME="), "XDG_STATE_HOME="+state)
	testactions.Must(t, os.Mkdir(filepath.Join(state, "fathom"), 0o700))
	testactions.Must(t, os.WriteFile(filepath.Join(state, "fathom", "undo"), nil, 0o600))

	term := testcluster.Open(t, 80, 24, env, "cm/settings -n "+ns)
	term.WaitFor("▸ settings")
	term.Keys("C-d")
	term.Answer("y")

	term.WaitFor("Delete without undo", "Nothing was sent")
	c.Kubectl(t, "get", "configmap", "settings", "-n", ns)

	term.Answer("settings")
	if left := c.Kubectl(t, "get", "configmap", "settings", "-n", ns, "--ignore-not-found"); left != "" {
		t.Errorf("not deleted: %s", left)
	}
}

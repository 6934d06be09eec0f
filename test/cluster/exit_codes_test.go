package cluster

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestReleasedExitCodes holds the exit codes on which scripts branch.
func TestReleasedExitCodes(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	env := c.Env(t)

	words := strings.NewReplacer("NS", ns, "DUMP", filepath.Join(t.TempDir(), "dump.tar.gz"))
	want := func(code int, text, line string) {
		t.Helper()
		wantExit(t, env, code, text, strings.Fields(words.Replace(line)+" --timeout 2m")...)
	}

	want(0, "Wrote", "dump DUMP -n NS")
	want(0, "", "diff DUMP now -n NS")

	revision := strings.TrimSpace(c.Kubectl(t, "create", "-n", ns, "configmap", "note", "-o", "jsonpath={.metadata.resourceVersion}"))
	want(1, "note", "diff DUMP now -n NS")
	want(2, "no-such-file", "diff no-such-file now -n NS")

	want(0, "note", "print configmaps -n NS")
	want(0, "[]", "print pods -n NS -o json")
	want(0, "note", "print configmaps -n NS --at "+revision)
	want(0, "note", "print configmaps -n NS --contexts *")
	want(0, "note", "print timeline configmap/note -n NS --since 1h")
	want(1, "forbidden", "print configmaps -n NS --as nobody")
	want(1, "no-such-view", "print no-such-view")
	want(1, "not a time", "print timeline --since soon")
	want(2, "not a time", "print pods --at soon")
	want(2, "no context matches", "print pods --contexts no-such-context")

	want(3, "", "audit --fail-on critical")
	want(0, "", "audit -n NS")
	want(0, "", "audit") // the sandbox's kubelets cannot all be proxied
}

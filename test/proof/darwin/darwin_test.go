//go:build proof

// Package darwin cross-compiles for macOS. It runs nothing there.
package darwin

import (
	"os/exec"
	"testing"

	"fathom/test/kit/foreign"
)

func TestProofDarwin(t *testing.T) {
	for _, args := range [][]string{
		{"build", "-ldflags=-s -w", "-o", t.TempDir(), "fathom/cmd/fathom"},
		{"test", "-c", "-vet=off", "-o", t.TempDir(), "fathom/ui/term", "fathom/test/cluster"}, // the workflow's macOS job runs these
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Env = append(foreign.BuildEnv(), "GOOS=darwin", "GOARCH=arm64")

		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("go %s: %v\n%s", args[0], err, out)
		}
	}
}

package podlogs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fathom/internal/run"
)

func TestScanOfANodesFiles(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(
		os.MkdirAll(filepath.Join(dir, "unreadable", "0.log"), 0o700),
		os.Mkdir(filepath.Join(dir, "app"), 0o700),
		os.WriteFile(filepath.Join(dir, "app", "0.log"), []byte("2026-01-01T10:00:00Z stdout F previous\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "app", "1.log"), []byte("2026-01-01T11:00:00Z stdout F current\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}

	var kept []string
	scan := Scan{
		Targets: []Target{{Pod: "web", Dir: dir}}, Runs: BothRuns,
		NewMatcher: func() func([]Line) bool { return func([]Line) bool { return true } },
		Keep:       func(record []Line) { kept = append(kept, record[0].Text) },
	}
	scan.Run(t.Context(), run.NewGroup(t.Context(), nil))

	if gaps := scan.Covered().Gaps; !slices.Equal(kept, []string{"current", "previous"}) || len(gaps) != 1 || gaps[0].Of != "web/unreadable" {
		t.Errorf("kept %q, with the gaps %v", kept, gaps)
	}
}

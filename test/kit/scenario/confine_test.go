package scenario

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestConfinedProcessChangesOnlyItsDirectory(t *testing.T) {
	inside, outside := t.TempDir(), t.TempDir()
	kept := filepath.Join(outside, "kept")
	if err := os.WriteFile(kept, []byte("before"), 0o600); err != nil {
		t.Fatal(err)
	}

	const script = `cd "$2"; echo after >kept; rm kept; touch file; mkdir dir; cd "$1" && mkdir dir && touch file && mv file dir`
	err := confine(inside, exec.Command("sh", "-c", script, "sh", inside, outside).Run)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip(err)
	}
	if err != nil {
		t.Errorf("changes in its own directory: %v", err)
	}

	entries, _ := os.ReadDir(outside)
	if text, _ := os.ReadFile(kept); string(text) != "before" || len(entries) != 1 {
		t.Errorf("the other directory has %v, and its file %q", entries, text)
	}
	if err := os.Remove(kept); err != nil {
		t.Errorf("the caller is confined too: %v", err)
	}
}

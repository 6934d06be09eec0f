package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestUpgradedProgramIsNoWorker(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fathom")
	if err := errors.Join(os.WriteFile(path, []byte("old"), 0o700), os.WriteFile(path+".new", []byte("new"), 0o700)); err != nil {
		t.Fatal(err)
	}

	file := statProgram(path, nil)
	if err := errors.Join(file.checkUnchanged(path), os.Rename(path+".new", path), file.checkUnchanged("/proc/self/exe")); err != nil {
		t.Fatal(err)
	}
	if file.checkUnchanged(path) == nil {
		t.Error("the new version would be started")
	}
}

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHugeKubeconfigIsRefused(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "backup.db")
	writeTestFile(t, file, "")
	if err := os.Truncate(file, 65<<20); err != nil {
		t.Fatal(err)
	}

	for _, env := range [][]string{{"HOME=" + dir, "KUBECONFIG=" + file}, {"HOME=" + dir}} {
		args := []string{"print", "pods", "--no-etcd"}
		if len(env) == 1 {
			args = append(args, "--kubeconfig", file)
		}

		_, errs, code, _ := runSelf(t, env, args...)
		if code != exitFailed || strings.Count(errs, "\n") != 1 || !strings.Contains(errs, "backup.db exceeds the limit of 64.0 MiB") {
			t.Errorf("%q: exit code %d: %s", args, code, errs)
		}
	}
}

func TestPrintNamesAK9sFileThatWasSkipped(t *testing.T) {
	dir := t.TempDir()
	writeTestFile(t, filepath.Join(dir, "aliases.yaml"), "aliases:\n\tpp: v1/pods\n")

	_, errs, _, _ := runSelf(t, []string{"HOME=" + dir, "K9S_CONFIG_DIR=" + dir}, "print", "pp", "--no-etcd")
	if !strings.Contains(errs, "aliases.yaml was skipped: line 2") {
		t.Error(errs)
	}
}

package main

import (
	"fmt"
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

func TestLogFilterSeesTheWholeLogOfADump(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "dump/shop/web"), 0o700); err != nil {
		t.Fatal(err)
	}

	const marker = "==== %s logs for container app of pod shop/web ====\n"
	log := fmt.Sprintf(marker, "START") + "ERROR cannot open the ledger\n" + strings.Repeat("INFO served\n", 699) + fmt.Sprintf(marker, "END")
	writeTestFile(t, filepath.Join(dir, "dump/shop/web/logs.txt"), log)
	writeTestFile(t, filepath.Join(dir, "dump/shop/pods.json"), `{"apiVersion": "v1", "kind": "PodList", "items": [{
		"metadata": {"name": "web", "namespace": "shop", "uid": "u", "creationTimestamp": "1999-06-01T11:00:00Z"},
		"spec": {"nodeName": "n", "containers": [{"name": "app"}]}, "status": {"phase": "Running"}}]}`)

	out, errs, code, _ := runSelf(t, []string{"HOME=" + dir},
		"print", "logs", "-n", "shop", "--source", filepath.Join(dir, "dump"), "--filter", "level>=error", "-o", "raw")
	if code != 0 || out != "ERROR cannot open the ledger\n" {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

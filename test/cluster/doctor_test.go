package cluster

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

func TestDoctor(t *testing.T) {
	c := sample(t)
	out, errs, code := testcluster.Fathom(t, c.Env(t), "doctor", "--timeout=2m")
	if code != 0 || !strings.Contains(out, "etcd-1") || !strings.Contains(out, "v1.38.0") {
		t.Errorf("doctor: exit %d, %s\n%s", code, errs, out)
	}
	// Discovery works without flags and variables, using only the files of a control-plane node.
	home := t.TempDir()
	bare := []string{"HOME=" + home, "PATH=" + os.Getenv("PATH")}
	out, errs, code = testcluster.Fathom(t, bare, "doctor", "--host-root", c.HostRoot(), "--timeout=2m", "-o", "json")
	var report map[string]any
	if err := json.Unmarshal([]byte(out), &report); err != nil || code != 0 || !strings.Contains(out, "etcd-3") {
		t.Errorf("doctor --host-root: exit %d, %v, %s\n%s", code, err, errs, out)
	}
	out, _, code = testcluster.Fathom(t, bare, "doctor", "--host-root", home)
	if code != 1 {
		t.Errorf("doctor with nothing to show: exit %d\n%s", code, out)
	}
}

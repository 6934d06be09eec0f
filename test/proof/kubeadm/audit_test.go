//go:build proof

package kubeadm

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fathom/analysis/audit"
	"fathom/test/kit/foreign"
)

// TestProofAudit compares the findings about the untouched control plane with trivy's. docs/reference/audit.md explains each difference.
func TestProofAudit(t *testing.T) {
	trivy := foreign.Conda(t, "trivy", "0.70.0")
	n, manifests := start(t, "3.6.17"), t.TempDir()
	var ours audit.Report
	if err := json.Unmarshal([]byte(n.sh(t, "fathom audit --read-secrets -o json")), &ours); err != nil {
		t.Fatal(err)
	}
	status := map[string]audit.Status{}
	for _, c := range ours.Checks {
		if status[c.ID] = c.Status; c.Status == audit.Fail || c.Status == audit.Unknown {
			t.Logf("fathom: %s %s: %s", c.Status, c.ID, c.Results[0].Why)
		}
	}
	for name := range strings.FieldsSeq(n.sh(t, "ls /etc/kubernetes/manifests")) {
		if err := os.WriteFile(filepath.Join(manifests, name), []byte(n.sh(t, "cat /etc/kubernetes/manifests/"+name)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := exec.Command(trivy, "config", "--skip-check-update", "--skip-version-check", "--disable-telemetry", "--cache-dir", t.TempDir(), "-f", "json", manifests).Output()
	var theirs struct {
		Results []struct{ Misconfigurations []struct{ ID, Title string } }
	}
	if err := cmp.Or(err, json.Unmarshal(out, &theirs)); err != nil {
		t.Fatal(err)
	}
	found, ofPods := map[string]string{}, 0
	for _, file := range theirs.Results {
		for _, m := range file.Misconfigurations {
			if strings.HasPrefix(m.ID, "KCV") {
				found[m.ID] = m.Title
			} else {
				ofPods++
			}
		}
	}
	manual, _ := os.ReadFile("../../../docs/reference/audit.md")
	for _, id := range slices.Sorted(maps.Keys(found)) {
		if t.Logf("trivy: %s %s", id, found[id]); same[id] != "" && status[same[id]] != audit.Fail || !strings.Contains(string(manual), id) {
			t.Errorf("%s is not explained, or %q does not fail", id, same[id])
		}
	}
	for id := range same {
		if found[id] == "" {
			t.Errorf("trivy no longer finds %s", id)
		}
	}
	t.Logf("trivy has %d findings about the pods themselves", ofPods)
}

// same are the checks that say what trivy's do.
var same = map[string]string{"KCV-0001": "anonymous-requests", "KCV-0006": "kubelet-verified", "KCV-0019": "audit-log", "KCV-0030": "encryption",
	"KCV-0018": "profiling", "KCV-0034": "profiling", "KCV-0040": "profiling"}

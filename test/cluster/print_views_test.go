package cluster

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"fathom/internal/run"
	"fathom/test/kit/testcluster"
)

func TestPrintViews(t *testing.T) {
	c := sample(t)
	env := c.Env(t)
	for view, want := range map[string]string{"namespaces /^kube-s": "kube-system", "search /registry/namespaces/ kube-s": "kube-system"} {
		out, errs, code := testcluster.Print(t, env, view)
		if code != 0 || !strings.Contains(out, want) || strings.Contains(out, "default") {
			t.Errorf("print %q: exit %d, %q\n%s", view, code, errs, out)
		}
	}
	for _, view := range []string{"overview", "members", "keys", "placement", "pods", "nodes", "namespaces", "deployments", "replicasets",
		"statefulsets", "daemonsets", "jobs", "cronjobs", "services", "events", "ingresses", "netpol", "pdb", "hpa", "vm", "pvc", "secrets", "crd"} {
		run.Each(t.Context(), 3, []string{"table", "json", "yaml"}, func(_ int, format string) { // some wait for etcd's measurements
			out, errs, code := testcluster.Print(t, env, view, "-A", "-o", format)
			if code != 0 || strings.TrimSpace(out) == "" || errs != "" {
				t.Errorf("print %s -o %s: exit %d, %q, %d bytes", view, format, code, errs, len(out))
				return
			}
			if format == "json" {
				var objects []map[string]any
				if err := json.Unmarshal([]byte(out), &objects); err != nil || len(objects) == 0 {
					t.Errorf("print %s -o json: %d objects, %v", view, len(objects), err)
				}
			}
		})
	}
	out, errs, code := testcluster.Print(t, env, "gc")
	if code != 0 || !strings.Contains(out, "db-migrate-42") || strings.Contains(out, "frontend-config") || strings.Contains(out, "owner is gone") {
		t.Errorf("print gc: exit %d, %q\n%s", code, errs, out)
	}
	// The crash-looping pod runs for some seconds now and then; it is found then, too, and its cause says why.
	eventually(t, "a crash-looping pod is printed", func() error {
		out, _, _ := testcluster.Print(t, env, "pods", "-A", "--filter", "CrashLoop", "-o", "json")
		if !strings.Contains(out, `"cause": "crash loop"`) || strings.Contains(out, `"verdict": "fine"`) {
			return fmt.Errorf("printed %s", out)
		}
		return nil
	})
}

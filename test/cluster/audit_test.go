package cluster

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/actions/journal"
	"fathom/analysis/audit"
	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// testAudit makes a report behind a recording proxy, with the smallest role, and on screen.
func testAudit(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	report := func(env []string, wantCode int, args ...string) (r audit.Report) {
		t.Helper()
		out, errs, code := testcluster.Fathom(t, env, append([]string{"audit", "-o", "json"}, args...)...)
		if err := json.Unmarshal([]byte(out), &r); err != nil || code != wantCode {
			t.Fatalf("exit code %d, %v: %s", code, err, errs)
		}
		return r
	}

	rec, log := testcluster.NewRecorder(t, c), filepath.Join(t.TempDir(), "requests.jsonl")
	r := report(rec.Env(t, c), 3, "--read-secrets", "--request-log", log, "--fail-on", "critical")
	scenario.RefuseOthers(t, "audit", rec.Requests())
	seen, logged := map[string]int{}, map[string]int{}
	for _, q := range rec.Requests() {
		seen[q.Method+" "+q.Path]++
	}
	text, _ := os.ReadFile(log)
	for line := range strings.Lines(string(text)) {
		if e := (journal.Event{}); json.Unmarshal([]byte(line), &e) == nil && e.Annotations[journal.AnnotationFate] == journal.Sent {
			logged[strings.Replace(e.Verb, "gRPC", "POST", 1)+" "+e.RequestURI]++
		}
	}
	if !maps.Equal(seen, logged) || r.Requests.Sent != rec.Count() || seen["POST /etcdserverpb.KV/Range"] == 0 {
		t.Errorf("the proxy has seen %d requests: %v\nthe log has: %v\nthe report has %d", rec.Count(), seen, logged, r.Requests.Sent)
	}
	if out, _, code := testcluster.Fathom(t, c.Env(t), "journal", "verify", log); code != 0 || len(r.Requests.Hash) != 64 || !strings.Contains(out, r.Requests.Hash) {
		t.Errorf("the report has the hash %s, and the log:\n%s", r.Requests.Hash, out)
	}

	role, _, _ := testcluster.Fathom(t, c.Env(t), "audit", "--print-role")
	c.Apply(t, role)
	c.Kubectl(t, "create", "clusterrolebinding", ns, "--clusterrole", "fathom-audit", "--user", ns)
	eventually(t, "the role", func() error { return c.KubectlCommand("get", "nodes", "--as", ns).Run() })
	r = report(c.Env(t), 0, "--as", ns, "--no-etcd")
	var refused []string
	for _, why := range r.Unread {
		if strings.HasSuffix(why, ": forbidden.") {
			refused = append(refused, why)
		}
	}
	if got := strings.Join(refused, " "); r.Who.User != ns || got != "Cannot get nodes/proxy: forbidden. Cannot list secrets in all namespaces: forbidden." {
		t.Errorf("%s: %s", r.Who.User, got)
	}

	term := c.Open(t, 100, 30, "--read-only -c 'audit monitoring'")
	term.WaitFor("Pods violate the baseline Pod Security Standard")
	term.Keys("Enter")
	term.WaitUntil("the row of the result", regexp.MustCompile(`fail +DaemonSet/monitoring/node-exporter`).MatchString)
	term.Keys("Down", "Enter")
	term.WaitFor("─ yaml", "node-exporter-", "/spec")
}

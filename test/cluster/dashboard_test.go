package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestDashboard follows a crashing pod, an election and an outage, without leaving the dashboard.
func TestDashboard(t *testing.T) {
	c := use(t, withSample, testcluster.Last)
	term := c.Open(t, 200, 60, "--host-root "+c.HostRoot()+" -c 'dashboard shop'")

	// next waits until the pattern's group is not what it was.
	next := func(pattern, was string) (now string) {
		t.Helper()
		term.WaitUntil(pattern+", other than "+was, func(s string) bool {
			if found := regexp.MustCompile(pattern).FindStringSubmatch(s); found != nil {
				now = found[1]
			}
			return now != "" && now != was
		})
		return now
	}

	const selectedPod, raftTerm = `▸ (recommendations-\w+-\w+)`, `leader etcd-\d │ term (\d+)`

	term.WaitFor("─ faults", "─ members", "─ placement", "─ keys")
	term.Type(`\\`)
	term.WaitFor("─ pods shop")
	term.Line("/recommendations")
	pod := next(selectedPod, "")
	term.WaitFor("index out of range [7]", "/registry/pods/shop/"+pod, "revision ", "recommendations 1 pod, 1 node")

	term.Keys("C-d")
	term.WaitFor("shop/"+pod, testcluster.AsksYes)
	term.Answer("y")
	c.Kubectl(t, "wait", "--for=delete", "-n", "shop", "pod/"+pod, "--timeout=2m")
	term.WaitFor("─ pods shop 1 of")
	term.Keys("g")
	successor := next(selectedPod, pod)
	term.WaitFor("/registry/pods/shop/"+successor, "recommendations 1 pod, 1 node")

	before, leader := next(raftTerm, ""), c.Run(t, "leader")
	c.Run(t, "kill", leader)
	term.WaitFor(" t"+next(raftTerm, before)+" ", leader+" t"+before+" ", leader+" is unreachable")

	c.Run(t, "stop", "apiserver")
	term.WaitFor("from etcd", "API down", "▸ "+successor, "/registry/pods/shop/"+successor, "recommendations 1 pod, 1 node", "quorum 2/3")
}

func TestDashboardReadsNoSecret(t *testing.T) {
	c := sample(t)
	ns, rec := namespace(t, c), testcluster.NewRecorder(t, c)
	c.Kubectl(t, "create", "secret", "generic", "hidden", "-n", ns, "--from-literal=password=hush")

	config := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(config, []byte("layouts:\n  mine: [secrets | keys, logs]\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	term := testcluster.Open(t, 120, 40, rec.Env(t, c), "--read-only --config "+config+" -c 'dashboard shop'")
	term.WaitFor("─ faults")
	term.Line("/recommendations")
	term.WaitFor("goroutine 1 [running]", " at revision ", "1 pod, 1 node")
	term.Command("mine "+ns, "/registry/secrets/", "─ events")

	scenario.RefuseOthers(t, "the dashboard", rec.Requests())
	for _, r := range rec.Requests() {
		if strings.Contains(r.Path, "/secrets/") || r.Etcd() && strings.Contains(string(r.Body()), ns+"/hidden") {
			t.Errorf("a Secret was read: %s", r)
		}
	}
}

func TestDashboardWithoutEtcdStartsNoCollection(t *testing.T) {
	c := sample(t)
	term := c.Open(t, 200, 60, "--no-etcd -c 'dashboard shop'")

	term.WaitFor("─ faults")
	term.Line("/recommendations")
	term.WaitFor("events deployment/recommendations", "MESSAGE", "timeline recommendations", "Deployment/recommendations")

	term.Command("sessions", "─ sessions 0")
	term.Command("timeline", "─ timeline")
	term.Command("sessions", "History collection")
}

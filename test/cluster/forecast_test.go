package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// writeShop returns a copy of testdata/shop.yaml with some texts replaced.
func writeShop(t *testing.T, replacements ...string) (file string) {
	text, err := os.ReadFile("testdata/shop.yaml")
	testactions.Must(t, err)

	file = filepath.Join(t.TempDir(), "shop.yaml")
	testactions.Must(t, os.WriteFile(file, []byte(strings.NewReplacer(replacements...).Replace(string(text))), 0o600))

	return file
}

// outlineOf returns the number of changes in a forecast, and its findings.
func outlineOf(t *testing.T, output string) string {
	var report struct {
		Changed  int
		Findings []struct {
			Category, When string
			Change         struct {
				Field string
				Line  int
			}
		}
	}
	if err := json.Unmarshal([]byte(output), &report); err != nil {
		t.Fatalf("%v in %q", err, output)
	}

	return fmt.Sprint(report.Changed, report.Findings)
}

func TestForecastClientSide(t *testing.T) { checkForecasts(t, "apply") }

func TestForecastServerSide(t *testing.T) {
	checkForecasts(t, "apply", "--server-side", "--field-manager", "deployer")
}

// checkForecasts expects the same for each field manager, with and without dry runs, and no write.
func checkForecasts(t *testing.T, apply ...string) {
	c := sample(t)
	ns, recorder := namespace(t, c), testcluster.NewRecorder(t, c)
	c.Kubectl(t, "create", "rolebinding", "ci", "--clusterrole", "view", "--user", "ci", "-n", ns)
	c.Kubectl(t, append(apply, "-n", ns, "-f", writeShop(t))...)
	c.Settle(t, ns)

	c.Kubectl(t, "annotate", "deploy/web", "by=another", "-n", ns)

	expect := func(want string, wantCode int, args ...string) {
		t.Helper()

		args = append([]string{"forecast", "-n", ns, "-o", "json", "-f"}, args...)
		if out, said, code := testcluster.Fathom(t, recorder.Env(t, c), args...); code != wantCode || outlineOf(t, out) != want {
			t.Errorf("%v: exit %d, want %d and %s:\n%s%s", args, code, wantCode, want, out, said)
		}
	}

	for _, mode := range []string{"--read-only=false", "--read-only", "--as=ci"} {
		expect("0 []", 0, writeShop(t), mode)
		expect("1 [{fault restart {data.mode 1}}]", 3, writeShop(t, "mode: live, ", ""), mode)
	}

	expect("1 []", 0, writeShop(t, "web:1", "web:2"))
	expect("1 [{audit now {spec.template.spec.containers[app].image 11}}]", 0, writeShop(t, "web:1", "web:latest"))
	expect("1 [{audit now {spec.template.spec.containers[app].image 11}}]", 3, writeShop(t, "web:1", "web:latest"), "--fail-on", "warning")
	expect("1 [{fault rollout {spec.template.spec.containers[app].resources.requests.cpu 11}}]", 3, writeShop(t, "10m", "960"))
	expect("1 [{rejected now {spec.ports 6}}]", 3, writeShop(t, "port: 80,", "port: 80000,"))
	expect("0 [{unread now { 1}} {unread now { 6}} {unread now { 11}}]", 1, writeShop(t), "--as=nobody")
	expect("1 []", 0, writeShop(t, "web:1", "web:2"), "--as=ci")
	expect("1 []", 3, writeShop(t, "web:1", "web:2"), "--as=ci", "--fail-on-unknown")
	expect("3 []", 0, writeShop(t), "--delete")

	for _, r := range recorder.Requests() {
		if !scenario.ReadsOnly(r) && !strings.Contains(r.Query, "dryRun=All") {
			t.Errorf("neither a read nor a dry run: %s", r)
		}
	}
}

// Downtime is reported, but fails a gate only if the change introduces it. An unbound PVC has no data to lose.
func TestForecastOfDowntime(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)

	withStrategy := func(strategy, image string) string {
		return writeShop(t, "spec:\n  selector: {matchLabels", "spec:\n  replicas: 2\n  strategy: "+strategy+"\n  selector: {matchLabels", "web:1", image)
	}
	const gentle, abrupt = "{rollingUpdate: {maxUnavailable: 1}}", "{rollingUpdate: {maxUnavailable: 100%}}"

	expect := func(wantCode int, args []string, parts ...string) {
		t.Helper()

		out, said, code := testcluster.Fathom(t, c.Env(t), append([]string{"forecast", "-n", ns, "-f"}, args...)...)
		if testactions.WantContains(t, out, parts...); code != wantCode {
			t.Errorf("exit %d, want %d:\n%s%s", code, wantCode, out, said)
		}
	}

	c.Kubectl(t, "apply", "-n", ns, "-f", withStrategy(gentle, "web:1"))
	c.Settle(t, ns)
	expect(0, []string{withStrategy(gentle, "web:2")}, "No problem found", "2 → 1 → 2 ready  rolling update")
	expect(3, []string{withStrategy(abrupt, "web:2")}, "WARNING Deployment "+ns+"/web, downtime", "2 → 0 → 2 ready")

	stopped := writeShop(t, "spec:\n  selector: {matchLabels", "spec:\n  replicas: 0\n  selector: {matchLabels")
	expect(0, []string{stopped, "-o", "json"}, `"outcome": "passed"`, `"level": "info"`, `"after": 0`)

	c.Kubectl(t, "apply", "-n", ns, "-f", withStrategy(abrupt, "web:1"))
	c.Settle(t, ns)
	expect(0, []string{withStrategy(abrupt, "web:2"), "-o", "json"}, `"level": "info"`, `"lowest": 0`, `"downtime": true`, `"severity": "info"`)

	claim := filepath.Join(t.TempDir(), "claim.yaml")
	testactions.Must(t, os.WriteFile(claim, []byte("apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: scratch}\n"+
		"spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"), 0o600))
	c.Kubectl(t, "create", "-n", ns, "-f", claim)
	expect(0, []string{claim, "--delete"}, "deleting it loses no data")
}

func TestForecastInConfirmations(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	c.Kubectl(t, "apply", "--server-side", "--field-manager", "fathom", "-n", ns, "-f", writeShop(t))
	c.Settle(t, ns)

	term := c.Open(t, 160, 50, "deployments -n "+ns)
	term.WaitFor("1/1")

	for want, file := range map[string]string{
		"New pods cannot start: ConfigMap other": writeShop(t, "name: settings, key", "name: other, key"),
		"Selector app=frontend matches no pods":  writeShop(t, "selector: {app: web}", "selector: {app: frontend}"),
	} {
		term.Command("apply "+file, want)
		term.Keys("Escape")
		term.WaitGone(want)
	}

	term.Command("apply "+writeShop(t, "mode: live", "mode: test"), "Pods keep the old value until restarted: Deployment web")
	term.Answer("y")
	term.WaitFor("Restart Deployment web? Press r.")

	c.Kubectl(t, "delete", "configmap", "settings", "-n", ns)
	term.Keys("r")
	term.WaitFor("Restart rollout", "New pods cannot start: ConfigMap")
}

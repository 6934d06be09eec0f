package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/analysis/rollout"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// writeRelease returns the manifest of a Deployment whose pods have a behaviour of the sandbox.
func writeRelease(t *testing.T, ns, image, behaviour string) (file string) {
	const manifest = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: %s, labels: {app: web}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web%s}}
    spec: {containers: [{name: app, image: %q}]}
`
	if behaviour != "" {
		behaviour = ", sandbox.example.io/behaviour: " + behaviour
	}

	file = filepath.Join(t.TempDir(), "web.yaml")
	testactions.Must(t, os.WriteFile(file, fmt.Appendf(nil, manifest, ns, behaviour, image), 0o600))

	return file
}

// A pipeline with the role view in one namespace follows a rollout, and lists no other pods.
func TestFollowCommand(t *testing.T) {
	c := sample(t)
	ns, recorder := namespace(t, c), testcluster.NewRecorder(t, c)
	file := writeRelease(t, ns, "web:1", "")

	c.Kubectl(t, "create", "rolebinding", "ci", "--clusterrole", "view", "--user", "ci", "-n", ns)
	c.Kubectl(t, "apply", "-f", file)

	follow := func(want rollout.Outcome, wantCode int, args ...string) {
		t.Helper()

		out, said, code := testcluster.Fathom(t, recorder.Env(t, c), append([]string{"follow", "-n", ns, "-o", "json", "--settle", "1s"}, args...)...)
		lines := strings.Split(strings.TrimSpace(out), "\n")

		var end struct{ Outcome rollout.Outcome }
		if err := json.Unmarshal([]byte(lines[len(lines)-1]), &end); err != nil || end.Outcome != want || code != wantCode {
			t.Errorf("%v: exit %d, want %d and %s:\n%s%s", args, code, wantCode, want, out, said)
		}
	}

	follow(rollout.Complete, 0, "-f", file, "--as", "ci")
	if said := c.Kubectl(t, "rollout", "status", "-f", file, "--watch=false"); !strings.Contains(said, "successfully") {
		t.Errorf("complete before kubectl: %s", said)
	}

	c.Kubectl(t, "rollout", "pause", "-f", file)
	c.Kubectl(t, "set", "image", "deploy/web", "app=web:2", "-n", ns)
	follow(rollout.Paused, 3, "-l", "app=web")
	follow(rollout.Unknown, 1, "deploy/absent")

	for _, r := range recorder.Requests() {
		if strings.HasSuffix(r.Path, "/pods") && !strings.Contains(r.Path, "/namespaces/"+ns+"/") {
			t.Errorf("pods outside the namespace: %s", r)
		}
	}
}

// Ship a bad image, see the cause, roll back from the fault, see it resolved, and save the hand-over.
func TestIncidentToItsEnd(t *testing.T) {
	c := use(t, empty, testcluster.Beside)
	ns, page := namespace(t, c), filepath.Join(t.TempDir(), "hand-over.md")

	c.Kubectl(t, "apply", "--server-side", "--field-manager", "fathom", "-f", writeRelease(t, ns, "web:1", ""))
	c.Settle(t, ns)

	term := c.Open(t, 200, 40, "faults -n "+ns)
	term.WaitFor("No faults found")
	term.Command("apply " + writeRelease(t, ns, "web:2", "image-pull"))
	term.Answer("y")

	term.Command("sessions", "Rollout of Deployment", "image web:2")
	term.Command("faults", "after a new revision")
	term.Keys("C-u")
	term.WaitFor("Roll back", "web:2 → 1")
	term.Answer("y")
	term.WaitFor("resolved after")

	term.Keys("C-s")
	term.WaitFor("save to")
	term.Line(page)
	term.WaitFor("saved a hand-over")

	text, err := os.ReadFile(page)
	testactions.Must(t, err)

	for _, want := range []string{"State: resolved", "image web:2", "Last change: ", "rolled back to revision 1"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// The header keeps a rollout in view, its screen has the cause, and one key rolls it back.
func TestRolloutScreen(t *testing.T) {
	c := use(t, empty, testcluster.Beside)
	ns := namespace(t, c)

	c.Kubectl(t, "apply", "--server-side", "--field-manager", "fathom", "-f", writeRelease(t, ns, "web:1", ""))
	c.Settle(t, ns)

	term := c.Open(t, 120, 40, "deployments -n "+ns)
	term.WaitFor("1/1")
	term.Command("apply " + writeRelease(t, ns, "web:2", "image-pull"))
	term.Answer("y")
	term.WaitFor("was applied", "Esc closes")
	term.Keys("Escape")
	term.WaitGone("Esc closes")
	term.WaitFor("web 0/1 held up")

	term.Keys("m")
	term.WaitFor("REVISION", "new", "old", "ImagePullBackOff", "image web:2")
	term.Keys("r")
	term.WaitFor("Roll back", "web:2 → 1")
	term.Answer("y")
	term.WaitFor("1 of 1 pod updated, 1 of them ready")
	term.WaitGone("held up")
}

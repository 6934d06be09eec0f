package cluster

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/canary"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testcluster"
)

// TestCanariesInPipelines has what the unit tests of canaries cannot: the API server's own rejections, and the revisions
// that a controller keeps.
func TestCanariesInPipelines(t *testing.T) {
	const pod = `{apiVersion: v1, kind: Pod, metadata: {name: tool},
  spec: {containers: [{name: c, image: "t:1", env: [{name: DB_PASSWORD, value: %s}]}]}}`
	const release = `{apiVersion: v1, kind: Secret, metadata: {name: smtp}, stringData: {relay: %s}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web%s}, annotations: {sandbox.example.io/log-base64: %q}}
    spec: {containers: [{name: app, image: "web:1", env: [{name: DB_PASSWORD, value: %s}]}]}`

	c := sample(t)
	ns := namespace(t, c)

	var set canary.Set
	old, next, relay := set.Word("old", 24), set.Word("new", 24), set.Word("Secret", 24)

	write := func(format string, args ...any) string {
		file := filepath.Join(t.TempDir(), "manifests.yaml")
		testactions.Must(t, os.WriteFile(file, fmt.Appendf([]byte("---\n"), format, args...), 0o600))
		return file
	}
	expect := func(want string, formats []string, args ...string) {
		for _, format := range formats {
			out, said, _ := testcluster.Fathom(t, c.Env(t), append(args, "-n", ns, "-o", format)...)
			if caught := set.Net().Find(out + said); caught != nil || !strings.Contains(out, want) {
				t.Errorf("%v -o %s has %v, or lacks %q:\n%s%s", args, format, caught, want, out, said)
			}
		}
	}

	c.Kubectl(t, "apply", "-n", ns, "-f", write(pod, old))
	expect("rejected", []string{"text", "json", "markdown"}, "forecast", "-f", write(pod, next))

	c.Kubectl(t, "apply", "-n", ns, "-f", write(release, relay, "", "", old))
	c.Settle(t, ns)

	log := fmt.Sprintf("ERROR none of %s, %s and %s is accepted\n", old, next, relay)
	file := write(release, relay, ", sandbox.example.io/behaviour: crash-loop", base64.StdEncoding.EncodeToString([]byte(log)), next)
	c.Kubectl(t, "apply", "-n", ns, "-f", file)

	testcluster.Eventually(t, testcluster.Patience, "a crash", func() error {
		if pods := c.Kubectl(t, "get", "pods", "-n", ns); !strings.Contains(pods, "CrashLoopBackOff") {
			return errors.New(pods)
		}
		return nil
	})
	expect("is accepted", []string{"text", "json"}, "follow", "-f", file, "--timeout", "20s")
}

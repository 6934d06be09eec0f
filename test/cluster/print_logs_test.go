package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

func TestPrintLogsAccountsForEveryContainer(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)

	c.Kubectl(t, "-n", ns, "run", "web", "--image=web:1", "--labels=app=web")
	c.Kubectl(t, "-n", ns, "run", "other", "--image=web:1")
	c.Kubectl(t, "-n", ns, "run", "pending", "--image=web:1", "--labels=app=web", `--overrides={"spec":{"schedulerName":"none"}}`)
	c.Settle(t, ns)
	c.Kubectl(t, "-n", ns, "debug", "web", "--image=busybox", "--container=debugger")

	eventually(t, "three lines", func() error {
		if lines := strings.Count(c.Kubectl(t, "-n", ns, "logs", "web", "-c", "web"), "\n"); lines < 3 {
			return fmt.Errorf("%d lines", lines)
		}
		return nil
	})

	out, said, code := testcluster.Print(t, c.Env(t), "logs", "-n", ns, "-l", "app=web", "--filter", ".", "--tail=2", "--since=1h", "-o", "json")

	type line struct{ Pod, Container string }
	var lines []line
	if err := json.Unmarshal([]byte(out), &lines); err != nil || code != 0 {
		t.Fatalf("exit %d, %v: %s", code, err, said)
	}

	if !strings.Contains(out+said, "debugger") || !strings.Contains(said, "not started, so there is no log: pending/pending") {
		t.Errorf("a container is neither printed nor named:\n%s%s", out, said)
	}

	lines = slices.DeleteFunc(lines, func(l line) bool { return l.Container == "debugger" })
	if !slices.Equal(lines, []line{{"web", "web"}, {"web", "web"}}) {
		t.Errorf("it prints %v", lines)
	}

	c.Kubectl(t, "-n", ns, "expose", "pod", "web", "--port=80")
	out, said, _ = testcluster.Print(t, c.Env(t), "logs", "svc/web", "-n", ns, "--tail=1", "--columns=pod")
	if !strings.Contains(out, "web") || strings.Contains(out, "other") {
		t.Errorf("for the Service, it prints\n%s%s", out, said)
	}
}

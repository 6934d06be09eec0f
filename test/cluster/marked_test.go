package cluster

import (
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// The fourth of the marked Deployments differs, and is changed again while the confirmation is open.
func TestMarkedObjectThatDiffers(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)

	for _, d := range []string{"a=web:1", "b=web:1", "c=web:1", "d=postgres:16"} {
		name, image, _ := strings.Cut(d, "=")
		c.Kubectl(t, "create", "deployment", "app-"+name, "--image", image, "--replicas", "0", "-n", ns)
	}

	hasImages := func(want string) {
		t.Helper()
		if got := c.Kubectl(t, "get", "deploy", "-n", ns, "-o", "jsonpath={..containers[0].image}"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	term := testcluster.Open(t, 120, 40, c.EnvWithoutEtcd(t, c.Kubeconfig()), "deployments -n "+ns)
	term.WaitFor("▸ app-a", "app-d")
	term.Type(" G*i")
	term.WaitFor("Image:")
	term.Line("web:2")
	term.WaitFor("app-d will change: image postgres:16 →", "3 Deployments", "image web:1 → 2")

	c.Kubectl(t, "set", "image", "deploy/app-d", "postgres=hotfix:9", "-n", ns)
	term.Answer("y")
	term.WaitFor("The confirmation was out of date", "app-d will change: image hotfix:9 →")
	hasImages("web:1 web:1 web:1 hotfix:9")

	term.Answer("y")
	term.WaitFor("4 done")
	hasImages("web:2 web:2 web:2 web:2")
}

package cluster

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"fathom/test/kit/testcluster"
)

// The demo has something to see in each of these views, and what they call a fault is in :faults. Only that and :volumes ask how full volumes are.
func TestDemo(t *testing.T) {
	c := use(t, demo, testcluster.Alone)
	const full, down = `uploads .*The volume is 98% full`, `kustomize-controller .*scaled to 0`
	for _, x := range [][2]string{
		{"kubelets", `worker-b2 +differs +readOnlyPort is 10255, not unset; cpuManagerPolicy is none, not static`},
		{"cpus worker-a1", `batch/solver base +2 +exclusive`},
		{"volumes -A", full},
		{"virt -A", `billing +Running +worker-a1 +10.128.0.95 +Running +virt-launcher-billing-`},
		{"vm -A", `billing +fine +Running`},
		{"dags -A", `transform +failed +1 `},
		{"operators", down},
		{"faults -n flux-system", down},
		{"faults -A", `(?s)` + down + `.*` + full},
	} {
		eventually(t, x[0], func() error {
			if out, errs, _ := testcluster.Print(t, c.Env(t), strings.Fields(x[0])...); !regexp.MustCompile(x[1]).MatchString(out) {
				return fmt.Errorf("no %s in:\n%s%s", x[1], out, errs)
			}
			return nil
		})
	}

	rec := testcluster.NewRecorder(t, c)
	term := testcluster.Open(t, 200, 60, rec.Env(t, c), "-A")
	term.WaitFor("crash loop")
	term.WaitGone("still reading")
	if out, errs, _ := testcluster.Print(t, rec.Env(t, c), "faults", "-A", "--read-only"); !regexp.MustCompile(down).MatchString(out) || !strings.Contains(errs, "volume usage is unavailable in read-only mode") {
		t.Errorf("read-only mode finds the operator, and says that it does not know of volumes:\n%s%s", out, errs)
	}
	for _, r := range rec.Requests() {
		if strings.Contains(r.String(), "/proxy/") {
			t.Errorf("nobody has asked for %s", r)
		}
	}
	term.Command("faults -A", "98% full")
	term.Line("/almost full")
	term.WaitFor("degraded · Bound") // the preview
	term.Keys("Escape")
	term.WaitFor("kustomize-controller is scaled to 0")
	term.Line("/operator down")
	term.WaitGone("98% full")
	term.Keys("Enter")
	term.WaitFor("~kustomize-controller")
	term.Command("faults -n flux-system", "kustomize-controller is scaled to 0")
	term.Type("y") // keys apply to its workload
	term.WaitFor("kind: Deployment")
	term.Command("faults -n flux-system", "kustomize-controller is scaled to 0")
	c.Kubectl(t, "-n", "flux-system", "scale", "deployment", "kustomize-controller", "--replicas", "1")
	term.WaitFor("faults flux-system 0, 1 resolved", "resolved after")
}

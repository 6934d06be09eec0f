package cluster

import (
	"testing"

	"fathom/test/kit/testcluster"
)

// A range that is typed for a workload goes to its HPA, and a count still goes to the workload.
func TestScalingAWorkloadOffersItsHPA(t *testing.T) {
	c := sample(t)
	ns := namespace(t, c)
	c.Kubectl(t, "create", "deployment", "web", "-n", ns, "--image=web:1", "--replicas=0")
	c.Kubectl(t, "autoscale", "deployment", "web", "-n", ns, "--min=1", "--max=3")

	term := testcluster.Open(t, 120, 40, c.Env(t), "-c 'deployments "+ns+"'")
	term.WaitFor("▸ web", "live")

	term.Keys("s")
	term.WaitFor("HPA web keeps the replicas within 1-3")
	term.Line("2")
	term.WaitFor("─ Scale", "will override this replica count")
	term.Keys("Escape")
	term.WaitGone("─ Scale")

	term.Keys("s")
	term.WaitFor("HPA web keeps the replicas within 1-3")
	term.Line("1-8")
	term.WaitFor("─ Set replica range", "maxReplicas 3 → 8", "Type ")
	term.Answer("y")
	term.WaitFor("now has the range 1-8")

	if got := c.Kubectl(t, "get", "hpa", "web", "-n", ns, "-o", "jsonpath={.spec.maxReplicas}"); got != "8" {
		t.Errorf("maxReplicas is %q", got)
	}
}

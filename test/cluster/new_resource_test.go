package cluster

import (
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestNewResource installs a CRD while fathom runs, and asks for its objects at once.
func TestNewResource(t *testing.T) {
	c := sample(t)
	term := testcluster.Open(t, 100, 30, c.Env(t), "-c nodes")
	term.WaitFor("nodes", "live")
	c.Apply(t, scenario.SweepCRD)
	c.Kubectl(t, "wait", "--for=condition=Established", "--timeout=2m", "crd/sweeps.example.com")
	ns := namespace(t, c)
	c.Apply(t, strings.Replace(scenario.Sweeps, "default", ns, 1))
	term.Command("sweeps " + ns)
	term.WaitFor("LAST RUN", "nightly", "live")
	term.Command("crd /sweeps")
	term.WaitFor("customresourcedefinitions", "sweeps.example.com", "live")
	term.Keys("Enter") // opens the objects of the kind
	term.WaitFor("nightly", "LAST RUN")
	term.Command("q")
}

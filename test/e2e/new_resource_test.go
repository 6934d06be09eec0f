package e2e

import (
	"testing"

	"fathom/internal/testutil/scenario"
	"fathom/internal/testutil/testcluster"
)

// testNewResource installs a CRD while fathom runs, and asks for its objects at once.
func testNewResource(t *testing.T, c *testcluster.Cluster) {
	term := testcluster.Open(t, 100, 30, c.Env(t), "-c nodes")
	term.WaitFor("nodes", "live")
	c.Apply(t, scenario.SweepCRD)
	c.Kubectl(t, "wait", "--for=condition=Established", "crd/sweeps.example.com")
	c.Apply(t, scenario.Sweeps)
	term.Command("sweeps default")
	term.WaitFor("LAST RUN", "nightly", "live")
	term.Command("crd /sweeps")
	term.WaitFor("customresourcedefinitions", "sweeps.example.com", "live")
	term.Keys("Enter") // opens the objects of the kind
	term.WaitFor("nightly", "LAST RUN")
	term.Command("q")
}

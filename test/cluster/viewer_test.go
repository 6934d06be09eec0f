package cluster

import (
	"testing"

	"fathom/test/kit/testcluster"
)

// TestViewer opens fathom as somebody who may only view: what is denied says so, and the rest works.
func TestViewer(t *testing.T) {
	c := sample(t)
	term := testcluster.Open(t, 100, 30, c.Env(t), "--no-etcd --kubeconfig "+c.ViewerKubeconfig()+" -c nodes")
	term.WaitFor("forbidden: cannot list nodes")
	term.Command("secrets -A")
	term.WaitFor("forbidden: cannot list secrets")
	term.Command("pods shop")
	term.WaitFor("frontend-", "live")
	term.Keys("C-d")
	term.WaitFor("delete", "Esc closes") // the missing verb is named, no button is offered
}

package cluster

import (
	"path/filepath"
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// In read-only mode, a path is completed, answered and followed to the object that blocks it. A snapshot gives the same answers.
func TestPath(t *testing.T) {
	c := sample(t)
	rec := testcluster.NewRecorder(t, c)
	term := testcluster.Open(t, 100, 30, rec.Env(t, c), "--read-only")
	term.WaitFor("READ-ONLY", "─ faults")
	term.Type(":path shop/frontend postgres.d")
	until(term, "the completion", func() { term.Keys("Tab") }, func(s string) bool { return strings.Contains(s, "postgres.data:5432") })
	term.Keys("Tab", "Enter")
	term.WaitFor("Fails at the ingress policy with a timeout.")
	term.Keys("Enter")
	term.WaitFor("NetworkPolicy/default-deny")
	term.Command("deployments shop /frontend", "▸ frontend")
	term.Type("b")
	term.WaitFor("paths from Deployment shop/frontend", "checkout.shop:8080")
	for view, says := range map[string]string{"routes -A": "shop.example.com", "reach shop": "Allowed ports in shop", "mesh -A": "in a mesh", "volumes data": "pgdata-postgres-0", "operators": "kubevirt.example.io"} {
		term.Command(view, says)
	}
	term.Command("q")
	term.WaitFor("exit=0")
	scenario.RefuseOthers(t, "the views of the network", rec.Requests())

	file := filepath.Join(t.TempDir(), "backup.db")
	if _, errs, code := testcluster.Fathom(t, c.Env(t), "snapshot", "save", file); code != 0 {
		t.Fatal(errs)
	}
	for view, says := range map[string]string{"path shop/frontend postgres.data:5432": "Fails at the ingress policy", "dns redis.data": "Service data/redis", "routes -A": "checkout:8080",
		"volumes data": "postgres-0", "operators": "kubevirt.example.io"} {
		if out, errs, _ := testcluster.Print(t, c.Env(t), append(strings.Fields(view), "--source", file)...); !strings.Contains(out, says) {
			t.Errorf("%s on a snapshot:\n%s%s", view, out, errs)
		}
	}
}

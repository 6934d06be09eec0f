package cluster

import (
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// TestTablesLikeKubectl compares lists with those of kubectl, in the columns that both have. Every kind is compared by TestProofTables.
func TestTablesLikeKubectl(t *testing.T) {
	c := sample(t)
	scenario.CompareTables(t, c, "pods", "nodes", "deployments.apps", "storageclasses.storage.k8s.io", "persistentvolumeclaims", "virtualmachines.kubevirt.example.io")
	for args, want := range map[string]string{"pods -n nosuch": `namespace "nosuch" not found`, "pods --columns nosuch": "no column", "pods -A -l app=web,tier": ""} {
		_, errs, code := testcluster.Print(t, c.Env(t), strings.Fields(args)...)
		if want != "" && (code == 0 || !strings.Contains(errs, want)) || want == "" && code != 0 {
			t.Errorf("print %s: exit %d, %q", args, code, errs)
		}
	}
}

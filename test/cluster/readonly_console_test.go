package cluster

import (
	"strings"
	"testing"

	"fathom/test/kit/scenario"
	"fathom/test/kit/testcluster"
)

// ofKubeVirt are the kinds that have a console.
var ofKubeVirt = []string{"VirtualMachine", "VirtualMachineInstance"}

// Read-only mode refuses the console of a machine, although that is a GET. The definitions would hide the sample's.
func TestReadOnlyConsole(t *testing.T) {
	c := use(t, empty, testcluster.Beside)
	for _, kind := range ofKubeVirt {
		named := strings.NewReplacer("KIND", kind, "PLURAL", strings.ToLower(kind)+"s").Replace
		c.Apply(t, named(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: PLURAL.kubevirt.io}, spec: {group: kubevirt.io, scope: Namespaced,
			names: {plural: PLURAL, kind: KIND}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`))
		eventually(t, "a "+kind, func() error {
			cmd := c.KubectlCommand("create", "--validate=false", "-f", "-")
			cmd.Stdin = strings.NewReader(named(`{"apiVersion":"kubevirt.io/v1","kind":"KIND","metadata":{"name":"of-PLURAL","namespace":"default"}}`))
			return cmd.Run()
		})
	}
	rec := testcluster.NewRecorder(t, c)
	term := testcluster.Open(t, 100, 24, rec.Env(t, c), "virt -n default --read-only")
	term.WaitFor("of-virtualmachines", "of-virtualmachineinstances", "live")
	for _, row := range []string{"▸ of-virtualmachineinstances", "▸ of-virtualmachines"} {
		term.WaitFor(row)
		term.Type("a")
		term.WaitFor("read-only mode: ")
		term.Type("j")
		term.WaitGone("read-only mode: ")
	}
	term.Command("q")
	term.WaitFor("exit=0")
	scenario.RefuseOthers(t, "the consoles", rec.Requests())
}

package house

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// heavy are libraries that make every test binary that can reach them slower to link, and what to use in their place.
var heavy = map[string]string{
	"k8s.io/cli-runtime/pkg/genericclioptions": "use cluster.Flags",
	"k8s.io/kubectl/pkg/kuberc":                "package credentials reads kuberc itself",
	"k8s.io/kubectl/pkg/describe":              "take a kube.Describer",
	"sigs.k8s.io/kustomize/api/krusty":         "it comes with k8s.io/cli-runtime/pkg/resource",
}

// Only the whole program reaches them. Test kits count too, but a package's own tests do not: they are in one binary.
func TestHeavyLibrariesStayInTheWiring(t *testing.T) {
	const wiring, describers = "fathom/cmd/fathom/app", "fathom/cluster/describe"

	list := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Deps " "}}`, "fathom/...")
	var stderr strings.Builder
	list.Stderr = &stderr
	out, err := list.Output()
	if err != nil || !strings.Contains(string(out), "\n"+wiring+" ") {
		t.Fatalf("go list does not find %s: %v\n%s", wiring, err, &stderr)
	}

	for line := range strings.Lines(string(out)) {
		linked := strings.Fields(line) // the package itself is the first
		if linked[0] == describers || slices.Contains(linked, wiring) {
			continue
		}

		for library, advice := range heavy {
			if slices.Contains(linked, library) {
				t.Errorf("%s links %s: %s", linked[0], library, advice)
			}
		}
	}
}

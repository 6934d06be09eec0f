package main

import (
	"strings"
	"testing"
)

type nodeJobs []string

func (j nodeJobs) Leftovers() []string { return j }

// Whoever quits while a privileged pod may still run is told how to delete it.
func TestNodeShellsLeft(t *testing.T) {
	if said := nodeShellsLeft(nodeJobs{}); said != "" {
		t.Errorf("without any: %q", said)
	}
	if said := nodeShellsLeft(nodeJobs{"kube-system/fathom-shell-1a2b3c4d"}); !strings.Contains(said, "kubectl delete job -n kube-system fathom-shell-1a2b3c4d\n") {
		t.Errorf("it says %q", said)
	}
}

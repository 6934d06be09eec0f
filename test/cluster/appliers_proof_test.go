//go:build proof

package cluster

import (
	"flag"
	"fmt"
	"testing"

	"fathom/internal/kube/applier"
	"fathom/test/kit/foreign"
)

var (
	firstHistory    = flag.Uint64("appliers.seed", 0, "the seed of the first history")
	gitOpsHistories = flag.Uint64("appliers.gitops", 15, "the number of histories for each of Flux and Argo CD")
)

// TestProofAppliers lets kubectl, Helm, Flux and Argo CD judge the forecasts of seeded upgrades.
func TestProofAppliers(t *testing.T) {
	const histories, mostUnknown = 60, 6

	tools := []realTool{
		{name: applier.Kubectl}, {name: applier.ServerSide},
		{applier.Helm3, foreign.CondaProgram(t, "kubernetes-helm", "3.19.0", "helm")},
		{applier.Helm4, foreign.CondaProgram(t, "kubernetes-helm", "4.2.0", "helm")},
	}
	judge := newApplierJudge(t, ownForSafetyCheck(t))

	for seed := *firstHistory; seed < *firstHistory+histories; seed++ {
		tool := tools[seed%uint64(len(tools))]
		t.Run(fmt.Sprint(seed, "-", tool.name), func(t *testing.T) { judge.play(t, tool, seed) })
	}

	t.Logf("of %d upgrades, %d were rejected; unknown: %v", histories, judge.rejected, judge.unknown)
	if judge.unknown[administrator] > mostUnknown || judge.unknown[viewer] > mostUnknown {
		t.Errorf("want at most %d unknown", mostUnknown)
	}

	t.Run("gitops", func(t *testing.T) { testGitOps(t, judge) })
}

package e2e

import (
	"testing"

	"fathom/internal/testutil/scenario"
	"fathom/internal/testutil/testcluster"
)

// TestIntegration runs fathom on a real control plane, as a user does. All parts share one sandbox. Those that break it
// come last, and repair it.
func TestIntegration(t *testing.T) {
	c := testcluster.Start(t)
	t.Run("PrintMembers", func(t *testing.T) { testPrintMembers(t, c) })
	t.Run("PrintViews", func(t *testing.T) { testPrintViews(t, c) })
	t.Run("TablesLikeKubectl", func(t *testing.T) { testTablesLikeKubectl(t, c) })
	t.Run("NewResource", func(t *testing.T) { testNewResource(t, c) })
	t.Run("Doctor", func(t *testing.T) { testDoctor(t, c) })
	t.Run("BadInput", func(t *testing.T) { testBadInput(t, c) })
	t.Run("Screens80x24", func(t *testing.T) { testScreens(t, c, 80, 24, "") })
	t.Run("Screens200x60ASCII", func(t *testing.T) { testScreens(t, c, 200, 60, "--ascii") })
	t.Run("OtherSide", func(t *testing.T) { testOtherSide(t, c) })
	t.Run("WhichCluster", func(t *testing.T) { testWhichCluster(t, c) })
	t.Run("Answers", func(t *testing.T) { testAnswers(t, c) })
	t.Run("Tasks", func(t *testing.T) { testTasks(t, c) })
	t.Run("Editing", func(t *testing.T) { testEditing(t, c) })
	t.Run("ManifestsLikeKubectl", func(t *testing.T) { testManifestsLikeKubectl(t, c) })
	t.Run("Shell", func(t *testing.T) { testShell(t, c) })
	t.Run("ManyShells", func(t *testing.T) { testManyShells(t, c) })
	t.Run("Delete", func(t *testing.T) { testDelete(t, c) })
	t.Run("MoveLeader", func(t *testing.T) { testMoveLeader(t, c) })
	t.Run("ReadOnlyScreen", func(t *testing.T) { testReadOnlyScreen(t, c) })
	t.Run("Viewer", func(t *testing.T) { testViewer(t, c) })
	t.Run("Tenant", func(t *testing.T) { testTenant(t, c) })
	t.Run("Hostile", func(t *testing.T) { testHostile(t, c) })
	t.Run("Ends", func(t *testing.T) { testEnds(t, c) })
	t.Run("TerminalGone", func(t *testing.T) { testTerminalGone(t, c) })
	t.Run("Suspend", func(t *testing.T) { testSuspend(t, c) })
	t.Run("Resize", func(t *testing.T) { testResizeStorm(t, c) })
	t.Run("FirstFrame", func(t *testing.T) { testFirstFrame(t, c) })
	t.Run("FrozenServer", func(t *testing.T) { testFrozenServer(t, c) })
	t.Run("KilledLeader", func(t *testing.T) { testKilledLeader(t, c) })
	t.Run("RandomKeys", func(t *testing.T) { scenario.RandomKeys(t, c, scenario.MashFor) })
}

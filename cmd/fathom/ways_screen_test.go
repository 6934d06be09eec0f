package main

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"

	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
)

var (
	nextView     = tea.KeyPressMsg{Code: tea.KeyRight, Mod: tea.ModCtrl}
	previousView = tea.KeyPressMsg{Code: tea.KeyLeft, Mod: tea.ModCtrl}
)

// selectedLine returns the first line with the cursor.
func selectedLine(frame string) string {
	_, rest, _ := strings.Cut(frame, "▸")
	line, _, _ := strings.Cut(rest, "\n")

	return line
}

func TestTabsKeepTheSelectionAndTheWayBack(t *testing.T) {
	onDump(t, incidentDump, func(t *testing.T, d *testDashboard) {
		d.do(tea.WindowSizeMsg{Width: 300, Height: 40}) // what the dump lacks comes first in the frame
		d.frameOf("nodes")
		testviews.MustSay(t, d.frameOf("faults -A"), "─ faults", "esc nodes")
		testviews.MustSay(t, selectedLine(d.frameAfter(tea.KeyPressMsg{Code: tea.KeyEnd})), "shop/stock")

		apps := d.frameAfter(nextView)
		testviews.MustSay(t, apps, "apps all namespaces", "esc nodes")
		testviews.MustSay(t, selectedLine(apps), "stock")

		testviews.MustSay(t, selectedLine(d.frameAfter(previousView)), "shop/stock")
		testviews.MustSay(t, d.frameAfter(previousView), "─ placement", "esc nodes")
		testviews.MustSay(t, d.frameAfter(nextView), "─ faults", "esc nodes", "P preview")
		testviews.MustSay(t, d.frameAfter(tea.KeyPressMsg{Code: tea.KeyEscape}), "─ nodes")

		d.do(nextView)
		testviews.MustSay(t, ansi.Strip(d.model.Frame()), "no other view answers the same question")
	})
}

func TestDashboardShowsNoFewerFaultsThanOnTheSmallestScreen(t *testing.T) {
	var objects strings.Builder
	for i := range 30 {
		fmt.Fprintf(&objects, "---\n{apiVersion: v1, kind: Pod, metadata: {name: job-%d, namespace: shop, creationTimestamp: '2026-01-01T00:00:00Z'}, status: {phase: Failed, "+
			"containerStatuses: [{name: app, state: {terminated: {exitCode: %[1]d, reason: Error}}}]}}\n", i+1)
	}

	onDump(t, writeInput(t, t.TempDir()+"/all.yaml", objects.String()), func(t *testing.T, d *testDashboard) {
		d.frameOf("dashboard -A")
		count := func(w, h int) int {
			return strings.Count(d.frameAfter(tea.WindowSizeMsg{Width: w, Height: h}), "Pod shop/job-")
		}

		least := count(80, 24) - 1 // a title names the selection
		for _, size := range [][2]int{{100, 24}, {100, 30}, {120, 34}, {120, 40}, {200, 60}} {
			if n := count(size[0], size[1]) - 1; least < 10 || n < least {
				t.Errorf("%d faults at %v, %d at 80x24", n, size, least)
			}
		}
	})
}

func TestBoundClaimSaysThatItsUsageIsUnknown(t *testing.T) {
	const claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: uploads, namespace: shop}, status: {phase: Bound, capacity: {storage: 1Gi}}}"
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}, status: {phase: Running}}"

	restoreProcs(t)
	synctest.Test(t, func(t *testing.T) {
		d := startDashboard(t, "")
		d.first.present.env.Hub.Use(testorigin.New().PutYAML(t, claim, pod))

		testviews.MustSay(t, d.frameOf("persistentvolumeclaims -A"), "uploads", "usage unknown")
	})
}

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"

	incidents "fathom/analysis/diagnosis"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/ui/term"
	"fathom/views/kube"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const demoSample = "demo/sample.tar.gz"

// cornersOf returns where the panes of a frame begin and end, also those of one line.
func cornersOf(frame string) (corners []string) {
	for y, line := range strings.Split(ansi.Strip(frame), "\n") {
		for i, r := range line {
			isSummary := r == '▹' && i == 0
			if isSummary || strings.ContainsRune("╭╮╰╯", r) {
				corners = append(corners, fmt.Sprintf("%c%d,%d", r, ansi.StringWidth(line[:i]), y))
			}
		}
	}

	return corners
}

// selectedFault returns the row with the cursor in the first pane.
func selectedFault(frame string) string {
	_, rest, _ := strings.Cut(frame, "\n│▸")
	row, _, _ := strings.Cut(rest, "│")

	return row
}

func TestNoBorderMovesWithTheCursorOrTheData(t *testing.T) {
	const mostRows, leastFaults = 45, 20

	onDump(t, demoSample, func(t *testing.T, d *testDashboard) {
		for _, size := range [][2]int{{80, 24}, {100, 30}, {120, 40}, {160, 50}, {200, 60}} {
			d.do(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
			d.do(pane.CommandMsg{Line: "dashboard -A"}) // all its panes are empty, and fill
			want, selections := cornersOf(d.model.Frame()), map[string]bool{}

			for range mostRows {
				for range 2 { // before and after the other panes have followed
					d.runFor(200 * time.Millisecond)
					if frame := d.model.Frame(); !slices.Equal(cornersOf(frame), want) {
						t.Fatalf("%v: the corners were at %v:\n%s", size, want, ansi.Strip(frame))
					}
				}

				selections[selectedFault(ansi.Strip(d.model.Frame()))] = true
				d.do(tea.KeyPressMsg{Code: 'j', Text: "j"})
			}

			if last := selectedFault(ansi.Strip(d.model.Frame())); len(selections) < leastFaults || !strings.Contains(last, "ready,") {
				t.Errorf("%v: the cursor was on %d rows, and has not passed the last fault: %s", size, len(selections), last)
			}
		}
	})
}

const (
	healthyNode = `{apiVersion: v1, kind: Node, metadata: {name: one},
  status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}`
	healthyWorkload = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop, uid: web},
  spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: "registry.example/shop/web:1.2"}]}}},
  status: {replicas: 1, readyReplicas: 1, updatedReplicas: 1, availableReplicas: 1}}`
	healthyPod = `{apiVersion: v1, kind: Pod, metadata: {name: web-1, namespace: shop, labels: {app: web}},
  spec: {nodeName: one, containers: [{name: app, resources: {requests: {cpu: "1", memory: 4Gi}}}]},
  status: {phase: Running, conditions: [{type: Ready, status: "True"}], containerStatuses: [{name: app, ready: true, state: {running: {}}}]}}`
	failedPod = `{apiVersion: v1, kind: Pod, metadata: {name: export, namespace: shop},
  status: {phase: Failed, containerStatuses: [{name: app, state: {terminated: {exitCode: 3, reason: Error}}}]}}`
)

func TestHomeOfAHealthyClusterHasUsageAndWorkloads(t *testing.T) {
	restoreProcs(t)
	synctest.Test(t, func(t *testing.T) {
		d := startDashboard(t, "")
		testviews.MustSay(t, d.model.Frame(), "placement", "? help", "q quit")

		origin := testorigin.New().PutYAML(t, healthyNode, healthyWorkload, healthyPod)
		d.first.present.env.Hub.Use(origin)
		d.runFor(20 * time.Second)

		frame := d.frameAfter(tea.WindowSizeMsg{Width: 120, Height: 40})
		testviews.MustSay(t, frame, "faults all namespaces 0", "25% requested", "50% requested", "No faults found.")
		testviews.MustSay(t, selectedFault(frame), "Deploy shop/web", "1/1 ready, web:1.2")

		origin.PutYAML(t, failedPod)
		d.runFor(20 * time.Second)

		frame = ansi.Strip(d.model.Frame())
		testviews.MustSay(t, frame, "faults all namespaces 1", "Pod shop/export")
		testviews.MustSay(t, selectedFault(frame), "Pod shop/export")
		if strings.Contains(frame, "No faults") {
			t.Error(frame)
		}
	})
}

// startHealthyHome returns the home screen with its cursor on the only workload.
func startHealthyHome(t *testing.T) (*testDashboard, *testorigin.Origin) {
	d, origin := startDashboard(t, ""), testorigin.New().PutYAML(t, healthyNode, healthyWorkload, healthyPod)
	d.first.present.env.Hub.Use(origin)
	d.runFor(20 * time.Second)
	testviews.MustSay(t, selectedFault(d.frameAfter(tea.WindowSizeMsg{Width: 120, Height: 40})), "Deploy shop/web")

	return d, origin
}

func TestMovedCursorOfHomeStaysOnItsObject(t *testing.T) {
	restoreProcs(t)
	synctest.Test(t, func(t *testing.T) {
		d, origin := startHealthyHome(t)
		d.do(tea.KeyPressMsg{Code: 'j', Text: "j"})

		origin.PutYAML(t, failedPod)
		d.runFor(20 * time.Second)

		frame := ansi.Strip(d.model.Frame())
		testviews.MustSay(t, frame, "Pod shop/export")
		testviews.MustSay(t, selectedFault(frame), "Deploy shop/web")
	})
}

func TestKeyActsOnTheRowThatTheTerminalShowed(t *testing.T) {
	for isShown, want := range map[bool]string{false: "kind: Deployment", true: "kind: Pod"} {
		restoreProcs(t)
		synctest.Test(t, func(t *testing.T) {
			d, origin := startHealthyHome(t)

			origin.PutYAML(t, failedPod)
			for range 20 {
				<-time.After(time.Second)
				d.model.Update(pane.PullMsg{})
			}

			painted, _ := d.model.Paint(uv.NewRenderBuffer(120, 40), 1<<20)
			if isShown {
				d.model.Update(term.ShownMsg{Question: painted.Question})
			}

			d.do(tea.KeyPressMsg{Code: 'y', Text: "y"})
			d.runFor(time.Second)
			testviews.MustSay(t, d.model.Frame(), want)
		})
	}
}

func TestHomeHasAgeStatusAndObjectOfEachFault(t *testing.T) {
	const longestWhole = 30
	row := regexp.MustCompile(`^ *[✗!◌] +(\* )?(\d+[smhdy]\w*|-) +\S.* [A-Za-z]+ [a-z0-9]`)

	onDump(t, demoSample, func(t *testing.T, d *testDashboard) {
		for _, size := range [][2]int{{80, 24}, {120, 40}, {200, 60}} {
			d.do(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
			d.frameOf("dashboard -A")

			checked := 0
			for ; ; checked++ {
				d.runFor(200 * time.Millisecond)
				focused, _ := d.model.FocusedPane()
				e := focused.(interface{ Row() feed.Row }).Row().(*incidents.Entry)
				if !e.IsOpen() {
					break
				}

				line, want := selectedFault(ansi.Strip(d.model.Frame())), kube.FaultRowOf(e, "")
				isCut := len(want.Name) <= longestWhole && !strings.Contains(line, want.Name)
				if !row.MatchString(line) || !strings.Contains(line, want.Cause) || isCut {
					t.Errorf("%v: %s of %s is drawn as %q", size, want.Cause, want.Name, line)
				}
				d.do(tea.KeyPressMsg{Code: 'j', Text: "j"})
			}

			if checked < 20 {
				t.Errorf("%v: only %d faults", size, checked)
			}
		}
	})
}

func TestForbiddenPaneOfTheHomeShowsSomethingElse(t *testing.T) {
	restoreProcs(t)
	synctest.Test(t, func(t *testing.T) {
		d := startDashboard(t, "")

		origin := testorigin.New().PutYAML(t, healthyNode, healthyWorkload, healthyPod)
		origin.Deny(kinds.ResourceOf(kinds.Events()))
		d.first.present.env.Hub.Use(origin)
		d.runFor(30 * time.Second)

		if frame := d.frameAfter(tea.WindowSizeMsg{Width: 200, Height: 60}); strings.Contains(frame, "─ events") || !strings.Contains(frame, "╭─ Deployment") {
			t.Error(frame)
		}
	})
}

func TestHomeNamesNoImageThatDoesNotRun(t *testing.T) {
	onDump(t, demoSample, func(t *testing.T, d *testDashboard) {
		d.frameOf("dashboard warehouse")
		testviews.MustSay(t, d.frameAfter(tea.WindowSizeMsg{Width: 200, Height: 60}), "STS ledger", "1/1 ready, 0/1 updated to ledger:3.1.0")
	})
}

func TestHomeMergesTheLogsOfMarkedRows(t *testing.T) {
	onDump(t, demoSample, func(t *testing.T, d *testDashboard) {
		d.frameOf("dashboard monitoring")
		d.frameAfter(tea.KeyPressMsg{Code: tea.KeyEnd})

		for _, key := range " k k l" {
			d.frameAfter(tea.KeyPressMsg{Code: key, Text: string(key)})
		}
		testviews.MustSay(t, d.model.Frame(), "logs", "3 marked objects")
	})
}

func TestLogsOfAMissingNamespaceAreNotThoseOfAnother(t *testing.T) {
	restoreProcs(t)
	synctest.Test(t, func(t *testing.T) {
		d := startDashboard(t, "")
		d.first.present.env.Hub.Use(testorigin.New().PutYAML(t, healthyNode, healthyPod, "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"))
		d.frameOf("pods -A")

		d.do(pane.CommandMsg{Line: "logs checkout"})
		d.runFor(time.Second)
		testviews.MustSay(t, d.model.Frame(), "pods all namespaces", "namespace checkout not found", ":logs pod~checkout")
	})
}

func TestHomeKeepsTheProblemWhole(t *testing.T) {
	onDump(t, demoSample, func(t *testing.T, d *testDashboard) {
		for _, size := range [][2]int{{80, 24}, {120, 40}} { // beneath the list, for the selected row
			d.do(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
			d.frameOf("dashboard store")
			testviews.MustSay(t, d.frameAfter(tea.KeyPressMsg{Code: 'j', Text: "j"}), "── Service store/reviews: wrong selector", "app=review")
		}

		d.frameOf("dashboard -A")
		frame := d.frameAfter(tea.WindowSizeMsg{Width: 200, Height: 60})
		testviews.MustSay(t, frame, "Service store/cart-next not found", "no pod matches app=review", "exit 1: panic: index out of range [7]")
	})
}

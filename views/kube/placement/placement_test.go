package placement

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/exp/golden"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testviews"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// placementFixture is a small cluster with every common problem.
func placementFixture(zones, perZone, pods int) *summary.Placement {
	pic := &summary.Placement{}
	classes := []kinds.PodClass{kinds.PodRunning, kinds.PodRunning, kinds.PodRunning, kinds.PodFailing, kinds.PodRunning, kinds.PodStarting,
		kinds.PodNotReady, kinds.PodCompleted, kinds.PodTerminating, kinds.PodUnknown}
	k := 0
	for z := range zones {
		zone := summary.Zone{Name: fmt.Sprintf("zone-%c", 'a'+z%26)}
		for i := range perZone {
			name := fmt.Sprintf("worker-%02d", z*perZone+i+1)
			n := &kinds.NodeRow{Meta: kinds.Meta{UID: "uid-" + name, Name: name, Labels: kinds.Labels("disk=ssd,zone=" + zone.Name), ResourceVersion: "7"},
				Status: "Ready", Ready: true, Zone: zone.Name, Allocatable: kinds.Amount{MilliCPU: 8000, Memory: 32 << 30, Pods: 110}}
			np := &summary.NodePods{Node: n}
			switch k {
			case 1:
				n.Cordoned, n.Status = true, "Ready,SchedulingDisabled"
				n.Taints = []kinds.Taint{{Key: "node.kubernetes.io/unschedulable", Effect: "NoSchedule"}}
			case 4:
				n.Taints = []kinds.Taint{{Key: "nvidia.com/gpu", Value: "true", Effect: "NoSchedule"}}
			case 6:
				n.Ready, n.Status, n.Conditions = false, "NotReady", []string{"Ready=Unknown"}
			case 7:
				n.Conditions = []string{"MemoryPressure"}
			}
			for j := range pods + k%5 {
				p := &kinds.PodRow{Meta: kinds.Meta{UID: fmt.Sprintf("%s-p%d", name, j), Namespace: "shop", Name: fmt.Sprintf("web-%d-%d", k, j)}, Node: name,
					PodState: &kinds.PodState{Phase: "Running", Status: "Running", Class: classes[(j*j+k)%len(classes)]}, PodTemplate: &kinds.PodTemplate{Workload: kinds.ObjectName{Kind: "Deployment", Name: []string{"web", "cart", "search"}[j*3/(pods+k%5)]}}}
				np.Pods = append(np.Pods, p)
				np.Counts.Count(p, 1)
				np.Requested = np.Requested.Add(kinds.Amount{Memory: 1 << 30, Pods: 1})
			}
			np.Requested.MilliCPU = int64(1500 + k%8*1000)
			zone.Requested, zone.Allocatable = zone.Requested.Add(np.Requested), zone.Allocatable.Add(n.Allocatable)
			zone.Nodes = append(zone.Nodes, np)
			pic.Nodes++
			k++
		}
		pic.Zones = append(pic.Zones, zone)
	}
	for i, why := range []string{
		"0/12 nodes are available: 1 node(s) had untolerated taint {nvidia.com/gpu: true}, 11 Insufficient cpu. preemption: 0/12 nodes are available: 12 Preemption is not helpful for scheduling.",
		"0/12 nodes are available: 12 node(s) didn't match Pod's node affinity/selector.", ""} {
		pic.Pending = append(pic.Pending, &kinds.PodRow{Meta: kinds.Meta{UID: fmt.Sprint("pending", i), Namespace: "batch", Name: fmt.Sprintf("train-%d", i), Created: testviews.Now.Add(-time.Duration(40-i) * time.Minute)},
			PodState: &kinds.PodState{Phase: "Pending", Status: "Pending", Class: kinds.PodPending, Unscheduled: why}, PodTemplate: &kinds.PodTemplate{Workload: kinds.ObjectName{Kind: "Job", Name: "train"}}})
	}
	return pic
}

func placementPane(t testing.TB, ascii bool, pic *summary.Placement, filter string) *placement {
	t.Helper()
	p, err := newPlacement(testenv.Picture(ascii), pane.Ref{View: "placement", Filter: filter})
	if err != nil {
		t.Fatal(err)
	}
	pl := p.(*placement)
	pl.show(pic)
	return pl
}

// show does what Sync does when the watcher has a new picture.
func (p *placement) show(pic *summary.Placement) {
	p.take(&watchers.DerivedSnapshot[placed]{Gen: p.snap.Gen + 1, Value: place(pic, p.currentQuery(), p.pic), State: testviews.Live(),
		States: map[watchers.Key]feed.State{{GVR: kinds.Nodes()}: testviews.Live(), {GVR: kinds.Pods()}: testviews.Live()}})
}

func TestGoldenPlacement(t *testing.T) {
	for name, pic := range map[string]*summary.Placement{"small": placementFixture(3, 4, 9), "large": placementFixture(3, 1000, 30), "dense": placementFixture(2, 3, 120)} {
		for _, ascii := range []bool{false, true} {
			for _, size := range append([][2]int{{248, 66}}, testviews.Sizes...) {
				if (ascii || size[0] == 248) && name != "small" {
					continue
				}
				t.Run(fmt.Sprintf("%s/%dx%d/ascii=%v", name, size[0], size[1], ascii), func(t *testing.T) {
					p := placementPane(t, ascii, pic, "")
					p.Do(keymap.Down)
					golden.RequireEqual(t, testviews.Rendered(p, p.env.Theme, size[0], size[1]))
				})
			}
		}
	}
}

func TestLabelsOfUnreadNodesAreUnknown(t *testing.T) {
	for _, c := range []struct {
		unread        int
		groupBy, want string
	}{
		{unread: 0, want: "no zone 2 nodes"},
		{unread: 1, want: "zone unset or unknown 2 nodes"},
		{unread: 2, want: "zone unknown 2 nodes"},
		{unread: 0, groupBy: "disk", want: "no disk 2 nodes"},
		{unread: 1, groupBy: "disk", want: "disk unset or unknown 2 nodes"},
		{unread: 2, groupBy: "disk", want: "disk unknown 2 nodes"},
	} {
		pic := placementFixture(1, 2, 3)
		for i, node := range pic.Zones[0].Nodes {
			node.Node.Zone, node.Node.Labels, node.Missing = "", "", i < c.unread
		}

		p := placementPane(t, false, pic, "")
		p.Update(grouping(c.groupBy))
		p.show(pic)

		if got := ansi.Strip(testviews.Rendered(p, p.env.Theme, 120, 40)); !strings.Contains(got, c.want) {
			t.Errorf("want %q in:\n%s", c.want, got)
		}
	}
}

func TestActionDoesNotCallAnUnreadNodeAbsent(t *testing.T) {
	pic := placementFixture(1, 1, 3)
	pic.Zones[0].Nodes[0].Missing = true

	p := placementPane(t, false, pic, "")
	p.snap.States[watchers.Key{GVR: kinds.Nodes()}] = feed.State{Phase: feed.Denied, Verb: "list"}

	const want = "pods are assigned to node worker-01, but the Node object is missing or unreadable"
	if targets, why := p.Targets(actions.Action{Resources: []string{"nodes"}}); len(targets) > 0 || why != want {
		t.Errorf("targets %v, refused with %q; want none, and %q", targets, why, want)
	}
}

func TestForbiddenNodesAreAGapBesideThePods(t *testing.T) {
	p := placementPane(t, false, placementFixture(1, 1, 3), "")
	p.snap.State = feed.State{Phase: feed.Denied, Verb: "list", Resource: "nodes"}
	p.snap.States = map[watchers.Key]feed.State{{GVR: kinds.Nodes()}: p.snap.State, {GVR: kinds.Pods(), Namespace: p.Opened.Namespace}: {Phase: feed.Live}}

	if state := p.State(); state.Phase != feed.Live || !state.Partial || state.Why != "could not read all nodes (forbidden)" {
		t.Errorf("%+v", state)
	}
}

func TestHeadKeepsCountsWholeAndApartFromTheLegend(t *testing.T) {
	p := placementPane(t, false, placementFixture(3, 4, 9), "")
	whole := regexp.MustCompile(`^ (\S \d+ (failing|unknown|pending|not ready|starting|terminating|running|completed)  )+(…  )? *(cpu, mem )?requested *$`)

	for width := 50; width < 160; width++ {
		if head, _, _ := strings.Cut(ansi.Strip(testviews.Rendered(p, p.env.Theme, width, 20)), "\n"); !whole.MatchString(head) {
			t.Errorf("%d columns: %q", width, head)
		}
	}

	testviews.MustSay(t, testviews.Frame(p, 78, 20), "12 not ready")
}

func TestPlacementFilter(t *testing.T) {
	pic := placementFixture(3, 4, 9)
	for filter, want := range map[string]string{
		"": "12 nodes 3 pending", "worker-03": "1 nodes 0 pending", "zone-b": "4 nodes 0 pending", "gpu": "1 nodes 1 pending", "-l disk=ssd": "12 nodes 0 pending",
		"MemoryPressure": "1 nodes 0 pending", "SchedulingDisabled": "1 nodes 0 pending", "!zone": "0 nodes 3 pending", "affinity": "0 nodes 1 pending",
		"nothing": "0 nodes 0 pending",
	} {
		p := placementPane(t, false, pic, filter)
		if got := fmt.Sprintf("%d nodes %d pending", len(p.pic.nodes), len(p.pic.pending)); got != want {
			t.Errorf("/%s: %s, want %s", filter, got, want)
		}
		for _, size := range testviews.Sizes {
			if got := testviews.Rendered(p, p.env.Theme, size[0], size[1]); filter == "nothing" && !strings.Contains(got, "no node or pod matches /nothing") {
				t.Errorf("nothing matches, and the pane does not say so:\n%s", got)
			}
		}
	}
	p := placementPane(t, false, pic, "zone-a")
	if err := p.SetFilter("("); err == nil || p.Filter() != "zone-a" {
		t.Errorf("an invalid filter: %v, the filter is now %q", err, p.Filter())
	}
	if err := p.SetFilter("zone-c"); err != nil {
		t.Fatal(err)
	}
	p.show(pic)
	if p.gone || p.cursor != "node/uid-worker-09" || p.Ref().Filter != "zone-c" {
		t.Errorf("after another filter the cursor is on %q (gone %v)", p.cursor, p.gone)
	}
	if _, err := newPlacement(testenv.Picture(false), pane.Ref{Filter: "["}); err == nil {
		t.Error("opened with an invalid filter")
	}
}

// without returns the picture without one of the nodes.
func without(pic *summary.Placement, name string) *summary.Placement {
	out := *pic
	out.Zones = nil
	for _, z := range pic.Zones {
		var keep []*summary.NodePods
		for _, n := range z.Nodes {
			if n.Node.Name != name {
				keep = append(keep, n)
			}
		}
		z.Nodes = keep
		out.Zones = append(out.Zones, z)
	}
	return &out
}

func TestPlacementCursorIsIdentity(t *testing.T) {
	pic := placementFixture(3, 4, 9)
	p := placementPane(t, false, pic, "")
	cordon, _ := registry.Lookup("nodes.cordon")
	testviews.Rendered(p, p.env.Theme, 198, 56)
	p.goTo(5)
	if p.cursor != "node/uid-worker-06" {
		t.Fatal(p.cursor)
	}
	p.show(without(pic, "worker-01")) // another node disappears
	if p.pos != 4 || p.gone || p.cursor != "node/uid-worker-06" {
		t.Errorf("the cursor is at %d on %s", p.pos, p.cursor)
	}
	if ts, why := p.Targets(cordon); len(ts) != 1 || ts[0].UID != "uid-worker-06" || ts[0].Kind != "Node" || ts[0].ResourceVersion != "7" {
		t.Errorf("targets %+v: %s", ts, why)
	}
	p.show(without(pic, "worker-06")) // the selected one disappears
	if ts, why := p.Targets(cordon); len(ts) != 0 || !strings.Contains(why, "no longer exists") || !p.gone {
		t.Errorf("its node is gone, and the target is %+v (%s)", ts, why)
	}
	if cmd := p.Do(keymap.Enter); cmd == nil {
		t.Error("enter says nothing")
	} else if _, ok := cmd().(pane.ToastMsg); !ok {
		t.Errorf("enter on what is gone opens %+v", cmd())
	}
	p.show(pic) // and comes back
	if p.gone || p.pos != 5 {
		t.Errorf("it is back, the cursor is at %d, gone %v", p.pos, p.gone)
	}
	p.show(without(pic, "worker-06"))
	p.Do(keymap.Down)
	if ts, _ := p.Targets(cordon); p.gone || len(ts) != 1 {
		t.Errorf("moved, and still gone %v, targets %v", p.gone, ts)
	}
}

func TestPlacementMoves(t *testing.T) {
	for _, size := range append([][2]int{{248, 66}, {20, 8}}, testviews.Sizes...) {
		p := placementPane(t, false, placementFixture(3, 4, 9), "")
		testviews.Rendered(p, p.env.Theme, size[0], size[1])
		p.Do(keymap.Top)
		seen := map[int]bool{}
		for range 40 {
			seen[p.pos] = true
			p.Do(keymap.Down)
			got := testviews.Rendered(p, p.env.Theme, size[0], size[1])
			if strings.Count(got, "▸") != 1 {
				t.Fatalf("%v: the cursor is not on the screen:\n%s", size, got)
			}
		}
		if p.pos != p.pic.len()-1 || p.lay.grid.across == 1 && len(seen) != p.pic.len() {
			t.Errorf("%v: j ends at %d of %d, seen %d", size, p.pos, p.pic.len(), len(seen))
		}
		for range 40 {
			p.Do(keymap.Up)
		}
		if row, _ := p.lay.grid.place(p.pos); row != 1 {
			t.Errorf("%v: k ends in row %d", size, row)
		}
		p.Do(keymap.Top)
		for i := range p.pic.len() {
			if p.pos != i {
				t.Fatalf("%v: l goes to %d, want %d", size, p.pos, i)
			}
			p.Do(keymap.ScrollRight)
		}
		p.Do(keymap.PageUp)
		p.Do(keymap.PageDown)
		p.Do(keymap.Bottom)
		if p.pos != p.pic.len()-1 {
			t.Errorf("%v: G goes to %d", size, p.pos)
		}
	}
}

func TestPlacementDrillDown(t *testing.T) {
	p := placementPane(t, false, placementFixture(3, 4, 9), "")
	testviews.Rendered(p, p.env.Theme, 118, 36)
	r := testviews.Opened(t, p.Do(keymap.Enter))
	on := func(node string) feed.Row {
		return &kinds.PodRow{Node: node, PodTemplate: &kinds.PodTemplate{}, PodState: &kinds.PodState{}}
	}
	if r.View != "pods" || !r.Where.Within.Holds(on("worker-01")) || r.Where.Within.Holds(on("worker-02")) {
		t.Errorf("a node leads to %+v", r)
	}
	if r := testviews.Opened(t, views.NewCatalog(p.env, nil, "").Do(p, "object.yaml")); r.View != "yaml" || r.Object.Kind != "Node" || r.Object.UID != "uid-worker-01" {
		t.Errorf("y on a node leads to %+v", r)
	}
	p.Do(keymap.Bottom)
	if r := testviews.Opened(t, p.Do(keymap.Enter)); r.View != "describe" || r.Object.UID != "pending2" {
		t.Errorf("a pending pod leads to %+v", r)
	}
	del, _ := registry.Lookup("objects.delete")
	if ts, why := p.Targets(del); len(ts) != 1 || ts[0].UID != "pending2" || ts[0].Kind != "Pod" {
		t.Errorf("targets %+v (%s)", ts, why)
	}
	cordon, _ := registry.Lookup("nodes.cordon")
	if ts, why := p.Targets(cordon); len(ts) != 0 || why == "" {
		t.Errorf("a pending pod is cordoned: %+v (%s)", ts, why)
	}
}

func TestPlacementClick(t *testing.T) {
	p := placementPane(t, false, placementFixture(3, 4, 9), "")
	for _, size := range testviews.Sizes {
		got := strings.Split(testviews.Rendered(p, p.env.Theme, size[0], size[1]), "\n")
		for y, line := range got {
			if i := strings.Index(line, "worker-07"); i >= 0 && y <= p.lay.gridH {
				p.Click(len([]rune(line[:i])), y)
				break
			}
		}
		if p.cursor != "node/uid-worker-07" {
			t.Errorf("%v: a click on worker-07 goes to %s", size, p.cursor)
		}
		p.Do(keymap.Top)
	}
	p.Click(4, p.lay.pendY)
	if p.cursor != "pod/pending0" {
		t.Errorf("a click on the first pending pod goes to %s", p.cursor)
	}
}

func TestPlacementPrint(t *testing.T) {
	pic := placementFixture(2, 2, 3)
	pic.Zones[1].Nodes[1].Missing = true
	p := placementPane(t, false, pic, "")
	out, ready, err := p.Print(false)
	if err != nil || !ready {
		t.Fatal(ready, err)
	}
	data, err := out.JSON()
	if err != nil {
		t.Fatal(err)
	}
	golden.RequireEqual(t, data)
	p.snap.States = map[watchers.Key]feed.State{{GVR: kinds.Nodes()}: {Phase: feed.Denied, Verb: "list"}}
	if _, _, err := p.Print(false); err == nil {
		t.Error("nodes are denied, and it prints")
	}
}

func TestPlacementEverySize(t *testing.T) {
	none := placementPane(t, false, &summary.Placement{}, "")
	pendingOnly := placementFixture(0, 0, 0)
	for _, p := range []*placement{placementPane(t, true, placementFixture(3, 4, 60), ""), none, placementPane(t, false, pendingOnly, "")} {
		for w := 0; w < 260; w += 17 {
			for h := 0; h < 40; h += 5 {
				testviews.Rendered(p, p.env.Theme, w, h)
				for _, in := range []keymap.Intent{keymap.Bottom, keymap.Up, keymap.PageUp, keymap.PageDown, keymap.Top, keymap.ScrollRight, keymap.Down, keymap.Enter} {
					p.Do(in)
					testviews.Rendered(p, p.env.Theme, w, h)
				}
				p.Click(w/2, h/2)
			}
		}
	}
}

// The cost of drawing depends only on what is visible.
func TestPlacementDrawIsBounded(t *testing.T) {
	cost := func(perZone int) float64 {
		p := placementPane(t, false, placementFixture(3, perZone, 30), "")
		p.goTo(p.pic.len() / 2)
		c := draw.NewCanvas(198, 56)
		p.Draw(c.Area(), true)
		return testing.AllocsPerRun(20, func() { c.Clear(); p.Draw(c.Area(), true) })
	}
	if small, large := cost(50), cost(2000); large > small*1.3 {
		t.Errorf("a frame of 150 nodes allocates %.0f times, of 6,000 nodes %.0f times", small, large)
	}
}

func BenchmarkPlacementDraw(b *testing.B) {
	for _, n := range []int{100, 5000} {
		p := placementPane(b, false, placementFixture(5, n/5, 30), "")
		c := draw.NewCanvas(248, 66)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				c.Clear()
				p.Do(keymap.Down)
				p.Draw(c.Area(), true)
			}
		})
	}
}

func TestPictureOfAnEarlierFilter(t *testing.T) {
	pic := placementFixture(1, 2, 1)
	p := placementPane(t, false, pic, "nothing")
	if err := p.SetFilter(""); err != nil {
		t.Fatal(err)
	}

	if _, ready, _ := p.Print(false); ready || strings.Contains(p.emptyText().String(), "has no nodes") {
		t.Errorf("ready to print: %t; the pane says %q", ready, p.emptyText())
	}

	p.show(pic)
	if printed, _, _ := p.Print(false); len(printed.Rows) != 5 {
		t.Errorf("want 2 nodes and 3 pending pods, got %q", printed.Rows)
	}
}

package overview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	corev1 "k8s.io/api/core/v1"

	"fathom/analysis/raft"
	"fathom/internal/config/remember"
	"fathom/internal/safe"
	"fathom/keymap"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testraft"
	"fathom/test/kit/testviews"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/diagnose"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

var troubled = world{nodes: 12, broken: true}

// situations are what the overview is designed for.
var situations = map[string]func(*testing.T) *overview{
	"trouble":    troubled.shown,
	"healthy":    world{nodes: 3}.shown,
	"large":      world{nodes: 5000, broken: true}.shown,
	"no metrics": world{nodes: 12, unmetered: true}.shown,
	"tenant":     world{nodes: 12, broken: true, namespace: "shop", tenant: true}.shown,
	"namespace":  world{nodes: 12, namespace: "shop"}.shown,
	"lost member": func(t *testing.T) *overview {
		p := troubled.shown(t)
		loseMember(&p.data)
		return p
	},
	"down": func(t *testing.T) *overview {
		p := troubled.shown(t)
		d, stale := &p.data, feed.State{Phase: feed.Stale, Since: time.Now().Add(-34 * time.Second), Why: "connection refused"}
		pic, found := *d.pic, *d.faults
		pic.States = map[watchers.Key]feed.State{}
		for k := range d.pic.States {
			pic.States[k] = stale
		}
		pic.State, found.State = stale, stale
		d.pic, d.faults = &pic, &found
		stopAPIServer(d, stale.Since)
		d.etcd = testraft.New(3, time.Now()).LoseQuorum().Report()
		return p
	},
	"only etcd": func(t *testing.T) *overview {
		env := testenv.Picture(false)
		env.Now = time.Now
		p := paneOf(t, env, "")
		loseMember(&p.data)
		return p
	},
	"start": func(t *testing.T) *overview {
		p := paneOf(t, envOf(t, testorigin.New()), "")
		p.data.etcd = raft.Judge(raft.Facts{Snapshot: &etcd.Snapshot{}})
		return p
	},
}

func screen(p *overview, size [2]int) string {
	return testviews.Rendered(p, p.env.Theme, size[0], size[1])
}

var small, medium, large = testviews.Sizes[0], testviews.Sizes[1], testviews.Sizes[2]

func TestGoldenOverview(t *testing.T) {
	for name, situation := range situations {
		frames := map[string]string{}
		synctest.Test(t, func(t *testing.T) {
			p := situation(t)
			for _, size := range testviews.Sizes {
				if size != large || name == "trouble" || name == "large" || name == "healthy" {
					frames[fmt.Sprintf("%dx%d", size[0], size[1])] = screen(p, size)
				}
			}
			if p.env.Theme = theme.New(theme.Options{ASCII: true, NoColor: true}); name == "trouble" || name == "large" {
				frames["ascii"] = screen(p, medium)
			}
		})
		for which, frame := range frames {
			t.Run(name+"/"+which, func(t *testing.T) {
				for band := range strings.SplitSeq(frame, "\n─") {
					if name != "start" && strings.Contains(band, "…") {
						t.Errorf("something is cut:\n%s", frame)
					}
				}
				if strings.ContainsAny(frame, "╭╯") {
					t.Errorf("a frame inside the pane's frame:\n%s", frame)
				}
				golden.RequireEqual(t, frame)
			})
		}
	}
}

func TestFaultsAreCountedAndNotListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)
		all, err := diagnose.FaultsView().Open(p.env, pane.Ref{View: "faults"})
		if err != nil {
			t.Fatal(err)
		}
		all.Open()
		defer all.Close()
		watch(all, 10*time.Second)

		count, _, _ := strings.Cut(all.Title().Count, " ")
		for _, size := range testviews.Sizes {
			got := screen(p, size)
			if testviews.MustSay(t, got, "✗ "+count+" faults"); strings.Contains(got, "Deploy shop/cart") {
				t.Errorf("a fault is listed:\n%s", got)
			}
		}
	})
}

func TestRequestsOfNamespacesAreNotCalledUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		testviews.MustSay(t, screen(troubled.shown(t), large), "Namespaces", "CPU/R", "MEM/R")
	})
}

// That nothing is wrong is only said of what was read, and the faults of watched kinds do not wait for the others.
func TestWhatWasNotReadIsNotCalledWell(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		manyKinds := func(w world) *testorigin.Origin {
			o := w.origin()
			for i := range 400 {
				o.Put(kinds.Resource{GVR: watchers.GVR("example.com", "v1", fmt.Sprint("things", i)), Kind: "Thing", Namespaced: true})
			}
			return o
		}
		testviews.MustSay(t, screen(open(t, manyKinds(troubled), "", 2*time.Second), medium), "still reading", "faults: Enter")
		p := open(t, manyKinds(world{nodes: 3}), "", 2*time.Second)
		testviews.MustSay(t, screen(p, medium), "No results yet.")
		watch(p, 20*time.Second)
		testviews.MustSay(t, screen(p, medium), "No faults found.", "31 pods, 10 workloads, 3 nodes and all other kinds")

		o := world{nodes: 3}.origin()
		o.Deny(kinds.ResourceOf(kinds.Jobs()))
		testviews.MustSay(t, screen(open(t, o, "", 5*time.Second), medium), "No results, but some resources could not be read.")
		for _, gvr := range append(workloadResources[:], kinds.Nodes(), kinds.Pods(), kinds.Events()) {
			o.Deny(kinds.ResourceOf(gvr))
		}
		got := screen(open(t, o, "", 5*time.Second), medium)
		if testviews.MustSay(t, got, "Forbidden: cannot list pods in all namespaces.", "Try :overview -n NAME"); strings.Contains(got, "No faults") {
			t.Error(got)
		}
	})
}

func TestStartingWorkloadIsNoAllClear(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := world{nodes: 3}.shown(t)
		p.data.starting = 1

		testviews.MustSay(t, screen(p, medium), "No faults found. 1 starting, not ready yet.")
	})
}

func TestPartialResultsOutlastTheOtherNotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)

		found := *p.data.faults
		found.State.Partial = true
		p.data.faults, p.data.starting, p.data.unreadLogs = &found, 100, 2000

		testviews.MustSay(t, screen(p, medium), "partial results, 100+ starting, 2,000 logs not read")
		testviews.MustSay(t, screen(p, [2]int{60, 24}), "partial results")
	})
}

// Somebody with rights in one namespace sees that, and nothing of what is denied.
func TestTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := situations["tenant"](t)
		if st := p.State(); st.Phase != feed.Live || st.Partial {
			t.Errorf("the corner says %+v", st)
		}
		for _, size := range testviews.Sizes {
			got := screen(p, size)
			testviews.MustSay(t, got, "3 faults", "CPU", "in use", "85% of quota", "Workloads", "Quota", "4250m/5")
			testviews.MustSay(t, got, "Workloads", "cart")
			for _, not := range []string{"denied", "may not", "forbidden", "Forbidden", "not available", "Control plane", "Nodes", "postgres"} {
				if strings.Contains(got, not) {
					t.Errorf("%q is on screen:\n%s", not, got)
				}
			}
		}
	})
}

// Whatever is compared with the allocatable amounts is summed over the same nodes as these.
func TestSumsAreOverTheSameNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := world{nodes: 3}
		o := w.origin()
		o.Measured = func(watchers.UsageOf) string {
			return `{"items":[{"metadata":{"name":"worker-a1"},"usage":{"cpu":"1","memory":"4Gi"}},{"metadata":{"name":"gone"},"usage":{"cpu":"9","memory":"9Gi"}}]}`
		}
		got, measured := open(t, o, "", 5*time.Second).data.amounts()
		if !measured || got.Nodes != 1 || got.Used.MilliCPU != 1000 || got.Requested.MilliCPU != 11*250 || got.Allocatable.MilliCPU != 4000 {
			t.Errorf("one node is measured, with 11 pods: %+v", got)
		}

		w.unmetered = true
		o, lost, cordoned := w.origin(), troubled.node(lostNode), w.node(2)
		lost.ObjectMeta, cordoned.Spec.Unschedulable = w.node(0).ObjectMeta, true
		o.Put(kinds.ResourceOf(kinds.Nodes()), lost, w.node(1), cordoned)
		got, measured = open(t, o, "", 5*time.Second).data.amounts()
		if measured || got.Nodes != 2 || got.Requested.MilliCPU != 20*250 || got.Allocatable.MilliCPU != 8000 {
			t.Errorf("two nodes are ready, with 20 pods: %+v", got)
		}
	})
}

// The usage of a namespace is a part of its requests only if both are those of the same pods.
func TestSumsAreOverTheSamePods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		testviews.MustSay(t, screen(situations["namespace"](t), medium), "cores in use", "% of requested")
		got := screen(situations["tenant"](t), medium)
		if testviews.MustSay(t, got, "6 pods without metrics"); strings.Contains(got, "of requested") {
			t.Error(got)
		}
		o, pods := world{nodes: 3}.origin(), []*corev1.Pod{{ObjectMeta: meta("shop", "a")}, {ObjectMeta: meta("shop", "b")}}
		for i, requests := range []corev1.ResourceList{amounts("cpu", "100m", "memory", "1Gi"), amounts("memory", "1Gi")} {
			pods[i].Spec = corev1.PodSpec{NodeName: "worker-a1", Containers: []corev1.Container{{Name: "app", Resources: corev1.ResourceRequirements{Requests: requests}}}}
		}
		o.Put(kinds.ResourceOf(kinds.Pods()), pods[0], pods[1])
		o.Measured = func(of watchers.UsageOf) string { return world{nodes: 3}.measured(of, pods) }
		got = screen(open(t, o, "shop", 5*time.Second), medium)
		if testviews.MustSay(t, got, "1 pod has no request", "63% of requested"); strings.Count(got, "of requested") != 1 {
			t.Error(got)
		}
	})
}

func TestWorkloadsWithoutPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := troubled.origin()
		o.Deny(kinds.ResourceOf(kinds.Pods()))
		got := screen(open(t, o, "shop", 10*time.Second), medium)
		testviews.MustSay(t, got, "Workloads 5", "cart", "0/3", "frontend", "6/6")
	})
}

func TestProblemsOfTheNamespaceComeFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := world{nodes: 12, broken: true, namespace: "shop"}.shown(t)
		screen(p, large)
		var got []string
		for range 2 {
			got = append(got, p.cursor.id)
			p.nextProblem()
		}
		if got[0] != "faults" || !strings.HasPrefix(got[1], "warning/Pod/shop/") {
			t.Errorf("n goes to %q", got)
		}
		if all := p.problems(); !strings.HasPrefix(p.spots[all[len(all)-1]].id, "node/") {
			t.Errorf("the last problem is %s", p.spots[all[len(all)-1]].id)
		}
	})
}

func TestSentencesBeginInOneColumn(t *testing.T) {
	names := []string{"a", "a-name-that-is-rather-long", "medium-name"}
	l := entries{f: &frame{wraps: wraps{}}, n: len(names), at: func(i int) entry {
		return entry{cells: [][]draw.Span{{span(names[i], 0)}}, text: "Container app ends with exit code 3 soon after each start."}
	}, widths: []int{0}}
	for w, want := range map[int]int{120: indent + len(names[1]) + 2, 80: indent + len(names[1]) + 2, 45: indent} {
		p := l.layOut(w, 20)
		if len(p.shown) != len(names) || slices.ContainsFunc(p.shown, func(e laid) bool { return e.x != want }) {
			t.Errorf("in %d cells: %+v", w, p.shown)
		}
	}
}

// However many nodes a cell stands for, the one that is lost shows, and a frame allocates nothing for each node.
func TestMapOfManyNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := situations["large"](t)
		for _, size := range testviews.Sizes {
			_, got, _ := strings.Cut(screen(p, size), "Nodes 4,999/5,000 ready")
			cells, legend, _ := strings.Cut(got, "cell: worst of")
			if strings.Count(cells, "✗") != 1 || !strings.Contains(legend, "✗ down") {
				t.Errorf("%v:\n%s", size, got)
			}
		}
		cost := func(p *overview) float64 {
			c := draw.NewCanvas(medium[0], medium[1])
			synctest.Wait() // until the builders rest
			return testing.AllocsPerRun(3, func() { p.Draw(c.Area(), true) })
		}
		if many, few := cost(p), cost(world{nodes: 1000, broken: true}.shown(t)); many-few > 4000/10 { // longer numbers cost a little
			t.Errorf("a frame takes %v allocations with 5,000 nodes, and %v with 1,000", many, few)
		}
	})
}

func TestNamesOfNodesKeepWhatDiffers(t *testing.T) {
	for names, want := range map[string]string{"ip-10-0-1-5.ec2.internal ip-10-0-2-7.ec2.internal": ".ec2.internal", "10.0.1.5 10.0.1.6": "", "a b": "", "a.example.com": ""} {
		var nodes []*kinds.NodeRow
		for name := range strings.FieldsSeq(names) {
			nodes = append(nodes, &kinds.NodeRow{Meta: kinds.Meta{Name: name}})
		}
		if got := sharedDomain(nodes); got != want {
			t.Errorf("%s share %q", names, got)
		}
	}
}

// What is wrong with the control plane comes first, in full, also on the smallest screen.
func TestControlPlane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)
		for _, size := range testviews.Sizes {
			if got := screen(p, size); strings.Contains(got, "5a0b7a2e") || !strings.Contains(got, "quorum 3/3") || !strings.Contains(got, "v1.36.3") {
				t.Errorf("all is well:\n%s", got)
			}
		}
		weakenPlane(&p.data)
		testviews.MustSay(t, screen(p, small), "API server not ready", "etcd, informer-sync", "scheduler lease expired", "Faults")
		p = situations["down"](t)
		testviews.MustSay(t, screen(p, small), "API server down", "last response 34s ago", "no quorum", "etcd-3", "Faults", "stale 34s", "faults: Enter")
		if st := p.State(); st.Phase != feed.Stale {
			t.Errorf("the API server is down: %+v", st)
		}
		p = world{nodes: 3}.shown(t)
		if p.data.etcd.State.Phase = feed.Stale; p.State().Phase != feed.Stale {
			t.Errorf("etcd is stale: %+v", p.State())
		}
		if st := paneOf(t, testenv.Picture(false), "").State(); st.Phase != feed.Unsupported {
			t.Errorf("there is nothing: %+v", st)
		}
	})
}

func TestSingleMemberIsSaidOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := world{nodes: 3}.shown(t)
		p.data.etcd = testraft.New(1, time.Now()).Report()
		got := screen(p, large)
		if testviews.MustSay(t, got, "quorum 1/1", "no failure tolerance"); strings.Count(got, "single member") != 1 {
			t.Error(got)
		}
	})
}

func TestEverythingLeadsSomewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)
		leads := map[string]pane.Ref{}
		for _, size := range [][2]int{small, medium, large} {
			screen(p, size)
			p.Do(keymap.Top)
			for range p.spots {
				leads[p.cursor.id] = testviews.Opened(t, p.Do(keymap.Enter))
				p.Do(keymap.Down)
			}
			if last := p.spots[len(p.spots)-1]; p.cursor.id != last.id {
				t.Errorf("%v: j ends on %s, not on %s", size, p.cursor.id, last.id)
			}
		}
		const warning = "warning/Pod/shop/cart-5f6d7c9b8-x0k4z/BackOff"
		for id, want := range map[string]string{"faults": "faults", "cpu/used": "nodes", "memory/requested": "capacity",
			"pods/pending": "pods", "node/worker-a1": "nodes", "api": "leases.coordination.k8s.io", "lease/kube-scheduler": "yaml", "etcd": "members", "namespace/shop": "pods", warning: "events"} {
			if leads[id].View != want {
				t.Errorf("%s leads to %+v, want %s", id, leads[id], want)
			}
		}
		event := func(pod string) feed.Row { return &kinds.EventRow{About: kinds.ObjectName{Kind: "Pod", Name: pod}} }
		if w := leads[warning].Where; w == nil || !w.Match(event("cart-5f6d7c9b8-x0k4z")) || w.Match(event("other")) {
			t.Errorf("the events of a warning: %+v", w)
		}
	})
}

// The cursor is on the worst problem until the user moves it. Then it stays on its item, wherever that goes.
func TestCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)
		screen(p, large)
		first := p.cursor
		if first.id != "faults" {
			t.Errorf("it begins on %s", first.id)
		}
		var levels []theme.Style
		for p.nextProblem(); p.cursor.id != first.id; p.nextProblem() {
			levels = append(levels, p.cursor.level)
		}
		if levels = slices.Compact(levels); !slices.Equal(levels, []theme.Style{theme.Bad, theme.Warn}) {
			t.Errorf("n goes through the levels %v", levels)
		}
		to := p.spots[slices.IndexFunc(p.spots, func(s spot) bool { return s.id == "node/worker-a1" })]
		if p.Click(to.X+2, to.Y) != nil || testviews.Opened(t, p.Click(to.X+2, to.Y)).View != "nodes" {
			t.Error("the first click selects, and the second opens")
		}
		if screen(p, medium); p.cursor.id != to.id {
			t.Errorf("on another screen, it is on %s", p.cursor.id)
		}
		if p.Do(keymap.ScrollRight); p.cursor.id != "node/worker-b1" {
			t.Errorf("to the right is %s", p.cursor.id)
		}
	})
}

func TestPrint(t *testing.T) {
	var data []byte
	synctest.Test(t, func(t *testing.T) {
		p := troubled.shown(t)
		plane := p.data.plane
		if _, ready, err := p.Print(false); ready || err != nil {
			t.Error("the workloads have no verdicts yet:", ready, err)
		}
		watch(p, 2*time.Second)
		p.data.plane = plane
		weakenPlane(&p.data)
		loseMember(&p.data)
		out, ready, err := p.Print(false)
		if err != nil || !ready {
			t.Fatal(ready, err)
		}
		if data, err = out.JSON(); err != nil {
			t.Fatal(err)
		}
		if _, ready, err := situations["start"](t).Print(false); ready || err != nil {
			t.Error("nothing has answered:", ready, err)
		}
	})
	golden.RequireEqual(t, data)
	if _, _, err := paneOf(t, testenv.Picture(false), "").Print(false); err == nil {
		t.Error("there is nothing to print, and no error")
	}
}

func TestEverySize(t *testing.T) {
	for name, situation := range situations {
		synctest.Test(t, func(t *testing.T) {
			p := situation(t)
			for w := 0; w < 210; w += 7 {
				for h := 0; h < 60; h += 1 + h/4 {
					p.Draw(draw.NewCanvas(w, h).Area(), true)
					for _, s := range p.spots {
						if w > 0 && h > 0 && (s.X < 0 || s.Y < 0 || s.X+s.W > w || s.Y+s.H > h) {
							t.Fatalf("%s at %dx%d: %s is at %+v", name, w, h, s.id, s.Rect)
						}
					}
					for _, in := range []keymap.Intent{keymap.Down, keymap.Bottom, keymap.PageUp, keymap.PageDown, keymap.ScrollRight, keymap.ScrollLeft, keymap.Top} {
						p.Do(in)
					}
				}
			}
		})
	}
}

// Keys that find or sort rows lead from the overview to the pods.
func TestOverviewLeadsToPods(t *testing.T) {
	p := paneOf(t, testenv.Picture(false), "")
	p.ref.Namespace = "shop"
	if p.Find().View != "" {
		t.Errorf("without an API server: %+v", p.Find())
	}
	c := views.NewCatalog(p.env, []views.View{View()}, "")
	p.env.Hub, p.env.Memory = &watchers.Hub{}, &remember.Memory{}
	for key, column := range map[keymap.Intent]string{"usage.top-cpu": "cpuUsedMilli", "usage.top-memory": "memoryUsedBytes", "pods.top-restarts": "restarts"} {
		if r := testviews.Opened(t, c.Do(p, key)); r.View != "pods" || r.Namespace != "shop" {
			t.Errorf("%s: %+v", key, r)
		}
		if l, ok := p.env.Memory.List("pods"); !ok || l.Sort != column || !l.Desc {
			t.Errorf("%s: the order of the pods: %+v", key, l)
		}
	}
}

func TestNoMemberAnswers(t *testing.T) {
	s := testraft.New(3, testviews.Now).Stop(1).Stop(2).Stop(3).Report()

	summary, details := (&data{etcd: s}).quorumLine(testviews.Now)
	if summary.status != "no answer" || details[0].label != "no answer" || details[0].name != "no quorum" {
		t.Errorf("%+v, %+v", summary, details)
	}
}

func TestFaultOfOneUncountedMember(t *testing.T) {
	report := testraft.New(5, testviews.Now).OutOfReach(2).Stop(3).Report()

	if summary, _ := (&data{etcd: report}).quorumLine(testviews.Now); !strings.HasPrefix(summary.detail, "member unreachable · ") {
		t.Errorf("%+v", summary)
	}
}

// A leader whose disk hangs goes on answering with its old term.
func TestHungMemberIsNotTicked(t *testing.T) {
	report := testraft.New(3, testviews.Now).StandStill(1).Elect(2).Report()

	if l := memberLine(report.Members[0], testviews.Now); l.level != theme.Bad || l.status != "stalled disk" {
		t.Errorf("%+v", l)
	}
}

func TestFlatGraphsStayLow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := situations["healthy"](t)
		linesAboveNodes := func() int {
			above, _, _ := strings.Cut(screen(p, large), " Nodes ")
			return strings.Count(above, "\n")
		}

		before := linesAboveNodes()
		p.data.history.MilliCPU, p.data.history.Memory = []float64{900, 901}, []float64{1 << 30, 1 << 30}

		if linesAboveNodes() >= before {
			t.Errorf("flat graphs have kept their height:\n%s", screen(p, large))
		}
	})
}

func TestImagesKeepWhatTellsThemApart(t *testing.T) {
	images := safe.Unmasked("registry.example/shop/checkout:2.4.1,registry.example/mesh/proxy:1.30")

	for w, want := range map[int]string{80: images.String(), 30: "checkout:2.4.1,proxy:1.30", 16: "checkout:2.4.1,…"} {
		if got := shortImages(images, w).Truncate(w).String(); got != want {
			t.Errorf("in %d cells: %q, want %q", w, got, want)
		}
	}
}

package overview

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"fathom/analysis/finding"
	"fathom/cluster"
	"fathom/internal/config/remember"
	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testviews"
	"fathom/keymap"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/summary"
)

// overviewFixture is a cluster with every common problem.
func overviewFixture() overviewData {
	ago := func(d time.Duration) time.Time { return testviews.Now.Add(-d) }
	o := &summary.Overview{
		Nodes:     summary.NodeCounts{Total: 12, Ready: 11, Cordoned: 1, Pressure: 1},
		Workloads: 14, WarnTotal: 17, Window: 15 * time.Minute, Namespaces: 9, Ending: []string{"old-tenant"},
		Requested: kinds.Amount{MilliCPU: 41500, Memory: 61 << 30, Pods: 71}, Allocable: kinds.Amount{MilliCPU: 80000, Memory: 320 << 30, Pods: 1100},
	}
	o.Pods.Total = 78
	for class, n := range map[kinds.PodClass]int{kinds.PodRunning: 62, kinds.PodFailing: 3, kinds.PodPending: 4, kinds.PodStarting: 2,
		kinds.PodCompleted: 5, kinds.PodTerminating: 1, kinds.PodNotReady: 1} {
		o.Pods.ByClass[class] = n
	}
	for i := range 9 {
		w := summary.WarningGroup{Reason: []string{"BackOff", "FailedScheduling", "Unhealthy"}[i%3], Kind: "Pod", Namespace: "shop",
			Object: fmt.Sprintf("cart-5f6d7c9b8-%d", i), Message: "Readiness probe failed: HTTP probe failed with statuscode: 503", Count: i + 1, Last: ago(time.Duration(i*i*7) * time.Second)}
		o.Warnings = append(o.Warnings, w)
	}
	plane := &summary.ControlPlaneSnapshot{Gen: 3, Version: "v1.36.3", State: testviews.Live(), Livez: summary.Probe{OK: true, Code: 200, RTT: 3 * time.Millisecond, At: testviews.Now},
		Readyz: summary.Probe{Code: 500, RTT: 4 * time.Millisecond, At: testviews.Now, Checks: []cluster.Check{{Name: "ping", OK: true}, {Name: "etcd"}, {Name: "informer-sync"}}},
		Leases: []summary.Lease{
			{Name: "kube-controller-manager", Found: true, Holder: "cp-1_5a0b7a2e", Renewed: ago(time.Second), Seen: ago(time.Second), Duration: 15 * time.Second, CheckedAt: testviews.Now},
			{Name: "kube-scheduler", Found: true, Holder: "cp-2_0c44d1f0", Renewed: ago(40 * time.Second), Seen: ago(40 * time.Second), Duration: 15 * time.Second, CheckedAt: testviews.Now},
		}}
	member := func(name string, id uint64, role etcd.Role) *etcd.MemberRow {
		return &etcd.MemberRow{MemberID: id, Name: name, Role: role, Reachable: role != etcd.Unreachable, Polled: true, DBSize: 5 << 20, Quota: 2 << 30, LastSeen: testviews.Now,
			Linearizable: etcd.ReadProbe{At: testviews.Now, RTT: 2 * time.Millisecond}}
	}
	dead := member("etcd-3", 3, etcd.Unreachable)
	dead.LastSeen, dead.Errors = ago(50*time.Second), []string{"connection refused"}
	findings := []etcd.Finding{{Member: "3", Finding: finding.Finding{Cause: etcd.FoundUnreachable, Severity: finding.Warning, Why: "etcd-3 does not answer: connection refused"}}}
	for _, m := range []string{"1", "2"} {
		findings = append(findings, etcd.Finding{Member: m, Finding: finding.Finding{Cause: etcd.FoundRTT, Severity: finding.Warning,
			Why: "the round trip from etcd-" + m + " to a peer takes 770ms (p99 of the last minutes)"}})
	}
	return overviewData{api: true, plane: plane,
		pic: &watchers.DerivedSnapshot[summary.Overview]{Gen: 5, Value: o, State: testviews.Live()},
		etcd: &etcd.Snapshot{Gen: 9, Polled: true, State: testviews.Live(), Findings: findings, Members: []*etcd.MemberRow{member("etcd-1", 1, etcd.Follower), member("etcd-2", 2, etcd.Leader), dead},
			Quorum: etcd.Quorum{Has: true, Voters: 3, Reachable: 2, Leader: 2, LeaderName: "etcd-2", Term: 4}}}
}

// healthyFixture is a cluster without problems.
func healthyFixture() overviewData {
	d := overviewFixture()
	o := *d.pic.Value
	o.Nodes = summary.NodeCounts{Total: 12, Ready: 12}
	o.Pods = summary.PodCounts{Total: 62}
	o.Pods.ByClass[kinds.PodRunning] = 62
	o.Warnings, o.WarnTotal, o.Ending = nil, 0, nil
	d.pic = &watchers.DerivedSnapshot[summary.Overview]{Gen: 6, Value: &o, State: testviews.Live()}
	plane := *d.plane
	plane.Readyz = plane.Livez
	plane.Leases = []summary.Lease{plane.Leases[0], plane.Leases[0]}
	plane.Leases[1].Name = "kube-scheduler"
	d.plane = &plane
	e := *d.etcd
	e.Members, e.Findings = e.Members[:2], nil
	e.Quorum.Reachable, e.Quorum.CanLose = 3, 1
	d.etcd = &e
	return d
}

func overviewPane(t testing.TB, ascii bool, d overviewData) *overview {
	t.Helper()
	p, err := newOverview(testenv.Picture(ascii), pane.Ref{View: "overview"})
	if err != nil {
		t.Fatal(err)
	}
	o := p.(*overview)
	d.noEtcd = o.data.noEtcd
	o.data = d
	return o
}

func TestGoldenOverview(t *testing.T) {
	denied := overviewFixture()
	denied.pic.States = map[watchers.Key]feed.State{{GVR: kinds.Nodes()}: {Phase: feed.Denied, Verb: "list", Resource: "nodes"}}
	denied.pic.State = denied.pic.States[watchers.Key{GVR: kinds.Nodes()}]
	denied.etcd = nil
	down := overviewFixture()
	stale := feed.State{Phase: feed.Stale, Since: testviews.Now.Add(-34 * time.Second), Why: "connection refused"}
	down.pic.States = map[watchers.Key]feed.State{}
	for _, k := range []watchers.Key{{GVR: kinds.Nodes()}, {GVR: kinds.Pods()}, {GVR: kinds.Events()}, {GVR: kinds.Deployments()}} {
		down.pic.States[k] = stale
	}
	down.plane.State, down.pic.State = stale, stale
	down.plane.Livez = summary.Probe{At: testviews.Now, Err: "connection refused"}
	down.health.LastOK = stale.Since
	down.etcd.Quorum = etcd.Quorum{Lost: true, Voters: 3, Reachable: 1, Term: 9, Why: "1 of 3 voters answers"}
	onlyEtcd := overviewFixture()
	onlyEtcd.api, onlyEtcd.pic, onlyEtcd.plane = false, nil, nil
	for name, d := range map[string]overviewData{"trouble": overviewFixture(), "healthy": healthyFixture(), "viewer": denied, "down": down,
		"only etcd": onlyEtcd, "start": {api: true, etcd: &etcd.Snapshot{}}} {
		for _, ascii := range []bool{false, true} {
			for _, size := range testviews.Sizes {
				if (ascii || size[0] == 118) && name != "trouble" {
					continue
				}
				t.Run(fmt.Sprintf("%s/%dx%d/ascii=%v", name, size[0], size[1], ascii), func(t *testing.T) {
					p := overviewPane(t, ascii, d)
					golden.RequireEqual(t, testviews.Rendered(p, p.env.Theme, size[0], size[1]))
				})
			}
		}
	}
}

// The most important facts are visible at 80x24 without scrolling.
func TestOverviewNothingNeededIsBelowTheFold(t *testing.T) {
	p := overviewPane(t, false, overviewFixture())
	got := testviews.Rendered(p, p.env.Theme, 78, 20)
	for _, want := range []string{"not ready", "etcd, informer-sync", "lease expired", "quorum 2/3", "11/12 ready", "3 failing", "11/14 fully running", "cpu", "memory",
		"1 terminating", "CrashLoopBackOff", "shop/cart", "BackOff"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not on the screen:\n%s", want, got)
		}
	}
}

func TestOverviewEveryLineLeadsSomewhere(t *testing.T) {
	for _, size := range testviews.Sizes {
		p := overviewPane(t, false, overviewFixture())
		testviews.Rendered(p, p.env.Theme, size[0], size[1])
		p.Do(keymap.Top)
		shown := map[string]bool{}
		seen := map[string]bool{}
		for !seen[p.cursor] {
			seen[p.cursor] = true
			if !strings.HasPrefix(p.cursor, "more/") {
				shown[testviews.Opened(t, p.Do(keymap.Enter)).View] = true
			}
			p.Do(keymap.Down)
		}
		for _, want := range []string{"leases.coordination.k8s.io", "yaml", "members", "nodes", "pods", "deployments", "placement", "namespaces", "events"} {
			if !shown[want] {
				t.Errorf("%v: no line leads to %s: %v", size, want, shown)
			}
		}
		p.Do(keymap.Bottom)
		if last := p.cursor; !seen[last] {
			t.Errorf("%v: G goes to %q, which j does not reach", size, last)
		}
	}
}

func TestOverviewDrillDown(t *testing.T) {
	p := overviewPane(t, false, overviewFixture())
	testviews.Rendered(p, p.env.Theme, 198, 56)
	goTo := func(id string) pane.Ref {
		t.Helper()
		c, r, ok := p.lay.find(id)
		if !ok {
			t.Fatalf("no line %s", id)
		}
		p.put(c, r)
		return testviews.Opened(t, p.Do(keymap.Enter))
	}
	if r := goTo("problem/CrashLoopBackOff"); r.View != "pods" || r.Where == nil || r.Where.Label != "crash-looping" {
		t.Errorf("failing pods: %+v", r)
	}
	pod := func(name, app string) feed.Row {
		return &kinds.PodRow{Meta: kinds.Meta{Namespace: "shop", Name: name, Labels: kinds.Labels("app=" + app)}, PodState: &kinds.PodState{}}
	}
	if r := goTo("workload/w0"); r.View != "pods" || r.Namespace != "shop" || !r.Where.Match(pod("a", "cart")) || r.Where.Match(pod("b", "other")) {
		t.Errorf("a workload: %+v", r)
	}
	event := func(object string) feed.Row {
		return &kinds.EventRow{About: kinds.ObjectName{Kind: "Pod", Name: object}}
	}
	if r := goTo("warning/Pod/shop/cart-5f6d7c9b8-0/BackOff"); r.View != "events" || !r.Where.Match(event("cart-5f6d7c9b8-0")) || r.Where.Match(event("other")) {
		t.Errorf("a warning: %+v", r)
	}
	if r := goTo("lease/kube-scheduler"); r.View != "yaml" || r.Object.Name != "kube-scheduler" || r.Object.Namespace != "kube-system" {
		t.Errorf("a lease: %+v", r)
	}
}

// Without permission to see anything, the overview does not claim that the cluster is healthy.
func TestOverviewOfWhoMaySeeNothing(t *testing.T) {
	d := healthyFixture()
	d.etcd = nil
	d.pic.States = map[watchers.Key]feed.State{}
	for _, k := range []schema.GroupVersionResource{kinds.Nodes(), kinds.Pods(), kinds.Deployments(), kinds.StatefulSets(), kinds.DaemonSets(), kinds.Events()} {
		d.pic.States[watchers.Key{GVR: k}] = feed.State{Phase: feed.Denied, Verb: "list", Resource: k.Resource}
	}
	p := overviewPane(t, false, d)
	got := testviews.Rendered(p, p.env.Theme, 118, 36)
	if strings.Contains(got, "no problems") || strings.Contains(got, "denied") || !strings.Contains(got, "Try :overview -n NAME") || !strings.Contains(got, "no etcd was found") {
		t.Errorf("%s", got)
	}
}

// A shortened list says so, and Enter shows all of it.
func TestOverviewMore(t *testing.T) {
	p := overviewPane(t, false, overviewFixture())
	p.data.pic.Value.Warnings = append(p.data.pic.Value.Warnings, p.data.pic.Value.Warnings...)
	testviews.Rendered(p, p.env.Theme, 78, 25)
	c, r, ok := p.lay.find("more/warnings")
	if !ok {
		t.Fatal("18 warnings fit into 25 lines?")
	}
	p.put(c, r)
	p.Do(keymap.Enter)
	if _, _, ok := p.lay.find("more/warnings"); ok || len(p.lay.cols[0].rows) < 25 {
		t.Errorf("%d rows, still cut: %v", len(p.lay.cols[0].rows), ok)
	}
	p.Do(keymap.Bottom)
	if got := testviews.Rendered(p, p.env.Theme, 78, 20); p.lay.cols[0].top == 0 {
		t.Errorf("the end is not shown:\n%s", got)
	}
}

func TestOverviewState(t *testing.T) {
	d := overviewFixture()
	if st := d.state(); st.Phase != feed.Live {
		t.Errorf("all parts are live: %+v", st)
	}
	d.etcd.State.Phase = feed.Stale
	if st := d.state(); st.Phase != feed.Stale {
		t.Errorf("etcd is stale: %+v", st)
	}
	if st := (&overviewData{}).state(); st.Phase != feed.Unsupported {
		t.Errorf("there is nothing: %+v", st)
	}
}

func TestOverviewPrint(t *testing.T) {
	p := overviewPane(t, false, overviewFixture())
	out, ready, err := p.Print(false)
	if err != nil || !ready {
		t.Fatal(ready, err)
	}
	data, err := out.JSON()
	if err != nil {
		t.Fatal(err)
	}
	golden.RequireEqual(t, data)
	start := overviewPane(t, false, overviewData{api: true, etcd: &etcd.Snapshot{}})
	if _, ready, err := start.Print(false); ready || err != nil {
		t.Error("nothing has answered:", ready, err)
	}
	none := overviewPane(t, false, overviewData{})
	if _, _, err := none.Print(false); err == nil {
		t.Error("there is nothing to print, and no error")
	}
}

func TestOverviewEverySize(t *testing.T) {
	for _, d := range []overviewData{overviewFixture(), {}, {api: true}} {
		for w := 0; w < 130; w += 11 {
			for h := 0; h < 30; h += 4 {
				p := overviewPane(t, w%2 == 0, d)
				testviews.Rendered(p, p.env.Theme, w, h)
				for _, in := range []keymap.Intent{keymap.Down, keymap.Bottom, keymap.PageUp, keymap.PageDown, keymap.ScrollRight, keymap.ScrollLeft, keymap.Top, keymap.Enter} {
					p.Do(in)
					testviews.Rendered(p, p.env.Theme, w, h)
				}
				p.Click(3, 4)
			}
		}
	}
}

// Keys that find or sort rows lead from the overview to the pods.
func TestOverviewLeadsToPods(t *testing.T) {
	p := overviewPane(t, false, overviewFixture())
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

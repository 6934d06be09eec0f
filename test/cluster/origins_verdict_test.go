package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/test/kit/testcluster"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers/kinds"
)

// said is what a view says of an object in JSON.
type said struct {
	UID, Kind, Namespace, Name, Verdict    string
	Why, Summary, Problem, Parts, CausedBy string

	Ready, Status json.RawMessage // their types differ between kinds
}

func (s said) id() string { return s.Namespace + " " + s.Kind + "/" + s.Name }

func (s said) isFault() bool { return s.Verdict == "down" || s.Verdict == "degraded" }

// isUnready reports whether a pod or a workload lacks ready containers or pods, which the filter !ok keeps beside the faults.
func (s said) isUnready() bool {
	var ready, desired int
	_, _ = fmt.Sscanf(string(s.Ready), `"%d/%d"`, &ready, &desired) // other kinds have no such ratio

	switch s.Kind {
	case "Pod":
		lacksContainers := ready < desired && string(s.Status) != `"Completed"`
		return lacksContainers || string(s.Status) == `"Terminating"`
	case "Deployment", "ReplicaSet", "StatefulSet", "DaemonSet":
		return ready < desired
	default:
		return false
	}
}

// testOneVerdict compares what its own list says of each object with what all other views say.
func testOneVerdict(t *testing.T, conn *cluster.Cluster) {
	env := servedEnv(t, conn)
	cat := catalog(t, env, time.Now())
	var mu sync.Mutex
	rows, wg := map[string][]said{}, sync.WaitGroup{}
	read := func(line string) {
		wg.Go(func() { // lists mostly wait
			t.Run(line, func(t *testing.T) {
				ref, err := cat.Resolve(line, "")
				must(t, err)
				var all []said
				must(t, json.Unmarshal([]byte(printedAs(t, cat, ref, views.JSONFormat)), &all))
				mu.Lock()
				defer mu.Unlock()
				rows[line] = all
			})
		})
	}
	judged := slices.DeleteFunc(slices.Clone(env.Resources().List), func(r cluster.Resource) bool { return !diagnosis.Judged(kinds.Discovered(r)) })
	for _, r := range judged {
		read(r.FullName() + " -A")
		read(r.FullName() + " -A /!ok")
	}
	trees := []string{"xray deploy -A", "xray sts -A", "xray ds -A", "xray rs -A", "xray cronjobs -A", "xray jobs -A", "xray svc -A", "xray ing -A", "xray pods -A", "xray pvc -A"}
	for _, line := range append(trees, "faults -A", "apps -A") {
		read(line)
	}
	wg.Wait()

	own, count := map[string]said{}, map[string]int{}
	for _, r := range judged {
		problems := rows[r.FullName()+" -A /!ok"]
		for _, o := range rows[r.FullName()+" -A"] {
			o.Kind = r.Kind
			own[o.id()] = o
			count[o.Verdict]++
			if listed := slices.ContainsFunc(problems, func(p said) bool { return p.UID == o.UID }); listed != (o.isFault() || o.isUnready()) {
				t.Errorf("%s %s is %s, and among the rows with a problem: %v", o.Kind, o.Name, o.Verdict, listed)
			}
			checkPreview(t, cat, pane.Object{GVR: r.GVR(), Kind: r.Kind, Namespace: o.Namespace, Name: o.Name, UID: o.UID}, o)
		}
	}
	t.Logf("%d objects of %d kinds: %v", len(own), len(judged), count)
	for _, verdict := range []string{"fine", "resting", "degraded", "down", "unknown"} {
		if count[verdict] == 0 {
			t.Errorf("no object is %s", verdict)
		}
	}

	for _, line := range append(trees, "faults -A") {
		if !slices.ContainsFunc(rows[line], func(s said) bool { return own[s.id()].UID != "" }) {
			t.Errorf("%s has nothing to compare", line)
		}
		for _, s := range rows[line] {
			o, ok := own[s.id()]
			if ok && (s.Verdict != o.Verdict || o.isFault() && !strings.Contains(s.Why, o.Problem)) {
				t.Errorf("%s %s is %s (%s) in its list, and %s (%s) in %s", o.Kind, o.Name, o.Verdict, o.Problem, s.Verdict, s.Why, line)
			}
		}
	}
	if v := own["warehouse Rollout/routing"].Verdict; v != "down" {
		t.Errorf("a Rollout whose pods all crash is %s", v)
	}
	all := rows["faults -A"]
	for _, o := range own {
		told := slices.ContainsFunc(all, func(f said) bool { return f.UID == o.UID || f.Kind == "Node" && strings.Contains(o.Problem, f.Name) })
		// The faults of the other kinds may be a part of that of a workload or a namespace.
		if o.isFault() && !told && slices.Contains([]string{"Deployment", "StatefulSet", "DaemonSet", "Job", "Node", "Namespace", "Ingress"}, o.Kind) {
			t.Errorf("%s %s is %s (%s), but not among the faults", o.Kind, o.Name, o.Verdict, o.Problem)
		}
	}
	for _, a := range rows["apps -A"] {
		for part := range strings.FieldsSeq(a.Parts) { // it may be worse than all of them, by its services and autoscalers
			if o := own[a.Namespace+" "+part]; o.isFault() && !a.isFault() || o.Verdict == "down" && a.Verdict != "down" || a.Verdict == "resting" && o.Verdict != "resting" {
				t.Errorf("application %s is %s, its %s is %s", a.Name, a.Verdict, part, o.Verdict)
			}
		}
	}
	home, err := cat.Pane(pane.Ref{View: "faults", Linked: true})
	must(t, err)
	home.Open()
	defer home.Close()
	testcluster.Eventually(t, patience, "every fault on the dashboard", func() error {
		home.Sync()
		frame := testviews.Frame(home, 500, 150)
		for _, f := range all {
			if f.CausedBy != "" { // its cause stands for it
				f.Name, f.Summary = f.CausedBy[strings.LastIndexAny(f.CausedBy, " /")+1:], ""
			}
			if !slices.ContainsFunc(strings.Split(frame, "\n"), func(l string) bool { return strings.Contains(l, f.Name) && strings.Contains(l, f.Summary) }) {
				return fmt.Errorf("it does not say of %s: %s\n%s", f.Name, f.Summary, frame)
			}
		}
		return nil
	})
}

func checkPreview(t *testing.T, cat *views.Catalog, o pane.Object, listed said) {
	p, err := cat.Pane(pane.Ref{View: "preview", Namespace: o.Namespace, Object: o})
	must(t, err)
	p.Open()
	defer p.Close()
	testviews.CarryOut(p.(pane.Starter).Start())
	if v := p.(interface{ Verdict() finding.Verdict }).Verdict(); v.Health.String() != listed.Verdict || listed.isFault() && !strings.Contains(v.Why, listed.Problem) {
		t.Errorf("%s %s is %s (%s) in its list, and %s (%s) in its preview", o.Kind, o.Name, listed.Verdict, listed.Problem, v.Health, v.Why)
	}
}

package actions

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/cluster"
	"fathom/internal/diff/edits"
)

// every returns all actions, also those that are made where they begin, with something to do.
func every(t *testing.T) []Action {
	all := slices.DeleteFunc(Known(), func(a Action) bool { return a.CleansUp }) // see TestNodeShell
	replace := func(a Action) {
		i := slices.IndexFunc(all, func(was Action) bool { return was.ID == a.ID })
		if i < 0 {
			t.Fatalf("%s is not among the actions", a.ID)
		}
		all[i] = a
	}
	cm := Target{Kind: "ConfigMap", Version: "v1", Resource: "configmaps", Namespace: "shop", Name: "ui"}
	apply := NewApply([]Applied{{Target: cm, Object: &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap"}}}})
	api := newFakeAPI(t)
	api.mutate = func(w http.ResponseWriter, _ *http.Request, body string) { fmt.Fprint(w, body) }
	_, err := newRig(t, servers{api: api}).Preview(t.Context(), apply.Action(), apply.Target("folder"), "") // finds that it is new
	must(t, err)
	replace(apply.Action())
	undo, _, _, err := Back(&Undo{Edits: []edits.Edit{{Path: []string{"metadata", "labels", "tier"}, Was: "web"}}}, nil)
	must(t, err)
	replace(undo)
	return all
}

// targetFor returns something on a resource that an action can change.
func targetFor(a Action, resource string, api *fakeAPI, etcd *fakeEtcd) Target {
	target := etcd.target(2)
	etcd.change(func() {
		etcd.alarms, etcd.quota = nil, 2<<30
		if a.ID == "etcd.recover-nospace" || a.ID == "etcd.disarm" {
			etcd.alarms = []*pb.AlarmMember{{MemberID: 2, Alarm: pb.AlarmType_NOSPACE}}
		}
		etcd.members[1].learner = a.ID == "members.promote"
	})
	switch resource {
	case "etcd":
		target = etcd.clusterTarget()
	case "nodes":
		target = nodeTarget()
	case "files":
		target = Target{Kind: KindFiles, Resource: "files", Name: "folder", UID: "folder"}
	case "members", "keys", "leases":
	default:
		kind := map[string]string{"pods": "Pod", "cronjobs": "CronJob", "deployments": "Deployment", AnyObject: "ConfigMap"}[resource]
		target = api.anyTarget(kind, resource)
	}
	if strings.HasSuffix(a.ID, ".resume") {
		path := strings.Join(target.path(""), "/")
		api.set(path, strings.NewReplacer(`"paused":false`, `"paused":true`, `"suspend":false`, `"suspend":true`).Replace(api.objects[path]))
	}
	if a.ID == "workloads.rollback" {
		target.Detail = map[string]string{DetailTemplate: `{"spec":{}}`}
	}
	etcd.change(func() { etcd.kv.serves = resource == "keys" || resource == "leases" })
	switch a.ID {
	case "keys.put":
		target = keyTarget("/new", nil)
	case "keys.edit", "keys.delete":
		target = etcd.kv.set("/a", "was", 0)
	case "leases.revoke":
		etcd.kv.set("/leased", "x", 7)
		target = leaseTarget(7)
	case "nodes.uncordon":
		api.set(nodePath, `{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-1","uid":"u-node"},"spec":{"unschedulable":true}}`)
	}
	return target
}

// In read-only mode, no action sends a request that changes anything, whether through the runner or directly.
func TestReadOnly(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	etcd := newFakeEtcd(t, 3)
	r := newRig(t, servers{api: api, etcd: etcd, readOnly: true})
	for _, a := range every(t) {
		for _, resource := range a.Resources {
			target, input := targetFor(a, resource, api, etcd), inputOf(a) // only read-only mode is in the way
			if d, err := r.Preflight(t.Context(), a, target); err != nil || d.Allowed || !strings.Contains(d.Reason, "read-only") {
				t.Errorf("%s on %s: preflight %+v, %v", a.ID, resource, d, err)
			}
			if o := r.runAll(a, input, target)[0]; o.Status != Denied {
				t.Errorf("%s on %s: %+v", a.ID, resource, o)
			}
			if a.Unasked || strings.HasPrefix(a.ID, "plugin.") { // their connections and programs have tests of their own
				continue
			}
			// Call the actions directly: the guard in the transport has to refuse them.
			steps, err := a.Plan(t.Context(), r.cluster, Request{Target: target, Input: input, AuditID: "test", Override: "lose 2 pods"})
			must(t, err)
			if a.ID == "nodes.drain" { // the first step is that of another action
				steps = steps[1:]
			}
			_, err = steps[0].Do(t.Context(), r.cluster, Request{Target: steps[0].Target, Input: input, AuditID: "test"})
			if !errors.Is(err, cluster.ErrReadOnly) {
				t.Errorf("%s on %s: Do: %v, want the guard's error", a.ID, resource, err)
			} else if v := judge(err); v.status != Denied || v.ambiguous {
				t.Errorf("%s on %s: judged %+v", a.ID, resource, v)
			}
		}
	}
	if m := api.mutations(); len(m) != 0 {
		t.Errorf("left for the API server: %+v", m)
	}
	if m := etcd.mutations(); len(m) != 0 {
		t.Errorf("left for etcd: %v", m)
	}
	if _, err := os.Stat(r.journal.Path()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a journal was written though nothing can change: %v", err)
	}
}

func TestPreflight(t *testing.T) {
	api := newFakeAPI(t)
	api.allowed = func(resource, subresource, verb string) bool { return subresource != "scale" || verb != "patch" }
	r := newRig(t, servers{api: api})
	d, err := r.Preflight(t.Context(), r.action("workloads.scale"), workloadTarget("Deployment"))
	must(t, err)
	if d.Allowed || d.Reason != "You may not patch deployments/scale in shop (user admin)." || len(d.Missing) != 1 {
		t.Errorf("decision %+v", d)
	}
	if d, err = r.Preflight(t.Context(), r.action("objects.delete"), podTarget()); err != nil || !d.Allowed {
		t.Errorf("decision %+v, %v", d, err)
	}
	if d, err = r.Preflight(t.Context(), r.action("members.defragment"), Target{Resource: "members", Member: 1}); err != nil || !d.Allowed {
		t.Errorf("etcd has no preflight: %+v, %v", d, err)
	}
	must(t, os.Remove(r.journal.Path()))
	must(t, os.Mkdir(r.journal.Path(), 0o700))
	if d, err = r.Preflight(t.Context(), r.action("objects.delete"), podTarget()); err != nil || d.Allowed || !strings.Contains(d.Reason, "journal") {
		t.Errorf("without a journal: %+v, %v", d, err)
	}
}

func TestPreflightThatCannotAsk(t *testing.T) {
	api := newFakeAPI(t)
	r := newRig(t, servers{api: api})
	api.server.CloseClientConnections()
	api.server.Close()
	if d, err := r.Preflight(t.Context(), r.action("objects.delete"), podTarget()); err == nil || d.Allowed {
		t.Errorf("decision %+v, %v; want an error", d, err)
	}
}

func TestConfirmRefusesWhatHasNoIdentity(t *testing.T) {
	api := newFakeAPI(t)
	r := newRig(t, servers{api: api})
	nameless := podTarget()
	nameless.UID = ""
	for name, tc := range map[string]struct {
		id, input string
		targets   []Target
	}{
		"no target":         {"objects.delete", "", nil},
		"no UID":            {"objects.delete", "", []Target{podTarget(), nameless}},
		"another kind":      {"pods.kill", "", []Target{nodeTarget()}},
		"of etcd":           {"objects.delete", "", []Target{{Kind: "Lease", Resource: "leases", Name: "7", UID: "7"}}},
		"no number":         {"workloads.scale", "many", []Target{workloadTarget("Deployment")}},
		"an empty number":   {"workloads.scale", "", []Target{workloadTarget("Deployment")}},
		"a negative number": {"workloads.scale", "-1", []Target{workloadTarget("Deployment")}},
		"too many":          {"workloads.scale", "100001", []Target{workloadTarget("Deployment")}},
		"far too many":      {"workloads.scale", "99999999999999999999", []Target{workloadTarget("Deployment")}},
		"a DaemonSet":       {"workloads.scale", "1", []Target{workloadTarget("DaemonSet")}},
	} {
		if _, err := r.Confirm(r.action(tc.id), tc.input, tc.targets...); err == nil {
			t.Errorf("%s: confirmed", name)
		}
	}
}

// A confirmation can be used for only one run, even if two goroutines try at the same time.
func TestConfirmationIsUsedOnce(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newRig(t, servers{api: api})
	c, err := r.Confirm(r.action("objects.delete"), "", podTarget())
	must(t, err)
	var wg sync.WaitGroup
	statuses := make(chan Status, 8)
	for range cap(statuses) {
		wg.Go(func() { statuses <- r.Run(context.Background(), c, nil)[0].Status })
	}
	wg.Wait()
	close(statuses)
	count := map[Status]int{}
	for s := range statuses {
		count[s]++
	}
	if count[Done] != 1 || count[Refused] != 7 || len(api.mutations()) != 1 {
		t.Fatalf("outcomes %v, %d requests", count, len(api.mutations()))
	}
}

// Marked pods are deleted one at a time, each with its own outcome.
func TestBulk(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	for _, name := range []string{"a", "c"} {
		api.set("/api/v1/namespaces/shop/pods/"+name, `{"kind":"Pod","apiVersion":"v1","metadata":{"name":"`+name+`","uid":"u-pod"}}`)
	}
	r := newRig(t, servers{api: api})
	var targets []Target
	for _, name := range []string{"a", "b", "c"} {
		p := podTarget()
		p.Name = name
		targets = append(targets, p)
	}
	outs := r.runAll(r.action("objects.delete"), "", targets...)
	if len(outs) != 3 || outs[0].Status != Done || outs[1].Status != Conflict || outs[2].Status != Done {
		t.Fatalf("outcomes %+v", outs)
	}
	if rep := r.journalled(); rep.Records != 6 || len(rep.Open) != 0 {
		t.Fatalf("journal %+v", rep)
	}
}

func TestWithoutJournalNothingIsSent(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newRig(t, servers{api: api})
	must(t, os.MkdirAll(r.journal.Path(), 0o700))
	outs := r.runAll(r.action("objects.delete"), "", podTarget(), podTarget())
	if outs[0].Status != Denied || !strings.Contains(outs[0].Message, "nothing was sent") || outs[0].AuditID != "" {
		t.Errorf("outcome %+v", outs[0])
	}
	if outs[1].Status != Refused {
		t.Errorf("outcome %+v", outs[1])
	}
	if m := api.mutations(); len(m) != 0 {
		t.Fatalf("sent %+v", m)
	}
}

func TestOutcomeThatCannotBeJournalled(t *testing.T) {
	api := newFakeAPI(t)
	api.seed()
	r := newRig(t, servers{api: api})
	a := r.action("objects.delete")
	do := a.Do
	a.Do = func(ctx context.Context, c *cluster.Cluster, req Request) (string, error) {
		must(t, os.Rename(r.journal.Path(), r.journal.Path()+".away"))
		must(t, os.Mkdir(r.journal.Path(), 0o700))
		return do(ctx, c, req)
	}
	o := r.runAll(a, "", podTarget())[0]
	if o.Status != Done {
		t.Errorf("outcome %+v", o)
	}
	wantContains(t, o.Message, "NOT in the journal", o.AuditID)
}

func TestRegistry(t *testing.T) {
	seen := map[string]bool{}
	for _, a := range every(t) {
		if seen[a.ID] {
			t.Errorf("two actions %s", a.ID)
		}
		seen[a.ID] = true
		connects := a.ID == "pods.shell" || a.ID == "pods.attach" // see Runner.Terminal
		if a.Title == "" || a.Verb == "" || len(a.Resources) == 0 || (a.Preview == nil) != connects {
			t.Errorf("%s is not complete", a.ID)
		}
		if several := a.Steps != nil; (a.Do == nil) != (several || connects) || (a.Verify == nil) != (several || connects) {
			t.Errorf("%s has either steps, or what to do and how to verify it", a.ID)
		}
		if ofEtcd := a.Applies("members") || a.Applies("etcd") || a.Applies("keys") || a.Applies("leases"); a.Etcd != ofEtcd {
			t.Errorf("%s: whether it is on etcd is %v", a.ID, a.Etcd)
		}
		if ownProgram := strings.HasPrefix(a.ID, "plugin."); (a.Permission == nil) != (a.Etcd || ownProgram) {
			t.Errorf("%s: every action on the API server says which permission it needs", a.ID)
		}
		if got, ok := Lookup(a.ID); !ok || got.ID != a.ID {
			t.Errorf("%s is not found", a.ID)
		}
	}
	if got := applying("replicasets"); len(got) != 1 || got[0].ID != "workloads.scale" {
		t.Errorf("for replicasets: %v", got)
	}
}

// applying returns the actions for a resource.
func applying(resource string) []Action {
	return slices.DeleteFunc(All(), func(a Action) bool { return !a.Applies(resource) })
}

func TestEveryActionIsDocumented(t *testing.T) {
	doc, err := os.ReadFile("../docs/actions.md")
	must(t, err)
	for _, a := range Known() {
		id := a.ID
		if strings.HasSuffix(id, ".") { // the rest comes from a plugin, or from what is undone
			id += "NAME"
		}
		if !strings.Contains(string(doc), "`"+id+"`") {
			t.Errorf("docs/actions.md has no row for %s", id)
		}
	}
}

package engine

import (
	"testing"
	"time"

	"fathom/analysis/diagnosis/internal/rules"
	"fathom/analysis/diagnosis/internal/rules/podrules"
	"fathom/analysis/diagnosis/internal/rules/ruletest"
	"fathom/analysis/diagnosis/internal/rules/statusrules"
	"fathom/internal/coverage"
	"fathom/internal/finding"
	"fathom/watchers/kinds"
)

// What several objects say about one fault is one row, in any order.
func TestOneFaultOfSeveralObjects(t *testing.T) {
	of := func(kind, name, cause, why string) *part {
		return &part{Fault: rules.Reason{Cause: cause, Why: why}.Fault(kinds.Meta{Name: name}, kinds.Resource{Kind: kind}, finding.Info)}
	}
	because := func(kind, name string, r rules.Reason) *part {
		return &part{Fault: r.Fault(kinds.Meta{Name: name}, kinds.Resource{Kind: kind}, finding.Info)}
	}
	widget := func(name string) *part {
		p := of("Widget", name, "stuck deletion", "a finalizer keeps it")
		p.finalizers = []string{"example.com/keep"}
		return p
	}
	claim := func(name string) *part {
		return because("PersistentVolumeClaim", name, *rules.LacksVolume("It", ": StorageClass gp2 does not exist."))
	}
	space := func() *part {
		p := of("Namespace", "old", "stuck deletion", "")
		p.Row = &kinds.NamespaceRow{Blocked: "Some content in the namespace has finalizers remaining: example.com/keep in 2 resource instances"}
		return p
	}
	for name, c := range map[string]struct {
		watched *part
		read    []*part
		why     string
		told    bool
	}{
		"claims": {because("StatefulSet", "db", rules.LacksVolume("Its volume claim", ".").Of("2 of 2 pods")), []*part{claim("data-db-1"), claim("data-db-0")},
			"PVC data-db-0 is not bound: StorageClass gp2 does not exist. (2 of 2 pods)", true},
		"another fault": {of("StatefulSet", "db", "quota", "The quota is used up."), []*part{claim("data-db-0")}, "The quota is used up.", false},
		"one object": {space(), []*part{widget("w1")},
			"Deletion is blocked: Widget w1 has the finalizer example.com/keep, which the responsible controller has not removed.", true},
		"objects": {space(), []*part{widget("w2"), widget("w1")},
			"Deletion is blocked: Widget w1 and 1 more have the finalizer example.com/keep, which the responsible controller has not removed.", true},
		"service": {of("Deployment", "web", "crash loop", "It crashes."), []*part{of("Service", "web", "no ready pod", "Nobody answers its clients.")}, "It crashes.", true},
		"nothing": {of("Deployment", "web", "crash loop", "It crashes."), nil, "It crashes.", false},
	} {
		t.Run(name, func(t *testing.T) {
			if f := withParts(c.watched.Fault, c.read); f.Why != c.why {
				t.Errorf("it says %q", f.Why)
			}
			for _, p := range c.read {
				if p.told != c.told {
					t.Errorf("%s %s: told is %v", p.Of.Kind, p.Name, p.told)
				}
			}
		})
	}
}

// A lost node names what it has taken along.
func TestLostNodeNamesItsWorkloads(t *testing.T) {
	deployments := kinds.ResourceOf(kinds.Deployments())
	workload := func(name, node string, l finding.Severity) *rules.Fault {
		return rules.Reason{Cause: "node lost", Node: node}.Fault(kinds.Meta{Namespace: "shop", Name: name}, deployments, l)
	}
	node := rules.Reason{Why: "It is gone."}.Fault(kinds.Meta{Name: "n1"}, rules.NodeResource, finding.Critical)
	got := ""
	for _, f := range WithLostNodes([]*rules.Fault{workload("web", "n1", finding.Warning), workload("db", "n1", finding.Critical), node, workload("api", "n1", finding.Warning), workload("far", "n2", finding.Warning)}) {
		got += f.Name + ": " + f.Why + "\n"
	}
	if want := "web: \ndb: \nn1: It is gone. Workloads down: shop/db. Workloads degraded: shop/api, shop/web.\napi: \nfar: \n"; got != want || node.Why != "It is gone." {
		t.Errorf("%q, want %q", got, want)
	}
}

// The fault of a pod on a lost node names the node, so that it can become a part of the node's fault.
func TestPodsOfALostNode(t *testing.T) {
	j, healthy := newJudge(nil, ""), newJudge(nil, "")
	healthy.change(nil, &kinds.NodeRow{Meta: kinds.Meta{Name: "n1"}, Ready: true, Conditions: []string{"DiskPressure"}})
	j.change(nil, &kinds.NodeRow{Meta: kinds.Meta{Name: "n1"}, Lost: true, Conditions: []string{"Ready=Unknown"}})
	for _, text := range []string{
		head + "status: {phase: Running, conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-11-21T09:30:00Z'}], containerStatuses: [{name: app, ready: true, state: {running: {}}}]}",
		"metadata: {deletionTimestamp: '2026-11-21T09:30:00Z'}\nspec: {nodeName: n1, containers: [{name: app}]}\nstatus: {phase: Running}",
	} {
		if r := podrules.PodReason(j.Index, ruletest.PodRow(t, text), now); r == nil || r.Cause != "node lost" || r.Node != "n1" {
			t.Errorf("%+v for %s", r, text)
		}
		if r := podrules.PodReason(healthy.Index, ruletest.PodRow(t, text), now); r == nil || r.Cause == "node lost" {
			t.Errorf("on a node that answers: %+v for %s", r, text)
		}
	}
}

// An event about an earlier object with the same name explains nothing.
func TestEventOfAnEarlierClaim(t *testing.T) {
	of := kinds.Resource{GVR: rules.Claims.WithVersion("v1"), Kind: "PersistentVolumeClaim"}
	s, _ := statusrules.Suspicion(ruletest.Object(t, "metadata: {name: data, uid: new}\nspec: {storageClassName: fast}\nstatus: {phase: Pending}"), of)
	for uid, want := range map[string]string{"old": "The PVC is not bound yet. The provisioner for StorageClass fast reports no reason.", "new": "The PVC is not bound: StorageClass typo does not exist."} {
		index := rules.NewIndex(nil)
		index.Insert(&kinds.EventRow{Type: "Warning", ObjectUID: uid, Message: `storageclass.storage.k8s.io "typo" not found`})
		if r := s.ReasonAt(index.EventsAbout(kinds.ObjectName{}, s), coverage.Complete, now); r == nil || r.Why != want {
			t.Errorf("%s: %+v", uid, r)
		}
	}
}

// A run is read once, and has to become history without being read again.
func TestFailedRunRestsAfterADay(t *testing.T) {
	s, _ := statusrules.Suspicion(ruletest.Object(t, "kind: Workflow\nstatus: {phase: Failed, finishedAt: '2020-01-01T00:00:00Z'}"), kinds.Resource{})
	end := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	for age, fault := range map[time.Duration]bool{time.Second: true, 23 * time.Hour: true, 24 * time.Hour: false} {
		if r := s.ReasonAt(nil, coverage.Complete, end.Add(age)); (r != nil) != fault || fault && !r.Since.Equal(end) {
			t.Errorf("after %v: %+v", age, r)
		}
	}
	if s.Meanwhile.Health != finding.Resting || s.Meanwhile.Cause != "ended" {
		t.Errorf("%+v", s.Meanwhile)
	}
}

package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"

	"fathom/actions"
	"fathom/actions/registry"
	"fathom/internal/kube/impact"
	"fathom/test/kit/testactions"
	"fathom/test/kit/testclock"
	"fathom/ui/pane"
)

// markedCase is an action with objects that it can change.
type markedCase struct {
	kind   string // GROUP/VERSION/RESOURCE/KIND
	input  string
	object string // merged into the usual one
	// differs is a merge patch after which the action overwrites another value. It is empty if no third value exists.
	differs string
	// owns means that the target differs by owning a Secret, which the action destroys.
	owns bool
}

const (
	markedPod        = "/v1/pods/Pod"
	markedNode       = "/v1/nodes/Node"
	markedDeployment = "apps/v1/deployments/Deployment"
	markedCronJob    = "batch/v1/cronjobs/CronJob"
	markedMachine    = "kubevirt.io/v1/virtualmachines/VirtualMachine"
	markedFlux       = "kustomize.toolkit.fluxcd.io/v1/kustomizations/Kustomization"
	markedArgo       = "argoproj.io/v1alpha1/applications/Application"
	markedRequest    = "certificates.k8s.io/v1/certificatesigningrequests/CertificateSigningRequest"

	markedContainers = `{"containers":[{"name":"app","image":"web:1","resources":{"requests":{"cpu":"1"}}}]}`
	otherContainers  = `{"containers":[{"name":"app","image":"postgres:16","resources":{"requests":{"cpu":"3"}}}]}`
	otherTemplate    = `{"spec":{"template":{"spec":` + otherContainers + `}}}`
	running          = `{"status":{"printableStatus":"Running"}}`
)

var markedCases = map[string]markedCase{
	"objects.delete":       {kind: "/v1/configmaps/ConfigMap", owns: true},
	"pods.kill":            {kind: markedPod, owns: true},
	"pods.prune":           {kind: markedPod, owns: true},
	"workloads.scale":      {kind: markedDeployment, input: "5", differs: `{"spec":{"replicas":9}}`},
	"objects.scale":        {kind: "example.org/v1/pools/Pool", input: "5", differs: `{"spec":{"replicas":9}}`},
	"autoscalers.scale":    {kind: "autoscaling/v2/horizontalpodautoscalers/HorizontalPodAutoscaler", input: "2-5", object: `{"spec":{"maxReplicas":3}}`, differs: `{"spec":{"maxReplicas":9}}`},
	"scaledobjects.scale":  {kind: "keda.sh/v1alpha1/scaledobjects/ScaledObject", input: "2-5", object: `{"spec":{"maxReplicaCount":3}}`, differs: `{"spec":{"maxReplicaCount":9}}`},
	"workloads.restart":    {kind: markedDeployment},
	"workloads.image":      {kind: markedDeployment, input: "web:2", differs: otherTemplate},
	"workloads.rollback":   {kind: markedDeployment, differs: otherTemplate},
	"workloads.pause":      {kind: markedDeployment},
	"workloads.resume":     {kind: markedDeployment, object: `{"spec":{"paused":true}}`},
	"workloads.resize":     {kind: markedDeployment, input: "cpu=2", differs: otherTemplate},
	"pods.resize":          {kind: markedPod, input: "cpu=2", differs: `{"spec":` + otherContainers + `}`},
	"nodes.cordon":         {kind: markedNode},
	"nodes.uncordon":       {kind: markedNode, object: `{"spec":{"unschedulable":true}}`},
	"nodes.taint":          {kind: markedNode, input: "team=ml:NoSchedule", differs: `{"spec":{"taints":[{"key":"team","value":"db","effect":"NoSchedule"}]}}`},
	"cronjobs.suspend":     {kind: markedCronJob},
	"cronjobs.resume":      {kind: markedCronJob, object: `{"spec":{"suspend":true}}`},
	"jobs.ttl":             {kind: "batch/v1/jobs/Job", input: "60", differs: `{"spec":{"ttlSecondsAfterFinished":9}}`},
	"claims.expand":        {kind: "/v1/persistentvolumeclaims/PersistentVolumeClaim", input: "9Gi", object: `{"spec":{"resources":{"requests":{"storage":"1Gi"}}},"status":{"phase":"Bound"}}`, differs: `{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}`},
	"certificates.approve": {kind: markedRequest},
	"certificates.deny":    {kind: markedRequest},
	"objects.label":        {kind: markedPod, input: "tier=web", differs: `{"metadata":{"labels":{"tier":"db"}}}`},
	"objects.annotate":     {kind: markedPod, input: "note=new", differs: `{"metadata":{"annotations":{"note":"theirs"}}}`},
	"objects.finalizer":    {kind: markedPod, input: "example.org/cleanup", object: `{"metadata":{"finalizers":["example.org/cleanup"]}}`},
	"flux.suspend":         {kind: markedFlux},
	"flux.resume":          {kind: markedFlux, object: `{"spec":{"suspend":true}}`},
	"flux.reconcile":       {kind: markedFlux},
	"argocd.suspend":       {kind: markedArgo, object: `{"spec":{"syncPolicy":{"automated":{"enabled":true}}}}`},
	"argocd.resume":        {kind: markedArgo, object: `{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}`},
	"argocd.refresh":       {kind: markedArgo},
	"argocd.sync":          {kind: markedArgo},
	"machines.start":       {kind: markedMachine, object: `{"status":{"printableStatus":"Stopped"}}`},
	"machines.stop":        {kind: markedMachine, object: `{"spec":{"running":true},"status":{"printableStatus":"Running"}}`},
	"machines.restart":     {kind: markedMachine, object: `{"spec":{"running":true},"status":{"printableStatus":"Running"}}`},
	"machines.migrate":     {kind: markedMachine, object: running},
	"machines.pause":       {kind: markedMachine, object: running},
	"machines.unpause":     {kind: markedMachine, object: `{"status":{"printableStatus":"Paused"}}`},
}

// forOneTarget are the actions that a view makes for the selected row whatever is marked, or for all marked keys as one target.
var forOneTarget = strings.Fields(`objects.edit objects.create objects.duplicate workloads.rightsize cronjobs.trigger jobs.again
	claims.snapshot timeline.revert keys.put keys.edit keys.delete pods.debug pods.copy nodes.shell nodes.shell-end
	members.move-leader members.promote members.remove members.update-peers members.snapshot
	keys.copy keys.move keys.import keys.restore keys.lease keys.put-leased keys.export`)

func takesMarks(a actions.Action) bool {
	family, _, _ := strings.Cut(a.ID, ".")
	isOfOneRow := slices.Contains(forOneTarget, a.ID) || slices.Contains([]string{"undo", "helm", "plugin", "etcd"}, family)

	return a.Steps == nil && !a.Unasked && !isOfOneRow
}

// markedRun is a confirmation for some marked objects, of which one is odd.
type markedRun struct {
	*testing.T
	markedCase
	api     *testactions.API
	catalog *Catalog
	act     pane.ActMsg
	odd     actions.Target

	rejectsOdd bool
	afterWrite func() // is called once
	written    []string
}

func newMarkedRun(t *testing.T, a actions.Action, c markedCase, count, odd int) *markedRun {
	m := &markedRun{T: t, markedCase: c, api: testactions.NewAPI(t), act: pane.ActMsg{Action: a}}
	m.api.Set(testactions.KubeSystem, testactions.Namespace("u-prod"))
	m.api.Mutate = m.serveWrite

	of := strings.Split(c.kind, "/")
	for i := range count {
		name := fmt.Sprintf("n%02d", i)
		target := actions.Target{Group: of[0], Version: of[1], Resource: of[2], Kind: of[3], Name: name, UID: name}
		if c.kind != markedNode && c.kind != markedRequest {
			target.Namespace = "shop"
		}
		target.Detail = map[string]string{"revision": "1", "template": `{"spec":{"containers":[{"name":"app","image":"web:0"}]}}`}

		m.act.Targets = append(m.act.Targets, target)
		m.patch(target, fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"name":%q,"namespace":%q,"uid":%[3]q,"resourceVersion":"1"},
			"spec":{"replicas":3,"template":{"spec":%[5]s}}}`, path.Join(of[0], of[1]), of[3], name, target.Namespace, markedContainers))
		m.patch(target, `{"spec":`+markedContainers+`}`)
		if c.object != "" {
			m.patch(target, c.object)
		}
	}

	m.odd = m.act.Targets[odd]
	for _, list := range []string{"secrets", "configmaps", "persistentvolumeclaims"} {
		m.api.Set("/api/v1/namespaces/shop/"+list, `{"items":[]}`)
	}

	rig := testactions.NewRig(t, testactions.Servers{API: m.api}, nil)
	m.catalog = &Catalog{env: envOf(t, rig.Cluster())}
	m.catalog.env.Runner = rig.Runner

	return m
}

// patch changes an object, and its subresources with it.
func (m *markedRun) patch(t actions.Target, patch string) {
	m.api.Mu.Lock()
	defer m.api.Mu.Unlock()

	was := m.api.Objects[path.Join(t.Path("")...)]
	if was == "" {
		was = "{}"
	}

	is, err := jsonpatch.MergePatch([]byte(was), []byte(patch))
	testactions.Must(m, err)

	for _, subresource := range []string{"", "scale", "resize", "approval"} {
		m.api.Objects[path.Join(t.Path(subresource)...)] = string(is)
	}
}

func (m *markedRun) serveWrite(w http.ResponseWriter, r *http.Request, body string) {
	target := m.act.Targets[slices.IndexFunc(m.act.Targets, func(t actions.Target) bool { return strings.Contains(r.URL.Path, "/"+t.Name) })]
	isDryRun := r.URL.Query().Has("dryRun")
	if isDryRun && m.rejectsOdd && target.Name == m.odd.Name {
		testactions.Failure(w, http.StatusUnprocessableEntity, "Invalid", "frozen by policy", "")
		return
	}

	m.api.Mu.Lock()
	stored := []byte(m.api.Objects[path.Join(target.Path("")...)])
	then := m.afterWrite
	if !isDryRun {
		m.written = append(m.written, target.Name)
		m.afterWrite = nil
	}
	m.api.Mu.Unlock()

	switch r.Method {
	case http.MethodPatch:
		stored, _ = jsonpatch.MergePatch(stored, []byte(body))
	case http.MethodPut:
		stored = []byte(cmp.Or(body, string(stored)))
	}
	if then != nil && !isDryRun {
		then()
	}

	_ = json.NewEncoder(w).Encode(json.RawMessage(stored))
}

// makeOddDiffer gives the odd target something that the action overwrites or destroys.
func (m *markedRun) makeOddDiffer() {
	if !m.owns {
		m.patch(m.odd, m.differs)
		return
	}

	m.api.Set("/api/v1/namespaces/shop/secrets", fmt.Sprintf(`{"items":[{"metadata":{"name":"only-copy","namespace":"shop","uid":"s",
		"ownerReferences":[{"apiVersion":"v1","kind":%q,"name":%q,"uid":%[2]q}]}}]}`, m.odd.Kind, m.odd.Name))
}

func (m *markedRun) ask() (pane.Question, pane.Prepared) {
	question := m.catalog.Confirm(m.act)
	return question, question.Prepare(m.input)
}

// wantWritten compares with the names of the targets for which wanted is true, in their order.
func (m *markedRun) wantWritten(outcomes []actions.Outcome, wanted func(name string) bool) {
	m.Helper()

	var names []string
	for _, t := range m.act.Targets {
		if wanted(t.Name) {
			names = append(names, t.Name)
		}
	}

	if !slices.Equal(m.written, names) {
		m.Errorf("wrote %v, want %v; the first outcome is %+v", m.written, names, outcomes[0])
	}
}

// wantOwnRow fails unless a note of at least this level is about the odd target alone.
func (m *markedRun) wantOwnRow(p pane.Prepared, least impact.Level) {
	m.Helper()

	isOwn := func(n impact.Note) bool {
		return n.Level >= least && len(n.Of) <= 1 && strings.Contains(n.String(), m.odd.String())
	}
	if !slices.ContainsFunc(p.Report.Notes, isOwn) {
		m.Errorf("%s has no row of its own: %s %q", m.odd, p.Denied, p.Report.Notes.Lines())
	}
}

func (m *markedRun) isUsual(name string) bool { return name != m.odd.Name }

func always(string) bool { return true }

// markedScenario is something that happens to the odd target.
type markedScenario struct {
	name    string
	applies func(a actions.Action, c markedCase, count, odd int) bool // nil for always
	run     func(m *markedRun)
}

func canDiffer(_ actions.Action, c markedCase, _, _ int) bool { return c.differs != "" || c.owns }

var markedScenarios = []markedScenario{{
	name: "differs", applies: canDiffer,
	run: func(m *markedRun) {
		m.makeOddDiffer()
		question, prepared := m.ask()
		m.wantOwnRow(prepared, impact.Plan)
		if m.owns && !prepared.ByName {
			m.Error("y is enough")
		}

		m.wantWritten(question.Run(m.input, ""), always)
	},
}, {
	name:    "is rejected",
	applies: func(a actions.Action, _ markedCase, _, _ int) bool { return a.Verb == "patch" },
	run: func(m *markedRun) {
		m.rejectsOdd = true
		question, prepared := m.ask()
		if len(m.act.Targets) == 1 {
			testactions.WantContains(m.T, prepared.Denied, "frozen by policy")
			return
		}

		m.wantOwnRow(prepared, impact.Warning)
		m.wantWritten(question.Run(m.input, ""), m.isUsual)
	},
}, {
	name: "is replaced",
	run: func(m *markedRun) {
		question, _ := m.ask()
		m.patch(m.odd, `{"metadata":{"uid":"another"}}`)
		m.wantWritten(question.Run(m.input, ""), m.isUsual)
	},
}, {
	name: "is changed while the confirmation is open", applies: canDiffer,
	run: func(m *markedRun) {
		question, _ := m.ask()
		m.makeOddDiffer()

		outcomes := question.Run(m.input, "")
		m.wantWritten(outcomes, func(string) bool { return false })
		if outcomes[0].Status != actions.Conflict {
			m.Errorf("the first outcome is %+v", outcomes[0])
		}

		question, prepared := m.ask()
		m.wantOwnRow(prepared, impact.Plan)
		m.wantWritten(question.Run(m.input, ""), always)
	},
}, {
	name: "is changed after the first write",
	applies: func(a actions.Action, c markedCase, count, odd int) bool {
		return odd > 0 && canDiffer(a, c, count, odd)
	},
	run: func(m *markedRun) {
		question, _ := m.ask()
		m.afterWrite = m.makeOddDiffer
		m.wantWritten(question.Run(m.input, ""), func(name string) bool { return name < m.odd.Name })
	},
}, {
	name: "gets a status update and a label",
	run: func(m *markedRun) {
		question, _ := m.ask()
		m.patch(m.odd, `{"metadata":{"resourceVersion":"2","labels":{"seen":"yes"},"annotations":{"seen":"yes"}},"status":{"observedGeneration":7}}`)
		m.wantWritten(question.Run(m.input, ""), always)
	},
}}

// Whatever happens to one of the marked objects, the outcome does not depend on its position, and nothing is overwritten or
// lost that the confirmation did not show.
func TestEveryMarkedTargetIsTreatedAlike(t *testing.T) {
	positions := rand.New(rand.NewPCG(7, 0))

	for _, a := range registry.Known() {
		if !takesMarks(a) {
			continue
		}
		if test, isEtcd := markedEtcdCases[a.ID]; isEtcd {
			t.Run(a.ID, func(t *testing.T) { test(t, a, positions) })
			continue
		}

		c, isKnown := markedCases[a.ID]
		if !isKnown {
			t.Errorf("%s takes marks, but has no case", a.ID)
			continue
		}

		for _, scenario := range markedScenarios {
			for _, count := range []int{1, 4, 50} {
				odd := positions.IntN(count)
				if scenario.applies != nil && !scenario.applies(a, c, count, odd) {
					continue
				}

				testclock.Run(t, fmt.Sprintf("%s/target %d of %d %s", a.ID, odd+1, count, scenario.name), func(t *testing.T) {
					scenario.run(newMarkedRun(t, a, c, count, odd))
				})
			}
		}
	}
}

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"fathom/actions"
	"fathom/actions/kube"
	"fathom/actions/restore"
	"fathom/internal/diff/edits"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/testactions"
)

// lossCase is an entry of testdata/losses.yaml, which explains the fields.
type lossCase struct {
	Given, Create  []json.RawMessage
	Object, Change json.RawMessage
	Delete, Gone   []string
	Says, Omits    []string
	Destroys       bool
	Except         map[string]string
}

func testLosses(t *testing.T, s *sandbox) {
	text, err := os.ReadFile("testdata/losses.yaml")
	must(t, err)

	var cases map[string]lossCase
	must(t, yaml.UnmarshalStrict(text, &cases))

	// Cases mostly wait for controllers, but all at once would starve the API server.
	var running errgroup.Group
	running.SetLimit(4)
	for name, c := range cases {
		running.Go(func() error {
			t.Run(name, func(t *testing.T) { c.run(newTenant(t, s)) })
			return nil
		})
	}
	must(t, running.Wait())
}

// attempt is an action that is ready for its confirmation, or the reason why there is none.
type attempt struct {
	action  actions.Action
	target  actions.Target
	input   string
	err     error
	restore *restore.Restore
}

func (c lossCase) run(n *tenant) {
	for _, o := range c.Given {
		n.create(n.parse(string(o)))
	}
	first := n.create(n.parse(string(c.Object)))
	n.settle()

	change := attempt{action: n.Action("objects.delete"), target: n.target(first)}
	if c.Change != nil {
		first = n.get(first)
		change = n.edit(first, n.patch(first, string(c.Change), metav1.DryRunAll))
	}
	undo, err := n.Kept(n.perform(change))
	must(n.t, err)

	changed := n.get(first)
	for _, name := range c.Delete {
		n.delete(n.settle()[name])
	}
	n.settle()
	for _, o := range c.Create {
		n.create(n.parse(string(o)))
	}
	n.settle()

	ways := map[string]attempt{"edit": n.edit(changed, first), "apply": n.apply(first), "undo": undoAttempt(undo), "restore": n.restore(first)}
	if changed != nil { // the timeline restores a deleted object
		ways["revert"] = n.revert(first, changed)
	}
	for way, a := range ways {
		c.checkConfirmation(n, way, a)
	}

	n.perform(ways["edit"])
	left := n.settle()
	for _, name := range c.Gone {
		if left[name] != nil {
			n.t.Errorf("%s was said to be lost, but still exists", name)
		}
	}
}

func (c lossCase) checkConfirmation(n *tenant, way string, a attempt) {
	text, destroys, possible := n.confirmation(a)

	if instead, cannotOccur := c.Except[way]; cannotOccur {
		if destroys || !strings.Contains(text, instead) {
			n.t.Errorf("%s: want no loss and %q, got:\n%s", way, instead, text)
		}
		return
	}

	// A restore leaves such an object out until it is selected.
	if a.restore != nil && c.Destroys && !strings.Contains(string(c.Object), `"Secret"`) {
		if possible || !strings.Contains(text, "would destroy data") {
			n.t.Errorf("restore: selected by default:\n%s", text)
		}

		a.restore.Select(a.restore.Items()[0].ID, true)
		text, destroys, possible = n.confirmation(a)
	}

	if !possible || destroys != c.Destroys {
		n.t.Errorf("%s: possible: %t, requires the name: %t\n%s", way, possible, destroys, text)
	}
	for _, unwanted := range c.Omits {
		if strings.Contains(text, unwanted) {
			n.t.Errorf("%s: %q is wrong in:\n%s", way, unwanted, text)
		}
	}
	for _, want := range c.Says {
		if want = strings.ReplaceAll(want, "NS", n.namespace); !strings.Contains(text, want) {
			n.t.Errorf("%s: %q is missing in:\n%s", way, want, text)
		}
	}
}

// confirmation returns all that the user would read.
func (n *tenant) confirmation(a attempt) (text string, destroys, possible bool) {
	if a.err != nil {
		return a.err.Error(), false, false
	}

	preview, err := n.Preview(n.t.Context(), a.action, a.target, a.input)
	n.Said = map[string]actions.Preview{a.target.UID: preview}

	lines := testactions.Lines(preview)
	if err != nil {
		lines = append(lines, err.Error())
	}
	if a.restore != nil {
		lines = append(lines, fmt.Sprint(a.restore.Items()))
	}

	refusal, refused := errors.AsType[*actions.Refusal](err)
	overridable := refused && refusal.Override != ""

	return strings.Join(lines, "\n"), preview.Destroys, err == nil || overridable
}

func (n *tenant) perform(a attempt) actions.Outcome {
	n.t.Helper()
	n.confirmation(a)

	outcome := n.RunAll(a.action, a.input, a.target)[0]
	if outcome.Status != actions.Done {
		n.t.Fatalf("%s: %s: %s", a.action.ID, outcome.Status, outcome.Message)
	}

	return outcome
}

func asManifest(o *unstructured.Unstructured) *unstructured.Unstructured {
	o = o.DeepCopy()
	manifests.StripMeta(o)
	delete(o.Object, "status")

	return o
}

// edit is what the editor sends: the changed fields, or without from a new object.
func (n *tenant) edit(from, to *unstructured.Unstructured) attempt {
	if from == nil {
		input, err := asManifest(to).MarshalJSON()
		return attempt{action: kube.CreateObject(), target: n.target(asManifest(to)), input: string(input), err: err}
	}

	input, err := kube.EditsInput(edits.Between(asManifest(from).Object, asManifest(to).Object))
	return attempt{action: kube.EditObject(), target: n.target(from), input: string(input), err: err}
}

func (n *tenant) apply(objects ...*unstructured.Unstructured) attempt {
	var file []kube.Applied
	for _, o := range objects {
		o = asManifest(o)
		file = append(file, kube.Applied{Target: n.target(o), Object: o})
	}
	apply := kube.NewApply(file)

	return attempt{action: apply.Action(), target: apply.Target("export.yaml")}
}

func undoAttempt(undo *actions.Undo) (a attempt) {
	a.action, a.target, a.input, a.err = kube.Back(undo, nil)
	return a
}

func (n *tenant) revert(before, after *unstructured.Unstructured) attempt {
	action, err := kube.Revert(n.target(after), before, after)
	return attempt{action: action, target: n.target(after), err: err}
}

func (n *tenant) restore(o *unstructured.Unstructured) attempt {
	r, err := restore.Gather(n.t.Context(), "backup.db", restore.Pick{Resource: n.target(o).Resource, Object: o})
	must(n.t, err)

	return attempt{action: r.Action(), target: r.Target(), restore: r}
}

// An owner that goes while the confirmation is open stops the change.
func testLossAfterConfirmation(t *testing.T, s *sandbox) {
	for _, way := range []string{"apply", "revert"} {
		n := newTenant(t, s)
		parent := n.create(n.parse("{apiVersion: v1, kind: ConfigMap, metadata: {name: parent}}"))
		owned := n.create(n.parse("{apiVersion: v1, kind: ConfigMap, " +
			"metadata: {name: child, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: parent}]}}"))
		orphan := n.patch(owned, `{"metadata":{"ownerReferences":null}}`)

		a := map[string]attempt{"apply": n.apply(owned), "revert": n.revert(owned, orphan)}[way]
		if text, destroys, possible := n.confirmation(a); destroys || !possible {
			t.Fatalf("%s: %s", way, text)
		}

		n.delete(parent)
		if outcome := n.RunAll(a.action, a.input, a.target)[0]; outcome.Status != actions.Conflict || n.settle()["ConfigMap/child"] == nil {
			t.Errorf("%s: %s: %s", way, outcome.Status, outcome.Message)
		}
	}
}

// etcd keeps a field that the CRD has dropped, and so does a snapshot.
func testRestoreOfPrunedField(t *testing.T, s *sandbox) {
	n := newTenant(t, s)
	n.create(n.parse(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: stores.NS.example.org},
  spec: {group: NS.example.org, scope: Namespaced, names: {plural: stores, kind: Store}, versions: [{name: v1, served: true, storage: true,
  schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}}}}}}}]}}`))

	saved := n.create(n.parse("{apiVersion: NS.example.org/v1, kind: Store, metadata: {name: orders}, spec: {size: 1}}"))
	n.delete(saved)
	must(t, unstructured.SetNestedField(saved.Object, false, "spec", "legacy"))

	a := n.restore(saved)
	n.confirmation(a)
	a.restore.Select(a.restore.Items()[0].ID, true) // without a source, what a custom resource needs is unknown
	text, _, _ := n.confirmation(a)
	wantContains(t, text, "create 1", "are not restored: spec.legacy")
	wantContains(t, n.perform(a).Message, "spec.legacy")

	if spec := fmt.Sprint(n.get(saved).Object["spec"]); spec != "map[size:1]" {
		t.Errorf("restored %s", spec)
	}
}

const setOfTwo = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: NS},
  spec: {replicas: 2, podManagementPolicy: Parallel,
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}},
  volumeClaimTemplates: [{metadata: {name: data},
    spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`

func testLossesOfOneFile(t *testing.T, s *sandbox) {
	const deleteWhenScaled = `{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}}`
	const login = "{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: NS}, data: {pw: %s}}"

	n := newTenant(t, s)
	set := n.create(n.parse(setOfTwo))
	n.create(n.parse(fmt.Sprintf(login, "b2xk")))
	n.settle()

	autoscaler := n.parse(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: db, namespace: NS},
  spec: {maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}}}`)
	text, destroys, _ := n.confirmation(n.apply(n.patch(set, deleteWhenScaled, metav1.DryRunAll), autoscaler))
	if !destroys || !strings.Contains(text, "data-db-1") {
		t.Errorf("a policy together with an autoscaler:\n%s", text)
	}

	// The loss that was confirmed for the Secret does not cover one of the StatefulSet. Without managers, nothing conflicts.
	secret := n.parse(fmt.Sprintf(login, "bmV3"))
	smaller := n.parse(strings.Replace(setOfTwo, "replicas: 2", "replicas: 1", 1))
	n.patch(secret, `{"metadata":{"managedFields":[`+otherManager("v1")+`]}}`)
	n.patch(set, `{"metadata":{"managedFields":[`+otherManager("apps/v1")+`]}}`)

	a := n.apply(secret, smaller)
	if text, destroys, _ := n.confirmation(a); !destroys || strings.Contains(text, "data-db-1") {
		t.Fatal(text)
	}

	n.patch(set, deleteWhenScaled)
	outcome := n.RunAll(a.action, a.input, a.target)[0]
	if !strings.Contains(outcome.Message, "data-db-1") || n.settle()["PersistentVolumeClaim/data-db-1"] == nil {
		t.Errorf("%s: %s", outcome.Status, outcome.Message)
	}
}

func otherManager(apiVersion string) string {
	return `{"manager":"other","operation":"Update","apiVersion":"` + apiVersion + `",` +
		`"fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:labels":{}}}}`
}

//go:build proof

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/analysis/change"
	"fathom/internal/kube/applier"
	"fathom/internal/kube/impact"
	"fathom/test/kit/foreign"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testviews"
	"fathom/ui/pane"
	"fathom/views"
	helmviews "fathom/views/kube/helm"
)

// manualValues are what drifts set, as JSON. No chart has them.
var manualValues = []string{`"replicas":3`, `"web:hotfix"`, `"DEBUG"`, `"32Mi"`, `"mode":"debug"`, `"by hand"`, `"size":5`, `"init:1"`}

// TestProofHelmRollbacks lets Helm 3 and 4 judge what the confirmation of a rollback says, after seeded upgrades and drift.
func TestProofHelmRollbacks(t *testing.T) {
	const histories = 44

	tools := []realTool{
		{applier.Helm3, foreign.CondaProgram(t, "kubernetes-helm", "3.19.0", "helm")},
		{applier.Helm4, foreign.CondaProgram(t, "kubernetes-helm", "4.2.0", "helm")},
	}
	judge := newApplierJudge(t, ownForSafetyCheck(t))

	var compared, lost int
	for seed := range uint64(histories) {
		tool := tools[seed%2]
		t.Run(fmt.Sprint(seed, "-", tool.name), func(t *testing.T) {
			isCompared, isLost := judge.playRollback(t, tool, seed)
			if isCompared {
				compared++
			}
			if isLost {
				lost++
			}
		})
	}

	t.Logf("%d of %d rollbacks were compared, and %d overwrote a manual change", compared, histories, lost)
	if compared < histories*3/4 || lost < histories/4 {
		t.Error("too few to prove anything")
	}
}

func (j *applierJudge) playRollback(t *testing.T, tool realTool, seed uint64) (isCompared, isLost bool) {
	h, namespace := newHistory(t, seed), j.namespace(t)
	defer j.Kubectl(t, "delete", "deployments", "--all", "-n", namespace) // its pods take room

	if said, err := j.apply(t, tool, namespace, h.installed); err != nil {
		t.Fatalf("the installation: %s", said)
	}
	said, _ := j.apply(t, tool, namespace, h.upgraded) // a failed upgrade is the usual reason for a rollback

	// Every fourth pair of releases is untouched, and each tool meets each drift.
	if h.drifts = append(h.drifts, drifts[int(seed/2)%len(drifts)]); seed/2%4 == 3 {
		h.drifts = nil
	}
	for _, drift := range h.drifts {
		if said, err := j.KubectlCommand(append([]string{"-n", namespace}, drift...)...).CombinedOutput(); err != nil && !strings.Contains(string(said), "not found") {
			t.Fatalf("%v: %s", drift, said)
		}
	}
	t.Logf("%s\ndrift: %v", said, h.drifts)

	before := j.objects(t, namespace)
	question, predicted := j.askForRollback(t, tool, namespace)
	report := question.Prepare("").Report
	t.Log(strings.Join(report.Lines(), "\n"))

	outcome := question.Run("", "")[0]
	shown := fmt.Sprint(report.Lines())
	isWarned := strings.Contains(shown, "may fail halfway") || tool.name == applier.Helm3 && strings.Contains(shown, "Helm before 4.2 fails")
	if isWarned != (outcome.Status != actions.Done) {
		t.Errorf("a failure was announced: %t, outcome: %s", isWarned, outcome.Message)
	}
	if outcome.Status != actions.Done {
		return false, false
	}

	after := j.objects(t, namespace)
	for _, wrong := range differences(before, predicted, after, false) {
		t.Error(wrong)
	}

	for name, was := range before {
		isOverwritten := slices.ContainsFunc(manualValues, func(value string) bool { return hasValue(was, value) && !hasValue(after[name], value) })
		isNamed := slices.ContainsFunc(report.Notes.At(impact.Loss), func(n impact.Note) bool {
			return strings.Contains(n.String(), was.GetKind()+" "+namespace+"/"+was.GetName()) && strings.Contains(n.Text, "outside Helm")
		})

		mayBeManual := name == "Service web" && strings.Contains(fmt.Sprint(h.drifts), "NodePort") // a chart has that value too
		if isOverwritten != isNamed && !mayBeManual {
			t.Errorf("%s: a manual change was overwritten: %t, named: %t", name, isOverwritten, isNamed)
		}
		isLost = isLost || isOverwritten
	}

	return true, isLost
}

func hasValue(o *unstructured.Unstructured, value string) bool {
	if o == nil {
		return false
	}

	o = o.DeepCopy()
	delete(o.Object, "status")
	text, _ := o.MarshalJSON()

	return strings.Contains(string(text), value)
}

// askForRollback returns the confirmation of a rollback to the first revision, and the writes that it expects.
func (j *applierJudge) askForRollback(t *testing.T, tool realTool, namespace string) (question pane.Question, predicted []change.Change) {
	env := testenv.Of(t, j.users[administrator].Cluster)
	env.Runner = actions.NewRunner(env.Cluster, journal.New(filepath.Join(t.TempDir(), "fathom", "journal.jsonl")), "test", nil)
	env.Start = func(ctx context.Context, p views.Program) (string, error) {
		cmd := exec.CommandContext(ctx, tool.helm, p.Argv[1:]...)
		cmd.Env = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + j.Kubeconfig()}

		said, err := cmd.CombinedOutput()
		return string(said), err
	}

	w := &testenv.Walker{T: t, Catalog: views.NewCatalog(env, []views.View{helmviews.View()}, namespace)}
	w.Open(pane.Ref{View: "helm", Namespace: namespace}, "shop-1.0.0")

	ask, ok := testviews.CarryOut(w.Catalog.Do(w.Pane, "helm.rollback")).(pane.ActMsg)
	if !ok {
		t.Fatal("no confirmation opens")
	}

	preview, err := env.Runner.Preview(t.Context(), ask.Action, ask.Targets[0], "")
	must(t, err)

	for _, outcome := range preview.Outcomes {
		predicted = append(predicted, outcome.Change)
	}
	return w.Catalog.Confirm(ask), predicted
}

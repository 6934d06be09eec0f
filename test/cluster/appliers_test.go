package cluster

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/change"
	"fathom/analysis/forecast"
	"fathom/internal/diff/edits"
	"fathom/internal/kube/applier"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/testenv"
	"fathom/test/kit/testsandbox"
	"fathom/views"
)

// testAppliers has a few of the histories of TestProofAppliers, for the tools that the sandbox has.
func testAppliers(t *testing.T, s *sandbox) {
	judge := newApplierJudge(t, s)

	for seed := range uint64(4) {
		tool := []realTool{{name: applier.Kubectl}, {name: applier.ServerSide}}[seed%2]
		t.Run(fmt.Sprint(seed, "-", tool.name), func(t *testing.T) { judge.play(t, tool, seed) })
	}
}

// realTool is the sandbox's kubectl, or a binary of Helm.
type realTool struct {
	name applier.Name
	helm string
}

// applierJudge compares what forecasts say with what the tools then do.
type applierJudge struct {
	*sandbox
	users map[string]*views.Env

	rejected int
	unknown  map[string]int // histories, by user
}

const administrator, viewer = "administrator", "view"

func newApplierJudge(t *testing.T, s *sandbox) *applierJudge {
	s.Kubectl(t, "apply", "--validate=false", "-f", "testdata/appliers-cluster.yaml")
	s.Kubectl(t, "wait", "--for=condition=Established", "crd/caches.appliers.example.com")

	config, err := os.ReadFile(s.Kubeconfig())
	must(t, err)

	asViewer := filepath.Join(s.Dir, "appliers.kubeconfig")
	must(t, os.WriteFile(asViewer, []byte(strings.Replace(string(config), "  user:\n", "  user:\n    as: appliers\n", 1)), 0o600))

	return &applierJudge{sandbox: s, unknown: map[string]int{}, users: map[string]*views.Env{
		administrator: testenv.Of(t, testsandbox.Open(t, s.options(t))),
		viewer:        testenv.Of(t, testsandbox.Open(t, testsandbox.Options(t, asViewer))),
	}}
}

func (j *applierJudge) play(t *testing.T, tool realTool, seed uint64) {
	h, namespace := newHistory(t, seed), j.namespace(t)
	defer j.Kubectl(t, "delete", "deployments", "--all", "-n", namespace) // its pods take room

	j.prepare(t, namespace)

	if said, err := j.apply(t, tool, namespace, h.installed); err != nil {
		t.Fatalf("the installation: %s\n%s", said, h.installed)
	}
	j.drift(t, namespace, h.drifts)

	before, plans := j.objects(t, namespace), map[string]*forecast.Plan{}
	for user, env := range j.users {
		plans[user] = j.propose(t, env, tool, namespace, h.upgraded)
	}

	said, err := j.apply(t, tool, namespace, h.upgraded)
	if t.Logf("drift: %v\n%s", h.drifts, said); err != nil {
		j.rejected++
	}

	after := j.objects(t, namespace)
	for user, plan := range plans {
		j.check(t, user, plan, tool, err != nil, differences(before, plan.Applied, after, user == viewer))
	}
}

// prepare lets the viewer into a namespace, and adds an object that no tool has applied.
func (j *applierJudge) prepare(t *testing.T, namespace string) {
	for _, role := range []string{"view", "appliers"} {
		j.Kubectl(t, "create", "rolebinding", role, "--clusterrole", role, "--user", "appliers", "-n", namespace)
	}
	j.Kubectl(t, "create", "configmap", "foreign", "--from-literal=from=kubectl", "-n", namespace)
}

func (j *applierJudge) drift(t *testing.T, namespace string, drifts [][]string) {
	for _, drift := range drifts {
		if said, err := j.KubectlCommand(append([]string{"-n", namespace}, drift...)...).CombinedOutput(); err != nil && !strings.Contains(string(said), "not found") {
			t.Fatalf("%v: %s", drift, said)
		}
	}
}

func (j *applierJudge) check(t *testing.T, user string, plan *forecast.Plan, tool realTool, isRejected bool, wrong []string) {
	var result forecast.Result
	plan.AddTo(&result, &forecast.Result{})

	for _, f := range result.Findings {
		t.Log(user, "-", forecast.Describe(f.Object), f.Sentences())
	}
	if len(plan.Tools) != 1 || plan.Tools[0].Name != tool.name {
		t.Errorf("%s: inferred %v", user, plan.Tools)
	}

	isDeniedDryRuns := slices.ContainsFunc(result.Unchecked, func(what string) bool { return strings.Contains(what, "dry run is forbidden") })
	isCreating := slices.ContainsFunc(plan.Applied, func(c change.Change) bool { return c.Before == nil })
	if isDeniedDryRuns && user == administrator || user == viewer && isCreating && !isDeniedDryRuns && !plan.IsRejected {
		t.Errorf("%s has other permissions than intended: %v", user, result.Unchecked)
	}

	if slices.ContainsFunc(result.Findings, forecast.Finding.IsUnknown) {
		j.unknown[user]++
	} else if plan.IsRejected != isRejected || len(wrong) > 0 {
		t.Errorf("%s: forecast a rejection: %t, rejected: %t\n%s", user, plan.IsRejected, isRejected, strings.Join(wrong, "\n"))
	}
}

func (j *applierJudge) helm(t *testing.T, tool realTool, namespace, text string, args ...string) *exec.Cmd {
	chart := t.TempDir()
	must(t, errors.Join(
		os.Mkdir(filepath.Join(chart, "templates"), 0o700),
		os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: shop, version: 1.0.0}"), 0o600),
		os.WriteFile(filepath.Join(chart, "templates", "all.yaml"), []byte(text), 0o600),
	))

	cmd := exec.Command(tool.helm, append(args, "shop", chart, "-n", namespace)...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + j.Kubeconfig()}

	return cmd
}

func (j *applierJudge) apply(t *testing.T, tool realTool, namespace, text string) (said []byte, _ error) {
	if tool.helm != "" {
		return j.helm(t, tool, namespace, text, "upgrade", "--install").CombinedOutput()
	}

	cmd := j.KubectlCommand("apply", "-n", namespace, "-f", "-", fmt.Sprint("--server-side=", tool.name == applier.ServerSide))
	cmd.Stdin = strings.NewReader(text)

	return cmd.CombinedOutput()
}

// propose leaves the tool to be inferred. Only whether conflicts are forced cannot be.
func (j *applierJudge) propose(t *testing.T, env *views.Env, tool realTool, namespace, text string) *forecast.Plan {
	var hints applier.Hints

	if tool.helm != "" {
		rendered, err := j.helm(t, tool, namespace, text, "template").Output()
		must(t, err)
		text, hints.Release.Name = string(rendered), "shop"
	}

	files, err := manifests.ReadStream("upgrade", strings.NewReader(text))
	must(t, err)

	proposeWith := func(hints applier.Hints) *forecast.Plan {
		proposer, err := env.NewProposer(t.Context(), files, namespace, hints)
		must(t, err)

		plan, err := proposer.Propose(t.Context(), files)
		must(t, err)
		return plan
	}

	plan := proposeWith(hints)
	if inferred := plan.Tools; len(inferred) == 1 && inferred[0].Name == applier.ServerSide {
		return proposeWith(applier.Hints{Name: applier.ServerSide})
	}
	return plan
}

// objects returns those of the template's kinds, by kind and name.
func (j *applierJudge) objects(t *testing.T, namespace string) map[string]*unstructured.Unstructured {
	const kinds = "networkpolicies,pdb,secrets,configmaps,pvc,services,daemonsets,deployments,statefulsets,jobs,cronjobs,caches.appliers.example.com"

	var list unstructured.UnstructuredList
	must(t, list.UnmarshalJSON([]byte(j.Kubectl(t, "get", kinds, "-n", namespace, "-o", "json"))))

	all := map[string]*unstructured.Unstructured{}
	for _, o := range list.Items {
		isGenerated := o.GetName() == "kube-root-ca.crt" || strings.HasPrefix(o.GetName(), "sh.helm.release.")
		if !isGenerated && o.GetDeletionTimestamp() == nil {
			all[o.GetKind()+" "+o.GetName()] = &o
		}
	}

	return all
}

// differences compares the forecast state with the real one. A simulation need not know what the API server adds to a new object,
// or a CRD's defaults.
func differences(before map[string]*unstructured.Unstructured, changes []change.Change, after map[string]*unstructured.Unstructured, isSimulated bool) (all []string) {
	said := map[string]*unstructured.Unstructured{}
	for name, o := range before {
		said[name] = o
	}
	for _, c := range changes {
		name := c.Of.Kind + " " + c.Name().Name
		if said[name] = c.After; before[name] != nil && after[name] != nil && len(manifests.Edits(before[name], after[name])) == 0 {
			all = append(all, name+": forecast to change, but has not")
		}
	}

	for _, name := range sets.List(sets.KeySet(said).Union(sets.KeySet(after))) {
		if (said[name] == nil) != (after[name] == nil) {
			all = append(all, fmt.Sprintf("%s: forecast to exist: %t", name, said[name] != nil))
		}

		for _, edit := range manifests.Edits(manifests.WithDefaults(said[name]), manifests.WithDefaults(after[name])) {
			mayLack := isSimulated && (before[name] == nil || strings.HasPrefix(name, "Cache "))
			isAdded := mayLack && edits.Reverse([]edits.Edit{edit})[0].OnlyRemovesFields()
			if !isAdded && !isAllocated(edit, before[name] == nil) {
				all = append(all, fmt.Sprintf("%s %s: forecast %v, real %v", name, edit.Field(), edit.Was, edit.Is))
			}
		}
	}

	return all
}

// isAllocated reports whether the API server has drawn a value at random.
func isAllocated(edit edits.Edit, isNew bool) bool {
	field := edit.Field()
	return strings.HasSuffix(field, "nodePort") && edit.Is != nil || isNew && (strings.HasPrefix(field, "spec.clusterIP") || strings.HasSuffix(field, "controller-uid"))
}

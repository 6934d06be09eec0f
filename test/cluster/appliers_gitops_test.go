//go:build proof

package cluster

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"fathom/analysis/change"
	"fathom/analysis/forecast"
	"fathom/internal/kube/applier"
	"fathom/internal/kube/manifests"
	"fathom/test/kit/foreign"
	"fathom/views"
)

// gitOpsJudge compares forecasts with the libraries of Flux and Argo CD. Unlike with the other tools, an unknown finding excuses only
// the object whose deletion is a race.
type gitOpsJudge struct {
	*applierJudge
	tool   applier.Name
	binary string

	seen map[string]int // histories, by what has happened in them
}

// buildGitOps takes minutes the first time. After that, the build cache has it.
func buildGitOps(t *testing.T) string {
	binary := filepath.Join(t.TempDir(), "gitops")

	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", binary, ".")
	build.Dir, build.Env = "../proof/gitops", foreign.BuildEnv()
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building gitops: %v\n%s", err, said)
	}

	return binary
}

func (j *gitOpsJudge) play(t *testing.T, seed uint64) {
	namespace := j.namespace(t)
	h := newGitOpsHistory(t, j.tool, seed, namespace)
	defer j.Kubectl(t, "delete", "deployments", "--all", "-n", namespace) // its pods take room

	j.prepare(t, namespace)
	j.Kubectl(t, "create", "role", "bindings", "--verb=get,list", "--resource=rolebindings", "-n", namespace)
	j.Kubectl(t, "create", "rolebinding", "bindings", "--role", "bindings", "--user", "appliers", "-n", namespace)

	if said, isRejected := j.sync(t, namespace, h.installed, ""); isRejected {
		t.Fatalf("the installation: %s\n%s", said, h.installed)
	}
	j.drift(t, namespace, h.drifts)

	before, plans := j.state(t, namespace), map[string]*forecast.Plan{}
	for user, env := range j.users {
		plans[user] = proposeWithBase(t, env, namespace, h)
	}

	said, isRejected := j.sync(t, namespace, h.upgraded, h.installed)
	t.Logf("drift: %v\n%s", h.drifts, said)

	real := syncResult{before: before, after: j.state(t, namespace), isRejected: isRejected, hasWaited: strings.Contains(said, "confirming:")}
	j.count(real)

	for user, plan := range plans {
		j.check(t, user, plan, real)
	}
}

// syncResult is what has really happened.
type syncResult struct {
	before, after         map[string]*unstructured.Unstructured
	isRejected, hasWaited bool
}

func (r syncResult) isRecreated(name string) bool {
	return r.before[name] != nil && r.after[name] != nil && r.before[name].GetUID() != r.after[name].GetUID()
}

func (j *gitOpsJudge) count(real syncResult) {
	names := slices.Collect(maps.Keys(real.before))
	hasDeleted := slices.ContainsFunc(names, func(name string) bool { return real.after[name] == nil })

	for what, holds := range map[string]bool{
		"rejected": real.isRejected, "deleted": hasDeleted, "deleted and rejected": hasDeleted && real.isRejected,
		"re-created": slices.ContainsFunc(names, real.isRecreated), "waited": real.hasWaited,
	} {
		if holds {
			j.seen[what]++
		}
	}
}

func (j *gitOpsJudge) check(t *testing.T, user string, plan *forecast.Plan, real syncResult) {
	var result forecast.Result
	plan.AddTo(&result, &forecast.Result{})

	if len(plan.Tools) != 1 || plan.Tools[0].Name != j.tool {
		t.Errorf("%s: inferred %v", user, plan.Tools)
	}

	var raced []string
	var waits bool
	for _, f := range result.Findings {
		t.Log(user, "-", forecast.Describe(f.Object), f.Sentences())

		switch {
		case f.Cause == "awaits confirmation":
			waits = true
		case f.Cause == "deleted" && f.IsUnknown():
			raced = append(raced, f.Object.Kind+" "+f.Object.Name)
		case f.IsUnknown():
			t.Errorf("%s: an unknown finding", user)
		}
	}
	if len(raced) > 0 {
		j.seen["unknown to "+user]++
	}

	wrong := real.differences(plan.Applied, raced, user == viewer)
	if plan.IsRejected != real.isRejected || waits != real.hasWaited || len(wrong) > 0 {
		t.Errorf("%s: forecast a rejection: %t, rejected: %t; forecast a wait: %t, waited: %t\n%s",
			user, plan.IsRejected, real.isRejected, waits, real.hasWaited, strings.Join(wrong, "\n"))
	}
}

// differences takes a re-created object as a new one. That is simulated for every user, because its name is taken in a dry run.
func (r syncResult) differences(changes []change.Change, raced []string, isSimulated bool) (all []string) {
	before, after := maps.Clone(r.before), maps.Clone(r.after)

	var inPlace []change.Change
	for _, c := range changes {
		name := c.Of.Kind + " " + c.Name().Name
		c.After = withoutMarks(c.After)

		switch {
		case slices.Contains(raced, name) && after[name] != nil: // it must be untouched
		case c.IsRecreated && r.isRecreated(name):
			all = append(all, differences(nil, []change.Change{c}, map[string]*unstructured.Unstructured{name: after[name]}, true)...)
			delete(before, name)
			delete(after, name)
		case c.IsRecreated:
			all = append(all, name+": forecast to be re-created, but is not")
		default:
			inPlace = append(inPlace, c)
		}
	}

	for name := range before {
		if r.isRecreated(name) {
			all = append(all, name+": re-created, but not forecast to be")
		}
	}

	return append(all, differences(before, inPlace, after, isSimulated)...)
}

// withoutMarks removes the name of the Kustomization or Application, which no forecast knows for a new object. It accepts nil.
func withoutMarks(o *unstructured.Unstructured) *unstructured.Unstructured {
	if o == nil {
		return nil
	}

	o = o.DeepCopy()
	unstructured.RemoveNestedField(o.Object, "metadata", "labels", "kustomize.toolkit.fluxcd.io/name")
	unstructured.RemoveNestedField(o.Object, "metadata", "labels", "kustomize.toolkit.fluxcd.io/namespace")
	unstructured.RemoveNestedField(o.Object, "metadata", "annotations", "argocd.argoproj.io/tracking-id")

	return o
}

func (j *gitOpsJudge) state(t *testing.T, namespace string) map[string]*unstructured.Unstructured {
	all := j.objects(t, namespace)
	for _, o := range parseObjects(t, j.Kubectl(t, "get", "namespace/"+namespace, "rolebinding/team", "--ignore-not-found", "-n", namespace, "-o", "json")) {
		if o.GetDeletionTimestamp() == nil {
			all[o.GetKind()+" "+o.GetName()] = o
		}
	}

	for name, o := range all {
		all[name] = withoutMarks(o)
	}
	return all
}

func (j *gitOpsJudge) sync(t *testing.T, namespace, text, previous string) (said string, isRejected bool) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "new.yaml"), []byte(text), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "previous.yaml"), []byte(previous), 0o600))

	cmd := exec.CommandContext(t.Context(), j.binary, string(j.tool), namespace, "new.yaml", "previous.yaml")
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "KUBECONFIG=" + j.Kubeconfig()}

	out, err := cmd.CombinedOutput()
	if exit, hasExited := errors.AsType[*exec.ExitError](err); hasExited && exit.ExitCode() == 1 {
		return string(out), true
	} else if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	return string(out), false
}

// proposeWithBase leaves the tool to be inferred.
func proposeWithBase(t *testing.T, env *views.Env, namespace string, h upgradeHistory) *forecast.Plan {
	files, err := manifests.ReadStream("upgrade", strings.NewReader(h.upgraded))
	must(t, err)
	base, err := manifests.ReadStream("installation", strings.NewReader(h.installed))
	must(t, err)

	proposer, err := env.NewProposer(t.Context(), files, namespace, applier.Hints{})
	must(t, err)
	proposer.Base = &manifests.Input{Manifests: base}

	plan, err := proposer.Propose(t.Context(), files)
	must(t, err)

	return plan
}

func testGitOps(t *testing.T, judge *applierJudge) {
	binary := buildGitOps(t)

	for _, tool := range []applier.Name{applier.Flux, applier.ArgoCD} {
		j := &gitOpsJudge{applierJudge: judge, tool: tool, binary: binary, seen: map[string]int{}}

		for seed := *firstHistory; seed < *firstHistory+*gitOpsHistories; seed++ {
			t.Run(fmt.Sprint(seed, "-", tool), func(t *testing.T) { j.play(t, seed) })
		}
		t.Logf("%s, of %d histories: %v", tool, *gitOpsHistories, j.seen)
	}
}

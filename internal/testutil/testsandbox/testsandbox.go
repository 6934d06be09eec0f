// Package testsandbox connects fathom's packages to a sandbox, for tests that do not run the whole program.
package testsandbox

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"fathom/actions"
	"fathom/actions/journal"
	kubeactions "fathom/actions/kube"
	"fathom/actions/registry"
	"fathom/cluster"
	"fathom/internal/testutil/testcluster"
)

// Options returns what reaches the etcd of a sandbox by its ETCDCTL_ variables, and its API server unless kubeconfig is empty.
// Of two values of a variable, the later one counts.
func Options(t testing.TB, kubeconfig string, etcdEnv ...string) cluster.Options {
	env := map[string]string{}
	for _, kv := range etcdEnv {
		k, v, _ := strings.Cut(kv, "=")
		env[k] = v
	}
	o := cluster.Options{Etcd: cluster.EtcdOptions{HostRoot: t.TempDir(), Env: func(k string) string { return env[k] }}}
	if kubeconfig != "" {
		o.Flags = genericclioptions.NewConfigFlags(false)
		o.Flags.KubeConfig = &kubeconfig
	}
	return o
}

// Open connects until the test ends.
func Open(t testing.TB, o cluster.Options) *cluster.Cluster {
	t.Helper()
	c, err := cluster.Open(o)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// Config returns the cluster admin's configuration, for clients that are independent of fathom.
func Config(t testing.TB, c *testcluster.Cluster) *rest.Config {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig())
	must(t, err)
	config.QPS = -1
	return config
}

// Runner runs actions as the dialog does, with a journal of its own.
type Runner struct {
	*actions.Runner
	Cluster *cluster.Cluster

	t       testing.TB
	journal *journal.Journal
	said    map[string]actions.Preview // the last preview, by UID; the next action does exactly that
}

// NewRunner returns a runner on a connection of its own.
func NewRunner(t testing.TB, o cluster.Options) *Runner {
	t.Helper()
	c, j := Open(t, o), journal.New(filepath.Join(t.TempDir(), "fathom", "journal.jsonl"))
	return &Runner{Runner: actions.NewRunner(c, j, "integration", registry.Known()), Cluster: c, t: t, journal: j}
}

// Action returns the action with an ID.
func (r *Runner) Action(id string) actions.Action {
	r.t.Helper()
	a, ok := registry.Lookup(id)
	if !ok {
		r.t.Fatalf("no action %s", id)
	}
	return a
}

// Previewed returns the text of a preview.
func (r *Runner) Previewed(id, input string, t actions.Target) string {
	r.t.Helper()
	p, err := r.Preview(r.t.Context(), r.Action(id), t, input)
	must(r.t, err)
	r.said = map[string]actions.Preview{t.UID: p}
	return strings.Join(p.Lines, "\n")
}

// Act confirms and runs the action with an ID.
func (r *Runner) Act(id, input string, t actions.Target) actions.Outcome {
	r.t.Helper()
	return r.RunAction(r.Action(id), input, t)
}

// RunAction confirms and runs an action.
func (r *Runner) RunAction(a actions.Action, input string, t actions.Target) actions.Outcome {
	r.t.Helper()
	c, err := r.Confirm(a, input, t)
	must(r.t, err)
	if p, ok := r.said[t.UID]; ok {
		c.Previewed(t, p)
	}
	r.said = nil
	return r.Run(context.Background(), c, nil)[0]
}

// Journalled verifies the journal.
func (r *Runner) Journalled() journal.Report {
	r.t.Helper()
	rep, err := journal.Verify(r.t.Context(), r.journal.Path())
	must(r.t, err)
	if !rep.OK() {
		r.t.Fatalf("the journal does not verify: %+v", rep)
	}
	return rep
}

// JournalText returns the journal's file.
func (r *Runner) JournalText() string {
	r.t.Helper()
	b, err := os.ReadFile(r.journal.Path())
	must(r.t, err)
	return string(b)
}

// takeBack undoes an action from the journal.
func (r *Runner) takeBack(o actions.Outcome) (actions.Outcome, error) {
	r.t.Helper()
	all, err := r.Past(r.t.Context(), 1000)
	must(r.t, err)
	i := slices.IndexFunc(all, func(p actions.Past) bool { return p.AuditID == o.AuditID })
	if i < 0 {
		r.t.Fatalf("the journal does not show %+v", o)
	}
	u, err := r.Undo(all[i])
	if err != nil {
		return actions.Outcome{}, err
	}
	a, target, input, err := kubeactions.Back(u, nil)
	if err != nil {
		return actions.Outcome{}, err
	}
	return r.RunAction(a, input, target), nil
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

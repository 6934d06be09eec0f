package actions

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/internal/config/settings"
)

// rig is a runner with real clients. It runs actions as the dialog does.
type rig struct {
	*Runner
	t       testing.TB
	known   Set
	cluster *cluster.Cluster
	journal *journal.Journal
	secrets map[string]string  // what the user knows for an undo
	said    map[string]Preview // the last preview, by UID; the next action does exactly that
}

// servers are what a rig is connected to.
type servers struct {
	api      *fakeAPI
	etcd     *fakeEtcd
	readOnly bool
}

// openRig returns a rig for these actions.
func openRig(t *testing.T, s servers, known Set) *rig {
	t.Helper()
	o := cluster.Options{ReadOnly: s.readOnly, Flags: genericclioptions.NewConfigFlags(false)}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if s.api != nil {
		config := strings.ReplaceAll(`{"apiVersion":"v1","kind":"Config","current-context":"admin@prod",
			"contexts":[{"name":"admin@prod","context":{"cluster":"prod","user":"admin"}}],
			"clusters":[{"name":"prod","cluster":{"server":"URL"}}],"users":[{"name":"admin","user":{"token":"t"}}]}`, "URL", s.api.server.URL)
		must(t, os.WriteFile(kubeconfig, []byte(config), 0o600))
		o.Flags.KubeConfig = &kubeconfig
	}
	o.Etcd = cluster.EtcdOptions{Env: func(string) string { return "" }, HostRoot: t.TempDir(), Disabled: s.etcd == nil, Why: "not in this test"}
	if s.etcd != nil {
		o.Etcd.Endpoints = s.etcd.endpoints()
	}
	r := connectRig(t, o, known)
	r.VerifyFor = 300 * time.Millisecond // a busy machine takes 50 for one look
	return r
}

// connectRig returns a rig for any cluster, with a journal of its own.
func connectRig(t testing.TB, o cluster.Options, known Set) *rig {
	t.Helper()
	c, err := cluster.Open(o)
	must(t, err)
	t.Cleanup(c.Close)
	j := journal.New(filepath.Join(t.TempDir(), "fathom", "journal.jsonl"))
	return &rig{Runner: NewRunner(c, j, "test", known), known: known, t: t, cluster: c, journal: j}
}

// act confirms and runs an action on one target.
func (r *rig) act(id, input string, targets ...Target) Outcome {
	r.t.Helper()
	return r.runAll(r.action(id), input, targets...)[0]
}

// action returns the action with an ID.
func (r *rig) action(id string) Action {
	r.t.Helper()
	a, ok := r.known.Lookup(id)
	if !ok {
		r.t.Fatalf("no action %s", id)
	}
	return a
}

// runAll confirms and runs an action.
func (r *rig) runAll(a Action, input string, targets ...Target) []Outcome {
	r.t.Helper()
	c, err := r.Confirm(a, input, targets...)
	must(r.t, err)
	for _, t := range targets {
		if p, ok := r.said[t.UID]; ok {
			c.Previewed(t, p)
		}
	}
	r.said = nil
	return r.Run(context.Background(), c, nil)
}

// preview returns the lines of a preview, joined.
func (r *rig) preview(id, input string, t Target) string {
	r.t.Helper()
	p, err := r.Preview(r.t.Context(), r.action(id), t, input)
	must(r.t, err)
	r.said = map[string]Preview{t.UID: p}
	return strings.Join(p.Lines, "\n")
}

// journalled returns the report for the journal, which must be intact.
func (r *rig) journalled() journal.Report {
	r.t.Helper()
	rep, err := journal.Verify(r.t.Context(), r.journal.Path())
	must(r.t, err)
	if !rep.OK() {
		r.t.Fatalf("the journal does not verify: %+v", rep)
	}
	return rep
}

// journalText returns the journal's file.
func (r *rig) journalText() string {
	r.t.Helper()
	b, err := os.ReadFile(r.journal.Path())
	must(r.t, err)
	return string(b)
}

// must ends the test if there is an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantContains fails the test for each part that a text lacks.
func wantContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("%q does not contain %q", text, p)
		}
	}
}

// eventually polls until ok returns true or the time is over.
func eventually(t *testing.T, what string, ok func(ctx context.Context) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for !ok(ctx) {
		select {
		case <-ctx.Done():
			t.Fatalf("never seen: %s", what)
		case <-tick.C:
		}
	}
}

// inputOf returns a valid input for an action.
// inputOf returns a valid input for an action.
func inputOf(a Action) string {
	if a.Input == nil {
		return ""
	}
	return cmp.Or(a.Input.Example, "5")
}

// restrict reads rules as a user writes them.
func (r *rig) restrict(locked bool, rules string) []settings.Rule {
	r.t.Helper()
	f, err := settings.Parse("config.yaml", []byte("contexts: {prod: {rules: ["+rules+"]}}"))
	must(r.t, err)
	r.Restrict(Restrictions{Locked: locked, Rules: f.Contexts[0].Value.Rules})
	return f.Contexts[0].Value.Rules
}

// kept returns what was kept to take back an outcome.
func (r *rig) kept(o Outcome) (*Undo, error) {
	r.t.Helper()
	all, err := r.Past(r.t.Context(), 1000)
	must(r.t, err)
	i := slices.IndexFunc(all, func(p Past) bool { return p.AuditID == o.AuditID })
	if i < 0 {
		r.t.Fatalf("the journal does not show %+v", o)
	}
	return r.Undo(all[i])
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	xterm "github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"fathom/analysis/audit"
	"fathom/analysis/audit/report"
	"fathom/cmd/fathom/app"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/views"
	auditview "fathom/views/kube/audit"
	"fathom/watchers/host"
	"fathom/watchers/stored"
)

type auditFlags struct {
	out, to, since, exceptions        string
	secrets, all, printRole, fullRole bool
	gate                              gate
	timeout                           time.Duration
}

func newAudit(f *flags) *cobra.Command {
	a := auditFlags{gate: gate{isReport: true}}
	cmd := &cobra.Command{
		Use: "audit", Short: "Report on security, production readiness and upgrade blockers", Args: noArgs,
		Long: `Audit the cluster and write a report to standard output. Always read-only.
Each check is reported as pass, fail, unknown, not applicable, or accepted (by an
exception). There is no score. With -n, only namespace-level checks run.

Exits 3 if a result matches --fail-on or --fail-on-unknown. Otherwise exits 1 if
a server error or a timeout left the audit incomplete, or pods are forbidden.`,
		Example: `  # Write an HTML report, and log every request sent
  fathom audit -o html --request-log requests.jsonl >audit.html

  # Export one namespace's results to a spreadsheet
  fathom audit -n shop -o csv >audit.csv

  # Audit an etcd snapshot, including encryption at rest
  fathom audit --source backup.db --read-secrets

  # Fail a CI job on critical findings before an upgrade
  fathom audit --to 1.37 --exceptions exceptions.yaml --fail-on critical

  # Compare with an earlier report written with -o json
  fathom audit --since last.json

  # Create the minimal ClusterRole for an auditor
  fathom audit --print-role | kubectl apply -f -`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.printRole || a.fullRole {
				return printRole(a.fullRole)
			}
			f.readOnly = true
			return withinTimeout(cmd, a.timeout, overtime, func(ctx context.Context) error { return runAudit(ctx, f, a) })
		},
	}
	outputFlag(cmd, &a.out, report.Formats...)
	fl := cmd.Flags()
	fl.StringVar(&a.to, "to", "", "target Kubernetes version, such as 1.37 (default: the next minor version)")
	a.gate.addFailOn(fl, "a failed check")
	a.gate.addFailOnUnknown(fl, "a result")
	fl.StringVar(&a.since, "since", "", "show findings that are new or fixed since this earlier JSON report")
	fl.StringVar(&a.exceptions, "exceptions", "", "YAML file of accepted findings, each with a reason and an expiry date")
	fl.BoolVar(&a.secrets, "read-secrets", false, "read Secrets to check Helm releases, TLS certificates, and encryption in etcd and backups (etcd reads bypass the audit log)")
	fl.BoolVar(&a.all, "all", false, "list every result in table and Markdown output, including system components")
	fl.BoolVar(&a.printRole, "print-role", false, "print the minimal ClusterRole for an audit and exit")
	fl.BoolVar(&a.fullRole, "full-role", false, "like --print-role, plus Secrets and nodes/proxy (which allows exec into containers)")
	fl.DurationVar(&a.timeout, "timeout", 10*time.Minute, "time limit for the audit")
	fl.StringVar(&f.workDir, "work-dir", "", workDirUsage)
	f.addSource(fl, stored.API)
	_ = fl.MarkHidden("encryption-config") // read-only mode refuses it
	return cmd
}

func printRole(full bool) error {
	text, err := yaml.Marshal(audit.Role(full))
	if full {
		fmt.Fprintln(os.Stderr, "fathom: "+audit.RoleWarning)
		fmt.Fprintln(stdout, "# "+audit.RoleWarning)
	}
	fmt.Fprint(stdout, string(text))
	return err
}

// read checks the flags and reads their files, before anything is sent.
func (a auditFlags) read() (o audit.Options, earlier *audit.Report, err error) {
	if o.Secrets = a.secrets; a.to != "" {
		if o.To, err = audit.ParseRelease(a.to); err != nil {
			return o, nil, usageError{fmt.Errorf("--to: %w", err)}
		}
	}
	if a.exceptions != "" {
		if o.Exceptions, err = audit.ReadExceptions(a.exceptions); err != nil {
			return o, nil, fmt.Errorf("--exceptions: %w", err)
		}
	}
	if a.since != "" {
		if earlier, err = audit.ReadReport(a.since); err != nil {
			return o, nil, fmt.Errorf("--since: %w", err)
		}
	}
	return o, earlier, nil
}

func runAudit(ctx context.Context, f *flags, a auditFlags) error {
	o, earlier, err := a.read()
	if err != nil {
		return err
	}
	r, err := auditOnce(ctx, f, o)
	if err != nil {
		return err
	}
	var uncompared error
	if earlier != nil {
		if err := r.Compare(earlier); err != nil {
			uncompared = fmt.Errorf("--since: %w", err)
		}
	}
	if err := cmp.Or(report.Write(stdout, r, a.out, report.Options{All: a.all, Wrap: wrapper()}), uncompared); err != nil {
		return err
	}

	if len(r.Gaps) > 0 {
		fmt.Fprintln(os.Stderr, "fathom: the audit is incomplete: "+audit.Clean(coverage.Describe(r.Gaps)))
	}

	return a.gate.end(a.answerOf(r))
}

func (a auditFlags) answerOf(r *audit.Report) (found answer) {
	found.found, found.unknown = r.Severities()
	found.isIncomplete = r.LacksPods() || r.ReadFailedBeyondKubelets()

	// Some API servers can never reach their kubelets. That only fails a run whose exit code vouches for the checks.
	if a.gate.isAskedFor() && r.ReadFailed() {
		found.isIncomplete = true
	}

	return found
}

// auditOnce connects, audits and disconnects, so that no request follows those that the report counts.
func auditOnce(ctx context.Context, f *flags, o audit.Options) (*audit.Report, error) {
	from, opened, err := f.objects("")
	if err != nil {
		return nil, err
	}
	from.Quiet = true
	c, err := f.open()
	if err != nil {
		return nil, err
	}
	if f.readsAPIServer() {
		_ = logInForCommand(ctx, c) // the reads report a failure
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	env, err := app.WireObjects(ctx, app.NewProcess(theme.New(theme.Options{NoColor: true}), version), c, from, func(p run.Panic) {
		cancel(fmt.Errorf("internal error in %s: panic of type %T", p.Name, p.Value))
	})
	if opened(); err != nil {
		return nil, err
	}
	warnOfUnreadFiles(env)
	warnOfForward(c)
	f.attachSample(env)
	var r *audit.Report
	o.Namespaces = given(c)
	if err = cmp.Or(env.Lacks(views.Objects), views.CheckNamespaces(cmp.Or(o.Namespaces, "default"))); err == nil {
		if !f.source.fromFile() {
			env.Backups = app.Backups(env.Group, c, f.backupDir, f.workDir)
		}
		t, p := auditview.Target(env), newProgress(os.Stderr)
		if h := host.Find(c); h != nil && h.Serves() {
			t.Host = h
		}
		o.Progress = func(doing string) { p.step(doing)(0, 0) }
		r, err = audit.Run(ctx, t, o)
		p.end()
	}
	if env.Close(); err != nil {
		return nil, err
	}
	r.Fathom, r.Who.Account = version, audit.Clean(account())
	if f.requests != nil {
		r.Requests.Log = audit.Clean(f.requests.Path())
		r.Requests.Seq, r.Requests.Hash, err = f.requests.Head()
	}
	r.Requests.Kinds, r.Requests.Refused = c.Guard().Kinds(), int(c.Guard().Counts().Refused)
	for _, n := range r.Requests.Kinds {
		r.Requests.Sent += n
	}
	return r, err
}

// wrapper returns how lines are broken for a terminal, or nil for a pipe.
func wrapper() func(text string, indent int) []string {
	width, _, err := xterm.GetSize(os.Stdout.Fd())
	if err != nil || width < 50 {
		return nil
	}
	return func(text string, indent int) (lines []string) {
		for _, l := range draw.Wrap(text, width-indent-1) {
			lines = append(lines, l.String())
		}
		return lines
	}
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"fathom/analysis/forecast"
	"fathom/cmd/fathom/app"
	"fathom/internal/finding"
	"fathom/internal/manifests"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/views"
	"fathom/watchers/stored"
)

type forecastFlags struct {
	out, failOn            string
	files                  []string
	deletes, failOnUnknown bool
	isRecursive            bool
	timeout                time.Duration
}

func newForecast(f *flags) *cobra.Command {
	var o forecastFlags

	cmd := &cobra.Command{
		Use: "forecast -f FILE|DIR|-", Short: "Say what applying or deleting manifests would break", Args: noArgs,
		Long: `Run the diagnosis on the cluster as it would be after a change, and report the new
faults, data loss, and the audit checks that pod templates would newly fail.
Sends only reads and dry runs. Without findings, a change can still do harm: the
output says what was not checked.

Exits 3 if a finding matches --fail-on or --fail-on-unknown. Otherwise exits 1 if
the forecast could not run, or if a server error or timeout left it incomplete.`,
		Example: `  # Before kubectl apply
  fathom forecast -f k8s/ -n shop

  # Fail a pull request, with a report for its comment
  helm template shop ./chart -n shop | fathom forecast -n shop -f - -o markdown --fail-on warning

  # Before kubectl delete
  fathom forecast --delete -f settings.yaml`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			files, err := o.read(cmd.Context(), f, cmd.InOrStdin())
			if err != nil {
				return err
			}

			f.noEtcd = f.noEtcd || f.source.name == ""
			return withinTimeout(cmd, o.timeout, overtime, func(ctx context.Context) error { return o.run(ctx, f, files) })
		},
	}

	outputFlag(cmd, &o.out, "text", "json", "markdown")
	fl := cmd.Flags()
	fl.StringArrayVarP(&o.files, "filename", "f", nil, "manifests in a file, a directory, or - for standard input")
	fl.BoolVarP(&o.isRecursive, "recursive", "R", false, recursiveUsage)
	fl.BoolVar(&o.deletes, "delete", false, "forecast the deletion of the objects")
	fl.Var(oneOf{&o.failOn, severities}, "fail-on", "exit with code 3 on a finding of this severity or higher: info, warning, critical")
	fl.BoolVar(&o.failOnUnknown, "fail-on-unknown", false, "exit with code 3 if a finding is unknown; with --fail-on, only from that severity")
	fl.DurationVar(&o.timeout, "timeout", 10*time.Minute, "time limit for the forecast")
	fl.StringVar(&f.workDir, "work-dir", "", workDirUsage)
	f.addSource(fl, stored.API)

	return cmd
}

func (o forecastFlags) read(ctx context.Context, f *flags, stdin io.Reader) ([]manifests.Manifest, error) {
	switch {
	case len(o.files) == 0:
		return nil, usageError{errors.New("forecast requires -f, for example fathom forecast -f k8s/")}
	case f.source.name == "-" && slices.Contains(o.files, "-"):
		return nil, usageError{errors.New("-f and --source cannot both read standard input")}
	}

	input, err := readManifests(ctx, manifests.Source{Paths: o.files, IsRecursive: o.isRecursive, Stdin: stdin})
	return input.Manifests, err
}

func (o forecastFlags) run(ctx context.Context, f *flags, files []manifests.Manifest) error {
	from, opened, err := f.objects("")
	if err != nil {
		return err
	}

	c, err := f.open()
	if err != nil {
		return err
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
		return err
	}
	defer env.Close()

	if warnOfUnreadFiles(env); env.Lacks(views.Objects) != nil {
		return env.Lacks(views.Objects)
	}

	report, err := forecastFiles(ctx, env, files, cmp.Or(c.Identity().Namespace, "default"), o.deletes)
	if err != nil {
		return err
	}

	return cmp.Or(report.write(stdout, o.out), o.exitCodeOf(report.result))
}

func (o forecastFlags) exitCodeOf(result *forecast.Result) error {
	least := finding.Severity(max(0, slices.Index(severities, o.failOn)))

	for _, found := range result.Findings {
		isAsked := found.IsUnknown() && o.failOnUnknown || !found.IsUnknown() && o.failOn != ""
		if isAsked && found.Severity >= least {
			return exitFindings
		}
	}

	if result.IsIncomplete {
		return exitCode(exitFailed)
	}
	return nil
}

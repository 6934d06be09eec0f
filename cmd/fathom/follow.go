package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"fathom/analysis/rollout"
	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/run"
	"fathom/theme"
)

type followFlags struct {
	isRecursive            bool
	out, selector, release string
	failOn                 string
	files, images          []string
	settle, timeout        time.Duration
}

func newFollow(f *flags) *cobra.Command {
	var o followFlags

	cmd := &cobra.Command{
		Use: "follow [TYPE/NAME...]", Short: "Follow a rollout or a Job to its end, and name the cause of a failure",
		Long: `Follow Deployments, StatefulSets, DaemonSets, ReplicaSets and Jobs. Always read-only.
A rollout is complete when its pods are updated and stable, and its Services and
routes have no new fault. A cause is printed at once, and fails the rollout only
if it will not pass by itself or has persisted. What the forecast would have said
of the change is a warning, as is a fault of any other object of -f or --release.

Exits 0 if all are complete, 3 if one has failed or was paused, superseded or
deleted, 1 if one could not be read, and 4 after --timeout.`,
		Example: `  # Follow what was just applied
  kubectl apply -f k8s/ && fathom follow -f k8s/

  # Wait until a GitOps controller has set an image, then follow it
  fathom follow deployment/web -n shop --image shop/web:1.4.2

  # Follow a Helm release, as JSON lines
  fathom follow --release shop -n shop -o json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			wanted, err := o.parse(cmd.Context(), args, cmd.InOrStdin())
			if err != nil {
				return err
			}

			f.readOnly, f.noEtcd = true, true
			return untilSignal(cmd.Context(), func(ctx context.Context) error { return o.follow(ctx, f, wanted) })
		},
	}

	outputFlag(cmd, &o.out, "text", "json")
	fl := cmd.Flags()
	fl.VarP(selectorList{(*commaList)(&o.selector)}, "selector", "l", "follow the workloads and Jobs with these labels")
	fl.StringArrayVarP(&o.files, "filename", "f", nil, "follow those in a file, a directory, or - for standard input")
	fl.BoolVarP(&o.isRecursive, "recursive", "R", false, recursiveUsage)
	fl.StringVar(&o.release, "release", "", "follow a Helm release and its workloads")
	fl.StringArrayVar(&o.images, "image", nil, "first wait until the pod template has this image")
	fl.Var(oneOf{&o.failOn, []string{"warning"}}, "fail-on", "with warning, also exit with code 3 if a rollout has one")
	fl.DurationVar(&o.settle, "settle", rollout.DefaultSettle, "how long the updated pods have to be stable")
	fl.DurationVar(&o.timeout, "timeout", 15*time.Minute, "time limit for the rollout")

	return cmd
}

func (o followFlags) follow(ctx context.Context, f *flags, wanted wantedTargets) error {
	c, err := f.open()
	if err != nil {
		return err
	}
	if err := logInForCommand(ctx, c); err != nil {
		c.Close()
		return err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	env, err := app.WireObjects(ctx, app.NewProcess(theme.New(theme.Options{NoColor: true}), version), c, app.Source{}, func(p run.Panic) {
		cancel(fmt.Errorf("internal error in %s: panic of type %T", p.Name, p.Value))
	})
	if err != nil {
		return err
	}
	defer env.Close()

	if env.Hub == nil {
		return errors.New("follow requires an API server: pass --kubeconfig or --context")
	}

	inTime, stop := context.WithTimeout(ctx, o.timeout)
	defer stop()

	if err := c.AwaitLogin(inTime); err != nil { // without a terminal, the plugin has not run yet
		return errors.New(cluster.Explain(err))
	}

	// As in kubectl, a name is in one namespace, whatever the configuration's all-namespaces says.
	namespace := cmp.Or(c.Identity().Namespace, "default")
	selection := namespace
	if f.config.given["all-namespaces"] == "true" {
		selection = ""
	}

	batch, err := o.resolve(inTime, env.Hub, wanted, namespace, selection)
	if err != nil {
		return err
	}

	printer := &stepPrinter{out: stdout, asJSON: o.out == "json", began: time.Now()}
	summary := batch.Follow(inTime, env.Diagnosis(), o.settle, printer.print)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	printer.printSummary(summary)
	return o.exitCodeOf(summary)
}

func (o followFlags) exitCodeOf(summary rollout.Summary) error {
	var outcomes []rollout.Outcome
	for _, end := range summary.Ends {
		outcomes = append(outcomes, end.Outcome)
	}

	if o.failOn != "" && len(summary.Warnings) > 0 {
		return exitCode(exitBad)
	}
	return exitCodeOfOutcomes(outcomes)
}

// exitCodeOfOutcomes puts what is known to have gone wrong before what is not known.
func exitCodeOfOutcomes(all []rollout.Outcome) error {
	hasEndedBadly := func(o rollout.Outcome) bool {
		return o != rollout.Complete && o != rollout.Unknown && o != rollout.TimedOut
	}

	switch {
	case slices.ContainsFunc(all, hasEndedBadly):
		return exitCode(exitBad)
	case slices.Contains(all, rollout.Unknown):
		return exitCode(exitFailed)
	case slices.Contains(all, rollout.TimedOut):
		return exitCode(exitTimedOut)
	default:
		return nil
	}
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	files, images          []string
	settle, timeout        time.Duration
	gate                   gate
}

func newFollow(f *flags) *cobra.Command {
	var o followFlags

	cmd := &cobra.Command{
		Use: "follow [TYPE/NAME...]", Short: "Follow a rollout or a Job to its end, and name the cause of a failure",
		Long: `Follow Deployments, StatefulSets, DaemonSets, ReplicaSets and Jobs. Always read-only.
A rollout is complete when its pods are updated and stable, and its Services and
routes have no new fault. A cause is printed at once, and fails the rollout only
if it will not pass by itself or has persisted. Then the change is compared
with what it has replaced, and the other objects of -f or --release are judged.

Exits 3 if the change has caused a fault, or if a rollout has failed or was
paused, superseded or deleted; 1 if an object is missing or cannot be read; and
4 after --timeout. Older faults do not count. The kinds that the role view may
not read are unknown, and named in the last line.`,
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
	o.gate.addFailOn(fl, "a fault that the change has caused,")
	o.gate.addFailOnUnknown(fl, "a verdict")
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

	concluded := o.gate.judge(answerOfRollouts(summary))
	printer.print(o.gate.resultOfRollouts(summary, concluded))

	return o.gate.exit(concluded)
}

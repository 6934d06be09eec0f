package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	xterm "github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/backup"
	"fathom/backup/recovery"
	"fathom/backup/snapfile"
	"fathom/cmd/fathom/app"
	"fathom/internal/safe"
	"fathom/ui/draw"
	"fathom/views"
	"fathom/watchers/host"
)

func newRecover(f *flags) *cobra.Command {
	var onlyPlan bool
	cmd := &cobra.Command{
		Use: "recover [SNAPSHOT]", Short: "Bring etcd back on this control-plane node, by the way that loses least",
		Long: `recover looks at this kubeadm node and chooses the way back that loses least: replace a member while the quorum holds, make a
new cluster from the survivor, or restore a snapshot. It says what will be lost, and waits until you type the node's name.

It carries out the steps of this node, and prints the commands for the others. The old data is moved aside, never deleted. If it
is interrupted, run it again. Without SNAPSHOT, a restore takes the newest in --backup-dir.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return oneFile(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return untilSignal(cmd.Context(), func(ctx context.Context) error { return recoverNode(ctx, f, strings.Join(args, ""), onlyPlan) })
		},
	}
	cmd.Flags().BoolVar(&onlyPlan, "plan", false, "only print the way back, with its commands")
	cmd.Flags().StringVar(&f.workDir, "work-dir", "", "where a snapshot is drilled and unpacked (default: the folder for temporary files)")
	return cmd
}

// recoverFlags returns the flags of the dashboard that count for a recovery, too.
func (f *flags) recoverFlags() (args []string) {
	if _, given := f.config.given["config"]; given {
		args = append(args, "--config="+f.config.file)
	}
	if f.requestLog != "" {
		args = append(args, "--request-log="+f.requestLog)
	}
	if f.workDir != "" {
		args = append(args, "--work-dir="+f.workDir)
	}
	return args
}

// say prints untrusted text.
func say(line string) { fmt.Fprintln(stdout, safe.String(line)) }

// sayWrapped prints untrusted text behind a label, wrapped if a terminal shows it.
func sayWrapped(label string, texts ...string) {
	const indent = 10
	width, _, err := xterm.GetSize(os.Stdout.Fd())
	for _, text := range slices.DeleteFunc(slices.Clone(texts), func(t string) bool { return t == "" }) {
		lines := []safe.Text{safe.String(text)}
		if err == nil && width > 3*indent {
			lines = draw.Wrap(text, width-indent-1)
		}
		for _, line := range lines {
			fmt.Fprintf(stdout, "%-*s%s\n", indent, label, line)
			label = ""
		}
	}
}

func recoverNode(ctx context.Context, f *flags, snapshot string, onlyPlan bool) error {
	if f.readOnly && !onlyPlan {
		return errors.New("read-only mode allows only fathom recover --plan")
	}
	if err := paths(&snapshot, &f.workDir); err != nil {
		return err
	}
	c, err := f.open()
	if err != nil {
		return err
	}
	defer c.Close()
	n := recovery.Node{Host: host.Find(c), Cluster: c, Worker: backup.Self(app.WorkerCommand), WorkDir: f.workDir}
	if n.Host == nil {
		return views.ErrNoHost
	}
	if err := (&views.Env{Cluster: c}).Lacks(views.Etcd); err != nil && n.Distribution == host.Kubeadm {
		return err
	}
	p, err := n.Unfinished()
	resumed := p != nil
	if named, _ := filepath.Abs(snapshot); resumed && snapshot != "" && named != p.Snapshot {
		return errors.New("a recovery without that file has begun: run fathom recover alone, and finish it or take it back first")
	}
	if err == nil && p == nil {
		files, _, _ := snapfile.List(f.backupDir) // without a folder, the plan asks for a file
		newest, _ := snapfile.Newest(files)
		p, err = n.Choose(ctx, snapshot, newest.Path)
	}
	if errors.Is(err, recovery.ErrNothing) {
		say("T" + err.Error()[1:])
		return nil
	} else if err != nil {
		return err
	}
	if printPlan(p, onlyPlan); onlyPlan {
		return nil
	}
	runner := actions.NewRunner(c, journal.Default(), version, nil)
	f.config.restrict(runner, c.Identity())
	if why := runner.Forbidden(actions.Recover, actions.Target{Resource: "etcd", Name: p.Node}); why != "" {
		return errors.New(why)
	}
	if err := journal.Default().Check(ctx); err != nil {
		return fmt.Errorf("no journal, no change: %w", err)
	}
	if !resumed && p.Way == recovery.Restore {
		if err := drillFirst(ctx, n, p.Snapshot); err != nil {
			return err
		}
	}
	user := recovery.User{Say: say, Typed: typedLines(), Journal: func(step string, do func() (string, error)) error { return runner.OnHost(ctx, p.Node, step, do) }}
	if err := confirmPlan(ctx, n, p, user, resumed); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if err := n.Run(ctx, p, user); err != nil {
		return err
	}
	say("")
	for _, line := range p.Afterwards() {
		say(line)
	}
	return nil
}

func printPlan(p *recovery.Plan, commands bool) {
	sayWrapped("Why", p.Why)
	sayWrapped("Way back", p.Does)
	sayWrapped("Lost", p.Loses)
	sayWrapped("Careful", p.Foreign, p.Careful)
	say("")
	for i, s := range p.Steps() {
		done := slices.Contains(p.Done, s.ID)
		if done {
			s.Title += " (done)"
		}
		if say(fmt.Sprintf("%2d. %s", i+1, s.Title)); done || !commands {
			continue
		}
		say("    As root on " + s.On + ":")
		for _, c := range s.Commands {
			say("      " + c.Line)
		}
		if s.Until != "" {
			say("    Wait until " + s.Until + ".")
		}
	}
	say("")
}

func drillFirst(ctx context.Context, n recovery.Node, file string) error {
	p := newProgress(os.Stderr)
	r, err := backup.Drill(ctx, backup.DrillOptions{File: file, Dir: n.WorkDir, Worker: n.Worker, Progress: func(step string, done, total int64) { p.step(step)(done, total) }})
	if p.end(); err != nil {
		return err
	}
	if r.Verdict != backup.Passed {
		return fmt.Errorf("nothing was changed, because %s has failed its drill: %s. Name another snapshot", file, r.Reason)
	}
	say(fmt.Sprintf("The snapshot has passed its drill: a member served its %d keys.", r.Inside.Keys))
	return nil
}

// confirmPlan asks for the node's name. A recovery that was interrupted can be turned around instead.
func confirmPlan(ctx context.Context, n recovery.Node, p *recovery.Plan, u recovery.User, resumed bool) error {
	question, answers := "Type "+p.Node+" to begin.", []string{p.Node}
	switch {
	case resumed && n.ReadRecovery() != nil && n.ReadRecovery().Running:
		return errors.New("another fathom recover is at work on this node")
	case resumed:
		on, back, note := n.Options(ctx, p)
		switch u.Say(strings.TrimSpace("This was interrupted at: " + p.Doing + ". " + note)); {
		case on && back:
			question, answers = "Type "+p.Node+" to go on, or back to put everything as it was.", append(answers, "back")
		case on:
			question = "Type " + p.Node + " to go on."
		default:
			question, answers = "Type back to take back what was begun.", []string{"back"}
		}
	case p.Foreign != "":
		if _, err := u.Ask(ctx, "To restore it all the same, type: another cluster", "another cluster"); err != nil {
			return err
		}
	}
	answer, err := u.Ask(ctx, question, answers...)
	p.Back = p.Back || answer == "back" && p.Node != "back"
	return err
}

// typedLines reads the standard input until the process ends.
func typedLines() <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- strings.TrimSpace(in.Text())
		}
	}()
	return lines
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"fathom/actions"
	etcdactions "fathom/actions/etcd"
	"fathom/actions/journal"
	"fathom/actions/registry"
	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/backup/worker"
	"fathom/cmd/fathom/app"
	"fathom/internal/private"
	"fathom/views"
)

func newSnapshot(f *flags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "snapshot", Short: "Save, inspect or test-restore an etcd snapshot",
		Long: `Save, inspect or test-restore an etcd snapshot. A snapshot contains all etcd
data, including Secrets.

Exit codes: 0 success, 1 command failed, 2 usage error, 3 snapshot failed
verification.`,
		Example: `  # Save a verified snapshot from a follower
  fathom snapshot save backup.db

  # Show its revision and verify its checksum
  fathom snapshot status backup.db

  # Test that it can be restored
  fathom snapshot drill backup.db`,
		RunE: func(*cobra.Command, []string) error {
			return usageError{errors.New("snapshot requires a subcommand: save, status or drill")}
		},
	}
	cmd.AddCommand(newSnapshotSave(f), newSnapshotStatus(), newSnapshotDrill(f))
	return cmd
}

// oneFile requires exactly one file as the argument.
func oneFile(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return usageError{fmt.Errorf("%s requires one file, got %d", cmd.CommandPath(), len(args))}
	}
	return nil
}

// snapshotCommand completes a command with the flags that all snapshot commands have. run gets the value of -o.
func snapshotCommand(cmd *cobra.Command, run func(ctx context.Context, args []string, out string) error) *cobra.Command {
	var out string
	outputFlag(cmd, &out, "table", "json")
	timeout := cmd.Flags().Duration("timeout", 24*time.Hour, "time limit; a large database on a slow disk can take many minutes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return within(cmd.Context(), *timeout, tidyUp, func(ctx context.Context) error { return run(ctx, args, out) })
	}
	return cmd
}

// tidyUp is how long a snapshot command may take to clean up: to delete incomplete files, and to write the outcome to
// the journal.
const tidyUp = actions.EndsWithin

func newSnapshotSave(f *flags) *cobra.Command {
	var member string
	var force bool
	cmd := snapshotCommand(&cobra.Command{
		Use: "save FILE", Short: "Save an etcd snapshot to a file or a directory",
		Example: `  # Save a verified snapshot from a follower
  fathom snapshot save backup.db

  # Save from a specific member, under a timestamped name
  fathom snapshot save --backup-dir /var/backups/etcd --member cp-2`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 { // the environment and the configuration have not been read yet
				return nil
			}
			return oneFile(cmd, args)
		},
	}, func(ctx context.Context, args []string, out string) error {
		file := f.backupDir
		if len(args) > 0 {
			file = args[0]
		} else if file == "" {
			return usageError{errors.New("fathom snapshot save requires a file or --backup-dir")}
		}
		return snapshotSave(ctx, f, file, member, force, out)
	})
	cmd.Flags().StringVar(&member, "member", "", "member to snapshot, by name, ID or client URL (default: a follower)")
	cmd.Flags().BoolVar(&force, "force", false, "overwrite an existing file once the new snapshot is complete")
	return cmd
}

func snapshotSave(ctx context.Context, f *flags, file, member string, force bool, out string) error {
	if err := paths(&file); err != nil {
		return err
	}
	c, err := f.open()
	if err != nil {
		return err
	}
	defer c.Close()
	if c.WantsForward() {
		if err := logInForCommand(ctx, c); err != nil {
			return err
		}
	}
	forwardEtcd(ctx, c)
	if err := (&views.Env{Cluster: c}).Lacks(views.Etcd); err != nil {
		return fmt.Errorf("cannot take a snapshot without an etcd connection: %w", err)
	}
	runner := actions.NewRunner(c, journal.Default(), version, nil)
	f.config.restrict(runner, c.Identity())
	a, _ := registry.Lookup(etcdactions.IDSnapshot)
	if d, err := runner.Preflight(ctx, a, actions.Target{}); err != nil {
		return fmt.Errorf("saving a snapshot: %w", err)
	} else if !d.Allowed {
		return fmt.Errorf("saving a snapshot: %s", d.Reason)
	}
	if st, err := os.Stat(file); err == nil && st.IsDir() {
		file = filepath.Join(file, snapfile.Name(c.Recognize(ctx).EtcdName(), time.Now()))
	}
	if file, err = filepath.Abs(file); err != nil {
		return fmt.Errorf("saving a snapshot: %w", err)
	}
	t, err := etcdactions.SnapshotMember(ctx, c, member)
	if err != nil {
		return fmt.Errorf("saving a snapshot: %w", err)
	}
	t.Detail[etcdactions.DetailForce] = fmt.Sprint(force)
	confirmed, err := runner.Confirm(a, file, t)
	if err != nil {
		return err
	}
	p := newProgress(os.Stderr)
	p.follow("saving from "+t.Name, func() (int64, int64) { return snapfile.Progress(file) })
	o := runner.Run(ctx, confirmed, nil)[0]
	p.end()
	if o.Status != actions.Done {
		return errors.New(o.Message)
	}
	st, err := readSnapshot(ctx, file, "", "verifying the snapshot")
	if err != nil {
		return fmt.Errorf("%s was saved, but could not be verified: %w", file, err)
	}
	return printStatus(savedStatus{Status: st, Member: t.Name, MemberID: t.UID}, out)
}

func newSnapshotStatus() *cobra.Command {
	var dir string
	cmd := snapshotCommand(&cobra.Command{
		Use: "status FILE", Short: "Show snapshot details and verify the checksum", Args: oneFile,
		Example: "  fathom snapshot status backup.db\n  fathom snapshot status backup.db.gz -o json",
	}, func(ctx context.Context, args []string, out string) error {
		st, err := readSnapshot(ctx, args[0], dir, "checking the SHA-256")
		if err != nil {
			return err
		}
		return printStatus(savedStatus{Status: st}, out)
	})
	cmd.Flags().StringVar(&dir, "work-dir", "", workDirUsage)
	return cmd
}

// paths replaces paths as the user has written them by the files that they mean.
func paths(all ...*string) (err error) {
	for _, path := range all {
		if *path, err = private.Path(*path); err != nil {
			return err
		}
	}
	return nil
}

// readSnapshot examines a snapshot in a worker process, because a damaged file can crash the process that opens it.
func readSnapshot(ctx context.Context, file, dir, step string) (backup.Status, error) {
	if err := paths(&file, &dir); err != nil {
		return backup.Status{}, err
	}
	p := newProgress(os.Stderr)
	defer p.end()
	return backup.Read(ctx, file, dir, func(file string) (backup.Inside, error) {
		return backup.Self(app.WorkerCommand).Inspect(ctx, file)
	}, p.step(step))
}

func newSnapshotDrill(f *flags) *cobra.Command {
	var dir string
	cmd := snapshotCommand(&cobra.Command{
		Use: "drill FILE", Short: "Test-restore a snapshot in a temporary directory", Args: oneFile,
		Long: `Restore a snapshot in a temporary directory, start an etcd member on it, and
compare that member with the file and with the live cluster.`,
		Example: "  fathom snapshot drill backup.db\n  fathom snapshot drill backup.db --work-dir /var/tmp -o json",
	}, func(ctx context.Context, args []string, out string) error {
		return snapshotDrill(ctx, f, args[0], dir, out)
	})
	cmd.Flags().StringVar(&dir, "work-dir", "", "scratch directory for the test restore (default: $TMPDIR or /tmp)")
	return cmd
}

func snapshotDrill(ctx context.Context, f *flags, file, dir, out string) error {
	if f.readOnly {
		return errors.New("drill: " + app.NoDrill)
	}
	if err := paths(&file, &dir); err != nil {
		return err
	}
	f.filesOnly = true
	c, err := f.open()
	if err != nil {
		return err
	}
	defer c.Close()
	p := newProgress(os.Stderr)
	r, err := backup.Drill(ctx, backup.DrillOptions{
		File: file, Live: c.Etcd(), Dir: dir, StateDir: f.stateDir, Worker: backup.Self(app.WorkerCommand),
		Progress: func(step string, done, total int64) { p.step(step)(done, total) },
	})
	p.end()
	if err != nil {
		return err
	}
	return printReport(r, out)
}

func newSnapshotWorker() *cobra.Command {
	return &cobra.Command{
		Use: app.WorkerCommand, Hidden: true, Args: noArgs, Short: "Open, restore and serve snapshots (internal)",
		RunE: func(*cobra.Command, []string) error { return worker.Main(os.Stdin, os.Stdout) },
	}
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/states"
	"fathom/watchers/dump"
)

// The exit codes of diff(1).
const (
	exitDifferent exitCode = 1
	exitTrouble   exitCode = 2
)

func newDiff(f *flags) *cobra.Command {
	var out string
	var unified bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "diff A [B]",
		Short: "Compare two states of a cluster, or two clusters",
		Long: `Compare two states. Each is a dump (- for stdin), an etcd snapshot, an etcd data
directory, an etcd revision, FILE@REVISION, a time such as 14:05 or 20m,
FILE@TIME, a context, or "now" (default for B).

Status, server-generated fields and objects that controllers recreate are
ignored. Secrets are masked. Objects not collected in a dump never count as
added or removed, and a dump's masked values are compared by length only.

Exit codes: 0 identical, 1 different, 2 comparison failed or incomplete.`,
		Example: `  # Show what restoring a backup would undo
  fathom diff backup.db

  # Show what changed in half an hour
  fathom diff 14:00 14:30

  # Compare a namespace in two contexts, with a diff of each object
  fathom diff staging production -n shop -u`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 {
				return usageError{errors.New("diff requires one or two sources, for example fathom diff backup.db now")}
			}
			if len(args) == 2 && args[0] == dump.Stdin && args[1] == dump.Stdin {
				return usageError{errors.New("only one source can be read from stdin: save the other to a file")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if unified && out != string(views.TableFormat) && out != string(views.WideFormat) {
				return usageError{errors.New("--unified cannot be used with -o " + out)}
			}
			f.filesOnly = len(args) == 2 && namesFile(args[0]) && namesFile(args[1])
			line := `\diff`
			for _, a := range args {
				line += " " + strconv.Quote(a)
			}
			err := withinTimeout(cmd, timeout, overtime, func(ctx context.Context) error {
				return printView(ctx, f, printing{line: line, format: views.Format(out), alone: true, then: func(p pane.Pane, w io.Writer) error {
					return endDiff(ctx, p.(*states.Diff), w, unified)
				}})
			})
			if _, coded := errors.AsType[exitCode](err); err != nil && !coded {
				fmt.Fprintln(os.Stderr, "fathom: "+safe.String(err.Error()).String())
				return exitTrouble
			}
			return err
		},
	}
	outputFlag(cmd, &out, string(views.TableFormat), string(views.WideFormat), string(views.JSONFormat), string(views.YAMLFormat))
	cmd.Flags().BoolVarP(&unified, "unified", "u", false, "also print a unified diff of each object")
	cmd.Flags().DurationVar(&timeout, "timeout", 10*time.Minute, "time limit for the command")
	cmd.Flags().StringVar(&f.workDir, "work-dir", "", workDirUsage)
	f.addEncryption(cmd.Flags())
	return cmd
}

// namesFile reports whether a state is FILE or FILE@REVISION.
func namesFile(state string) bool {
	exists := func(written string) bool {
		path, err := private.Path(written)
		if err == nil {
			_, err = os.Stat(path)
		}
		return err == nil
	}

	at := strings.LastIndexByte(state, '@')
	return state == dump.Stdin || exists(state) || at > 0 && exists(state[:at])
}

const workDirUsage = "scratch directory for decompressing snapshots (default: $TMPDIR or /tmp)"

// endDiff returns the exit code for what was printed.
func endDiff(ctx context.Context, p *states.Diff, w io.Writer, unified bool) error {
	if unified {
		if err := p.WriteAll(ctx, w); err != nil {
			return err
		}
	}
	switch differ, complete := p.Outcome(); {
	case !complete:
		return exitTrouble
	case differ:
		return exitDifferent
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"
	xterm "github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"fathom/backup/dumpfile"
	"fathom/backup/snapfile"
	"fathom/cluster"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/internal/safe"
	"fathom/views"
	"fathom/watchers"
)

// dumpOvertime is for completing the archive after --timeout.
const dumpOvertime = 30 * time.Second

func newDump(f *flags) *cobra.Command {
	options := dumpfile.Options{Version: version}
	var force bool
	var timeout time.Duration

	cmd := &cobra.Command{
		Use:   "dump FILE",
		Short: "Write the cluster's objects to an archive, with secrets masked",
		Long: `Read the cluster (or the namespaces given with -n) from the API server in
read-only mode, and write a tar.gz of JSON files for --source and fathom diff.
A dump is not a backup: secrets are masked and cannot be restored.
The command ends with a summary of what it masked and what to review.

Forbidden resources only cause a warning. After a server error or a timeout, the
archive is partial and the exit code is 1.`,
		Example: `  # Dump the whole cluster
  fathom dump before-upgrade.tar.gz

  # Dump two namespaces, with the last 200 log lines of each container
  fathom dump shop.tar.gz -n shop,data --logs 200

  # Dump for a vendor, without configuration values
  fathom dump support.tar.gz --strict`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "-" {
				return usageError{errors.New("dump requires one file name, for example fathom dump cluster.tar.gz")}
			}
			return checkDumpName(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if options.LogLines < 0 {
				return usageError{errors.New("--logs requires a number of lines, for example --logs 200")}
			}
			if !f.allNS && *f.kube.Namespace != "" {
				options.Selection = *f.kube.Namespace
				if err := views.CheckNamespaces(options.Selection); err != nil {
					return usageError{err}
				}
			}

			return withinTimeout(cmd, timeout, dumpOvertime, func(ctx context.Context) error {
				return runDump(ctx, f, args[0], force, options)
			})
		},
	}

	cmd.Flags().Int64Var(&options.LogLines, "logs", 0, "number of recent log lines to include per container, current and previous")
	cmd.Flags().BoolVar(&options.Strict, "strict", false,
		"also mask all ConfigMap values, literal environment values, arguments, and free-form strings of annotations and custom resources")
	cmd.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Minute, "time limit for the command")

	return cmd
}

// otherFormats are extensions that promise something other than a tar.gz.
var otherFormats = strings.Fields(".zip .7z .rar .tar .xz .txz .bz2 .tbz2 .zst .lz4 .json .yaml .yml .txt .db")

func checkDumpName(path string) error {
	name := strings.ToLower(path)
	extension := filepath.Ext(strings.TrimSuffix(name, ".gz"))

	if slices.Contains(otherFormats, extension) && !strings.HasSuffix(name, ".tar.gz") {
		return usageError{fmt.Errorf("%s has the wrong extension: a dump is a gzipped tar archive, so use .tar.gz or .tgz", path)}
	}
	return nil
}

func runDump(ctx context.Context, f *flags, path string, force bool, options dumpfile.Options) error {
	file, err := snapfile.CreateAs("a dump", path, force)
	if err != nil {
		return err
	}
	defer file.Abort()

	result, err := collectDump(ctx, f, file, options)
	if signal, ok := errors.AsType[signalled](context.Cause(ctx)); ok {
		err = signal
	}
	if err == nil && result.Objects == 0 && len(result.Gaps) > 0 {
		err = errors.New(coverage.Describe(result.Gaps) + "; use -n to select namespaces that you can read")
	}
	if err != nil {
		return fmt.Errorf("%s was not written: %w", path, err)
	}

	if err := file.Publish(); err != nil {
		return err
	}

	fmt.Fprintln(stdout, safe.Sprintf("Wrote %s (%s): %s, %s, %s.", path, figure.Bytes(file.Size()),
		figure.Plural(result.Objects, "object"), figure.Plural(result.Logs, "log"), figure.Plural(result.Kubelets, "kubelet configuration")))
	if len(result.Gaps) > 0 {
		fmt.Fprintln(os.Stderr, safe.String("fathom: the dump is incomplete: "+result.DescribeGaps()))
	}
	for _, warning := range result.Warnings() {
		fmt.Fprintln(os.Stderr, safe.String("fathom: warning: "+warning))
	}
	fmt.Fprintln(stdout, result.DescribeMasking(options))

	return gate{isReport: true}.end(answer{isIncomplete: slices.ContainsFunc(result.Gaps, coverage.Gap.Fails)})
}

func collectDump(ctx context.Context, f *flags, file *snapfile.Writer, options dumpfile.Options) (dumpfile.Result, error) {
	f.readOnly = true
	f.noEtcd = true

	c, err := f.open()
	if err != nil {
		return dumpfile.Result{}, err
	}
	defer c.Close()

	if c.Kube() == nil {
		return dumpfile.Result{}, errors.New("dump requires an API server: pass --kubeconfig or --context")
	}
	if err := logInForCommand(ctx, c); err != nil {
		return dumpfile.Result{}, err
	}
	if err := cluster.Reach(ctx, c); err != nil {
		return dumpfile.Result{}, err
	}

	group := run.NewGroup(ctx, nil)
	defer group.Stop()

	hub, err := watchers.NewHub(group, c.Kube().Config(), watchers.Options{Client: c.Kube().ClientFor, DeferHeartbeat: true})
	if err != nil {
		return dumpfile.Result{}, err
	}
	defer hub.Close()

	if xterm.IsTerminal(os.Stderr.Fd()) {
		options.Progress = showDumpProgress
		defer showDumpProgress("")
	}
	options.OwnNamespaces = watchers.Named(c.Identity().Namespace)

	return dumpfile.Write(ctx, file, hub, c.Kube().REST(), options)
}

func showDumpProgress(doing string) {
	const width = 70 // a line that wraps cannot be overwritten
	fmt.Fprint(os.Stderr, "\r"+ansi.Truncate(safe.String(doing).String(), width, "")+ansi.EraseLineRight)
}

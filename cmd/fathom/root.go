package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"fathom/actions/journal"
	"fathom/cluster"
	"fathom/cluster/credentials"
	"fathom/cmd/fathom/demo"
	"fathom/internal/config/remember"
	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/watchers"
	"fathom/watchers/stored"
	"fathom/watchers/thrift"
)

// flags contains the flags of all commands.
type flags struct {
	kube       *genericclioptions.ConfigFlags
	etcd       cluster.EtcdOptions
	noEtcd     bool
	readOnly   bool
	allNS      bool
	theme      string
	ascii      bool
	noColor    bool
	mouse      bool
	notify     string
	commands   []string
	contexts   []contextsFlag
	logins     credentials.Gate
	config     config
	fresh      bool
	pprof      string
	noSync     bool
	backupDir  string
	workDir    string
	source     sourceFlags
	record     recordFlags
	filesOnly  bool // the arguments are files, so the command needs no kubeconfig
	wantsDemo  bool
	demo       *demo.Demo // nil unless one was started
	prometheus string
	auditLog   auditLogFlag
	requestLog string
	requests   *journal.RequestLog // nil without a requestLog
	stateDir   string              // folder for fathom's own files, or "" if there is none; set by options
	log        *private.Log        // nil if there is none; set by options
}

func newRoot() *cobra.Command { return rootOf(newFlags()) }

func newFlags() *flags { return &flags{kube: genericclioptions.NewConfigFlags(true)} }

// rootOf is the command that sets these flags.
func rootOf(f *flags) *cobra.Command {
	root := &cobra.Command{
		Use:   "fathom [VIEW]",
		Short: "A terminal dashboard for Kubernetes and etcd",
		Long: `fathom is a terminal dashboard for Kubernetes and etcd: workloads, nodes, logs,
Raft members and keys. Press Ctrl-A to find a view or an action, and ? for keys.

Without VIEW, fathom opens the last view, or the dashboard on first use. The
namespace, sort order, columns and command history are saved per context.`,
		Example: `  fathom --demo                   # try it on sample data, without a cluster
  fathom pods -n shop             # open a view, as typed after ':'
  fathom -c keys                  # open the keys view, not the subcommand
  fathom members --read-only      # inspect etcd with all writes blocked
  fathom --source backup.db       # browse an etcd snapshot or a cluster dump
  fathom print pods -A -o csv     # export a view
  fathom audit -o html >a.html    # write a security report
  fathom doctor                   # check connectivity and permissions
  fathom host                     # diagnose this control-plane node`,
		Args:          cobra.ArbitraryArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       version,
		RunE: func(cmd *cobra.Command, args []string) error {
			args = f.auditLog.takeExpanded(args)
			if err := checkNotFile(args); err != nil {
				return err
			}
			f.warnOfStrayContext(args)
			if len(args) > 0 {
				f.commands = append([]string{strings.Join(args, " ")}, f.commands...)
			}
			if err := f.checkRecord(cmd.Flags()); err != nil {
				return usageError{err}
			}
			if f.record.headless {
				return recordHeadless(cmd.Context(), f)
			}

			err := dashboard(cmd.Context(), f)
			if _, unknown := errors.AsType[*pane.UnknownError](err); unknown && len(args) > 0 { // the user may have meant a command
				return usageError{err}
			}
			return err
		},
	}
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if cmd.Hidden || cmd.HasParent() && cmd.Parent().Hidden || cmd.Name() == "version" || cmd.Name() == "config" || cmd.Name() == "schema" { // config shows the file, even with a mistake in it
			return nil
		}
		if exitsSoon(cmd) {
			thrift.ExitsSoon()
		}
		if err := f.config.read(cmd); err != nil {
			return err
		}
		if err := f.config.checkTheme(f.theme); err != nil {
			return usageError{fmt.Errorf("--theme %s: %w", f.theme, err)}
		}
		if f.wantsDemo {
			if err := f.startDemo(cmd); err != nil {
				return err
			}
		}
		if cmd.HasParent() && cmd.Parent().Name() == "journal" { // it would make the log that it is to verify
			return nil
		}
		return f.openRequestLog()
	}
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "readonly" { // as in k9s
			name = "read-only"
		}
		return pflag.NormalizedName(name)
	})
	p := root.PersistentFlags()
	f.kube.AddFlags(p)
	p.StringSliceVar(&f.etcd.Endpoints, "etcd-endpoints", nil, "comma-separated etcd client URLs")
	p.StringVar(&f.etcd.CACert, "etcd-cacert", "", "CA file for verifying etcd server certificates")
	p.StringVar(&f.etcd.Cert, "etcd-cert", "", "client certificate for etcd")
	p.StringVar(&f.etcd.Key, "etcd-key", "", "client key for etcd")
	p.StringVar(&f.etcd.ServerName, "etcd-tls-server-name", "", "name to expect in etcd server certificates, as through a tunnel")
	p.BoolVar(&f.etcd.Forward, "etcd-forward", false, "read etcd through port-forwards; without --etcd-cert, only metrics and logs")
	p.StringVar(&f.etcd.Prefix, "etcd-prefix", "", "the API server's etcd key prefix (also FATHOM_ETCD_PREFIX; default: auto-detected)")
	p.StringSliceVar(&f.etcd.MetricsURLs, "etcd-metrics-urls", nil, "comma-separated etcd metrics URLs (default: from the static pod manifests, then the client URLs)")
	p.StringVar(&f.etcd.HostRoot, "host-root", "/", "mount point of the control-plane node's root filesystem, for etcd discovery and :host")
	p.BoolVar(&f.wantsDemo, "demo", false, "use a sample cluster with three temporary etcd members (dashboard, print and audit)")
	p.StringVar(&f.prometheus, "prometheus", "", "Prometheus for usage history and alerts: NAMESPACE/SERVICE:PORT[/PREFIX], or a URL")
	p.BoolVar(&f.noEtcd, "no-etcd", false, "do not discover or connect to etcd")
	p.StringVar(&f.backupDir, "backup-dir", "", "directory for etcd snapshots (also FATHOM_BACKUP_DIR)")
	p.BoolVar(&f.readOnly, "read-only", false, "block all requests that could modify the cluster")
	p.StringVar(&f.requestLog, "request-log", "", "log every request to this hash-chained file; check it with fathom journal verify (also FATHOM_REQUEST_LOG)")
	p.StringVar(&f.config.file, "config", defaultConfig(os.Getenv), "configuration file, or empty for none (also FATHOM_CONFIG); see fathom config")
	p.BoolVarP(&f.allNS, "all-namespaces", "A", false, "show all namespaces")
	fl := root.Flags()
	fl.StringArrayVarP(&f.commands, "command", "c", nil, "view to open, as typed after ':'; repeat for up to six panes side by side")
	fl.BoolVar(&f.fresh, "fresh", false, "reset this context's saved namespace, favourites, sort order, columns, last view and command history")
	fl.StringVar(&f.theme, "theme", "", "theme: "+strings.Join(theme.Names(), ", ")+", or a custom theme; on a light background use deep-light, not deep")
	fl.BoolVar(&f.ascii, "ascii", false, "use ASCII characters only")
	fl.BoolVar(&f.noColor, "no-color", false, "disable colour (also NO_COLOR)")
	fl.BoolVar(&f.mouse, "mouse", false, "enable mouse support (hold Shift to select text)")
	fl.Var(oneOf{&f.notify, views.NotifyModes}, "notify", "announce new critical faults and ended rollouts: off, bell or desktop")
	fl.BoolVar(&f.noSync, "no-sync-output", false, "disable synchronized output if your terminal renders it incorrectly (also FATHOM_NO_SYNC_OUTPUT=1)")
	fl.StringVar(&f.workDir, "work-dir", "", "scratch directory for restore drills and decompressing snapshots (default: $TMPDIR or /tmp)")
	fl.StringVar(&f.pprof, "pprof", "", "serve fathom's pprof profiles on a loopback address, 127.0.0.1:PORT (allowed with --read-only)")
	f.addSource(fl, stored.Auto)
	f.addContexts(fl)
	f.addAuditLog(fl)
	f.record.addTo(fl)
	root.AddCommand(newPrint(f), newFollow(f), newForecast(f), newDiff(f), newDump(f), newAudit(f), newDoctor(f), newVersion(), newKeys(f), newConfig(f), newJournal(), newSnapshot(f), newRecover(f), newSnapshotWorker(), newMan())
	addCompletions(root, f)
	root.AddCommand(newDemoMember())
	addHelp(root)
	readSpellings(root)
	acceptConfiguredFlags(root)
	root.SetContext(context.Background())
	return root
}

// options returns how to connect to the cluster.
func (f *flags) options() cluster.Options {
	f.etcd.Disabled, f.etcd.Why = f.noEtcd, "disabled by --no-etcd"
	f.etcd.Env = os.Getenv
	if f.log == nil {
		f.openLog() // it stays open until the program ends
	}
	cluster.SilenceKlog(f.log)
	o := cluster.Options{Flags: connectionFlags(f.kube), ReadOnly: f.readOnly, Etcd: f.etcd, Log: f.log, Logins: &f.logins}
	o.KubeOptional = f.filesOnly || f.source.fromFile() || f.auditLog.isSet()
	o.AuditLogs = f.auditLog.paths
	o.Prometheus, o.PrometheusOf = f.prometheus, f.config.prometheusOf()
	if !f.noEtcd {
		o.ForwardOf = f.config.forwardOf()
	}
	if f.wantsDemo {
		o.Demo = true
		o.Etcd = f.demoEtcd()
	}
	if f.requests != nil {
		o.Requests = f.requests
	}
	if f.stateDir != "" {
		o.Memory = cluster.NewMemory(filepath.Join(f.stateDir, "clusters.jsonl"))
	}
	return o
}

// maxLog is the maximum size of fathom.log, in bytes.
const maxLog = 4 << 20

// openLog opens the log. fathom works without one if there is no folder for it or it cannot be written. Only changes
// need a place on disk, and the journal reports why there is none.
func (f *flags) openLog() {
	dir, err := private.StateDir(os.Getenv)
	if err != nil {
		return
	}
	f.stateDir = dir
	if log, err := private.OpenLog(filepath.Join(dir, "fathom.log"), maxLog); err == nil {
		f.log = log
	}
}

// open reads the configuration. It connects only on a node of an etcd cluster, to find the peers if its member is down.
func (f *flags) open() (*cluster.Cluster, error) { return f.openContext("") }

// openContext is like open for the context of an @NAME, or for the current one if name is empty.
func (f *flags) openContext(name string) (*cluster.Cluster, error) {
	o := f.options()
	if name != "" {
		if f.overridesContext() {
			return nil, usageError{fmt.Errorf("@%s ignores flags for the server, proxy, TLS, user and credentials: use --context", name)}
		}

		o = o.WithContext(name)
		o.Flags.Namespace, o.Prometheus, o.AuditLogs = f.kube.Namespace, f.prometheus, f.auditLog.paths
	}

	if !o.KubeOptional {
		o.OnOverride = warnOfOverride
	}

	o.LogIn = logInForCommand
	warnOfNewer(o.Memory.Newer())
	c, err := cluster.Open(o)
	if err == nil {
		c.FindPeers(context.Background()) // it has its own timeouts
	}
	return c, err
}

// namespace returns the initial namespace: the one given with -A or -n, the one that was last selected, or the
// kubeconfig's. If there is none, it returns all namespaces.
func (f *flags) namespace(c *cluster.Cluster, m *remember.Memory) string {
	id := c.Identity()
	switch was, chosen := m.Namespace(); {
	case f.allNS:
	case chosen && given(c) == "" && (was == "" || views.CheckNamespaces(was) == nil):
		return was
	case id.Named:
		return id.Namespace
	}
	return ""
}

// widenToDump acts like -A if a dump lacks the kubeconfig's namespace: it is often another cluster's.
func (f *flags) widenToDump(env *views.Env) {
	if given(env.Cluster) == "" && !collects(env, f.namespace(env.Cluster, nil)) {
		f.allNS = true
	}
}

// collects is false if the source is a dump that has none of the selected namespaces.
func collects(env *views.Env, selection string) bool {
	isSelected := func(name string) bool { return watchers.Selects(selection, name) }
	return env.Dump() == nil || slices.ContainsFunc(env.CollectedNamespaces(), isSelected)
}

// checkNotFile refuses a file in place of a view. A name that could also be a resource's is left to the catalog.
func checkNotFile(args []string) error {
	if len(args) != 1 {
		return nil
	}

	name := args[0]
	extensions := []string{".db", ".gz", ".json", ".tar", ".tgz", ".txt", ".xz", ".yaml", ".yml", ".zip", ".zst"}
	isPath := filepath.IsAbs(name) || strings.HasPrefix(name, ".") || strings.HasSuffix(name, "/")
	if _, err := os.Stat(name); err != nil || !isPath && !slices.Contains(extensions, filepath.Ext(name)) {
		return nil
	}

	return usageError{fmt.Errorf("%s is not a view: to open a dump or a snapshot, use fathom --source %[1]s", name)}
}

// given returns the namespace given with -n, or "". It only applies to the first context.
func given(c *cluster.Cluster) string {
	if f := c.Options().Flags; f != nil && f.Namespace != nil {
		return *f.Namespace
	}
	return ""
}

// memory returns the remembered settings of a context.
func (f *flags) memory(c *cluster.Cluster) *remember.Memory {
	file := ""
	if f.stateDir != "" {
		file = filepath.Join(f.stateDir, "remembered.jsonl")
	}
	id := c.Identity()
	m := remember.Open(file, remember.Context{Name: cmp.Or(id.Context, id.Server), Source: id.Source}, c.ReadOnly())
	if f.fresh {
		m.Forget()
	}
	return m
}

// warnOfNewer tells the user of a command about a state file that a newer fathom has written, unless err is nil.
func warnOfNewer(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "fathom: %s\n", safe.String(err.Error()))
	}
}

func warnOfOverride(warning string) { fmt.Fprintf(os.Stderr, "fathom: %s\n", safe.String(warning)) }

// leftAlone says in one line which state files a newer fathom has written, or returns "" if there are none.
func leftAlone(dir string, errs ...error) string {
	var names []string
	for _, err := range errs {
		if newer, ok := errors.AsType[*private.NewerError](err); ok {
			name, _, _ := strings.Cut(strings.TrimPrefix(newer.Path, dir+string(filepath.Separator)), string(filepath.Separator))
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("Files written by a newer fathom will not be updated: %s in %s. Upgrade fathom, or set XDG_STATE_HOME to another directory.", strings.Join(names, ", "), dir)
}

// exitsSoon reports whether a command reads the cluster once, unlike those that watch it for as long as the user likes.
func exitsSoon(cmd *cobra.Command) bool {
	follows, _ := cmd.Flags().GetBool("follow") // only print has the flag

	return !follows && slices.Contains([]string{"print", "audit", "diff", "dump", "forecast"}, cmd.Name())
}

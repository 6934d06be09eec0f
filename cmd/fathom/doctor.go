package main

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"fathom/analysis/outage"
	"fathom/cluster"
	"fathom/cluster/doctor"
	"fathom/internal/plain"
	"fathom/watchers"
	"fathom/watchers/host"
)

func newDoctor(f *flags) *cobra.Command {
	var out string
	var check bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check connectivity, certificates, permissions and this node",
		Example: `  # Find out why fathom cannot connect
  fathom doctor

  # Exit 1 if a component is down, for monitoring
  fathom doctor --check -o json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withinTimeout(cmd, timeout, overtime, func(ctx context.Context) error { return runDoctor(ctx, f, out, check) })
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 15*time.Second, "how long to wait for the servers")
	cmd.Flags().BoolVar(&check, "check", false, "exit 1 if the API server, an etcd member or a component on this control-plane node is down")
	outputFlag(cmd, &out, "table", "json")
	return cmd
}

// diagnosis is what doctor prints. The JSON names are stable.
type diagnosis struct {
	Host *hostReport `json:"host,omitempty"`
	doctor.Report
	Prometheus *prometheusReport `json:"prometheus,omitempty"`
}

type hostReport struct {
	Name         string      `json:"name"`
	Distribution string      `json:"distribution"`
	Causes       []hostCause `json:"causes"`
	Parts        []hostPart  `json:"parts"`
}

type hostCause struct {
	Cause    string   `json:"cause"`
	Severity string   `json:"severity"`
	Part     string   `json:"part"`
	Why      string   `json:"why"`
	Evidence []string `json:"evidence"`
	Next     string   `json:"next"`
}

type hostPart struct {
	Name   string `json:"name"`
	Health string `json:"health"`
	Facts  string `json:"facts"`
}

func runDoctor(ctx context.Context, f *flags, out string, check bool) error {
	opts := f.options() // not f.open, whose warning about the kubeconfig is in the report
	warnOfNewer(opts.Memory.Newer())
	c, err := cluster.Open(opts)
	if err != nil {
		return err
	}
	defer c.Close()
	_ = logInForCommand(ctx, c) // the report has the failure
	forwardEtcd(ctx, c)
	namespace := watchers.OneOf(c.Identity().Namespace)
	if f.allNS {
		namespace = ""
	}
	var d diagnosis
	var wg sync.WaitGroup
	down := false
	if h := host.Find(c); h != nil && h.Serves() {
		wg.Go(func() {
			r := outage.Explain(h.Look(ctx))
			d.Host, down = reportOf(r), r.Down()
		})
	}
	wg.Go(func() { d.Prometheus = examinePrometheus(ctx, f, c) })
	d.Report = doctor.Examine(ctx, c, namespace)
	if wg.Wait(); out == "json" {
		err = printJSON(d)
	} else {
		d.Host.print()
		err = d.WriteTable(stdout)
		d.Prometheus.print()
	}
	if err == nil && (d.Exit() != 0 || check && (down || serverDown(d.Report))) {
		return exitCode(exitFailed)
	}
	return err
}

// serverDown reports whether the API server or a member of etcd does not do its work.
func serverDown(r doctor.Report) bool {
	if k := r.Kubernetes; k != nil && (!k.Reachable || slices.ContainsFunc(k.Readyz, func(c cluster.Check) bool { return !c.OK })) {
		return true
	}
	return r.Etcd != nil && slices.ContainsFunc(r.Etcd.Endpoints, doctor.EndpointReport.IsDown)
}

func reportOf(r *outage.Report) *hostReport {
	h := &hostReport{Name: r.Name, Distribution: r.Distribution, Causes: []hostCause{}}
	for _, c := range r.Causes {
		h.Causes = append(h.Causes, hostCause{c.Cause, c.Severity.String(), c.Part, c.Why, append([]string{}, c.Evidence...), c.Next})
	}
	for _, p := range r.Parts {
		h.Parts = append(h.Parts, hostPart{p.Name, p.Health.String(), p.Facts})
	}
	return h
}

func (h *hostReport) print() {
	if h == nil {
		return
	}
	for _, c := range h.Causes {
		sayWrapped(map[string]string{"critical": "DOWN", "warning": "WARNING", "info": "NOTE"}[c.Severity], c.Why)
		sayWrapped("  seen", c.Evidence...)
		sayWrapped("  fix", c.Next)
		say("")
	}
	rows := [][]string{{"NODE " + h.Name, "STATE", h.Distribution}}
	for _, p := range h.Parts {
		rows = append(rows, []string{p.Name, p.Health, p.Facts})
	}
	_, _ = stdout.Write([]byte(plain.Table(rows...) + "\n")) // the command fails at its end
}

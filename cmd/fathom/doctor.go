package main

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"fathom/analysis/outage"
	"fathom/cluster"
	"fathom/cmd/fathom/doctor"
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
		Long: `Check the API server, the leaders of the scheduler and the controller manager,
etcd's members, the certificates, your permissions and, on a control-plane node,
its components.

Exits 1 if one of them is down, an etcd member serves wrong data or a
certificate is not valid, or if an etcd that a flag, an environment variable or
the configuration names cannot be read. etcd's other warnings, missing
permissions, and missing or rejected credentials for an etcd that was only
discovered are reported, but are no failure.`,
		Example: `  # Find out why fathom cannot connect
  fathom doctor

  # Print only what fails, for monitoring
  fathom doctor --check`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withinTimeout(cmd, timeout, overtime, func(ctx context.Context) error { return runDoctor(ctx, f, out, check) })
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 15*time.Second, "how long to wait for the servers; by default, etcd's measurements may take up to 45s more")
	cmd.Flags().BoolVar(&check, "check", false, "print only what fails; JSON stays whole")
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

var doctorGate = gate{badCode: exitFailed}

func runDoctor(ctx context.Context, f *flags, out string, onlyFailures bool) error {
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
	examineNode := sync.OnceValue(func() *outage.Report {
		if h := host.Find(c); h != nil && h.Serves() {
			return outage.Explain(outage.Gather(ctx, h, c))
		}
		return nil
	})

	var hostFailures []string
	wg.Go(func() {
		if r := examineNode(); r != nil {
			d.Host, hostFailures = reportOf(r), failuresOf(r)
		}
	})
	wg.Go(func() { d.Prometheus = examinePrometheus(ctx, f, c) })
	d.Report = doctor.ExamineOnNode(ctx, c, namespace, examineNode)
	wg.Wait()
	d.Failures = slices.Insert(d.Failures, 0, hostFailures...) // what is down on the node is the cause of the rest

	concluded := doctorGate.judge(answer{hasFailed: len(d.Failures) > 0, isTimedOut: d.IsUndecided()})

	switch {
	case out == "json":
		err = printJSON(d)
	case onlyFailures:
		d.printFailures()
	default:
		d.Host.print()
		err = d.WriteTable(stdout)
		d.Prometheus.print()
		d.printFailures()
		if concluded == passed {
			say("No check failed.")
		}
	}

	return cmp.Or(err, doctorGate.exit(concluded))
}

func (d diagnosis) printFailures() {
	for _, failure := range d.Failures {
		sayWrapped("FAILED", failure)
	}
	if pending := d.Pending(); len(pending) > 0 {
		sayWrapped("PENDING", "etcd: timed out waiting for "+strings.Join(pending, ", "))
	}
	if k := d.Kubernetes; k != nil && len(k.Pending) > 0 {
		sayWrapped("PENDING", "timed out waiting for "+strings.Join(k.Pending, ", "))
	}
}

func failuresOf(r *outage.Report) (failures []string) {
	for _, cause := range r.Causes {
		if cause.Down() {
			failures = append(failures, cause.Why)
		}
	}

	return failures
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
	rows := [][]string{{"NODE " + h.Name, "STATUS", h.Distribution}}
	for _, p := range h.Parts {
		rows = append(rows, []string{p.Name, p.Health, p.Facts})
	}
	_, _ = stdout.Write([]byte(plain.Table(rows...) + "\n")) // the command fails at its end
}

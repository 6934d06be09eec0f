package doctor

import (
	"cmp"
	"context"
	"strings"

	"fathom/analysis/controlplane"
	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/internal/finding"
	"fathom/internal/run"
	"fathom/watchers"
	collect "fathom/watchers/controlplane"
)

// ComponentReport is the verdict on the API server, the scheduler or the controller manager.
type ComponentReport struct {
	Name   string `json:"name"`
	Health string `json:"health"`          // as in [MemberReport]
	Cause  string `json:"cause,omitempty"` // that of its finding, or its state
	Text   string `json:"text,omitempty"`
	Next   string `json:"next,omitempty"`

	isDown bool
}

// fixedReport is the last report of a monitor that has ended.
type fixedReport struct{ report *raft.Report }

func (f fixedReport) Report() *raft.Report { return f.report }

// watchControlPlane starts to read the API server's health and the Leases. judge waits for the verdicts, and adds what etcd and
// the node show, which may both be nil. It must be called once.
func (d *doctor) watchControlPlane(ctx context.Context) (judge func(*raft.Report, *outage.Report)) {
	k := d.c.Kube()
	group := run.NewGroup(context.WithoutCancel(ctx), func(p run.Panic) { panic(p.Value) }) // there is no screen to restore

	hub, err := watchers.NewHub(group, k.Config(), watchers.Options{Client: k.ClientFor})
	if err != nil { // the other requests fail likewise, and say so
		return func(*raft.Report, *outage.Report) { group.Stop() }
	}

	monitor := controlplane.NewMonitor(hub)
	stopProbing := monitor.Probe()

	return func(etcd *raft.Report, node *outage.Report) {
		defer group.Stop()
		defer stopProbing()

		witnesses := controlplane.Witnesses{Node: func() *outage.Report { return node }}
		if etcd != nil {
			witnesses.Etcd = fixedReport{etcd}
		}
		monitor.Consult(witnesses)

		limited, cancel := awaitingVerdicts(ctx)
		defer cancel()
		d.Kubernetes.addVerdicts(monitor.Settled(limited))
	}
}

func (k *KubeReport) addVerdicts(r *controlplane.Report) {
	add := func(name string, v finding.Verdict) {
		k.Components = append(k.Components, ComponentReport{
			Name: name, Health: v.Health.String(), Cause: v.Cause, Text: cmp.Or(v.Why, v.Fact, v.Unread), Next: v.Next, isDown: v.Health == finding.Down,
		})
	}

	add(collect.APIServer, r.APIServer)
	add(collect.Scheduler, r.Scheduler)
	add(collect.ControllerManager, r.ControllerManager)
	k.Pending = r.Pending
}

func (k *KubeReport) componentSection() section {
	s := section{rows: [][]string{{"COMPONENT", "STATUS", "REASON"}}}
	for _, c := range k.Components {
		if c.Cause == controlplane.StateUnread {
			s.row(c.Name, c.Health, c.Text)
		} else {
			s.row(c.Name, c.Health, c.Cause)
		}

		if c.Next != "" {
			s.note(strings.ToUpper(c.Health)+": ", c.Text)
			s.note("  next: ", c.Next)
		}
	}

	return s
}

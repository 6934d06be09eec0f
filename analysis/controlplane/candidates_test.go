package controlplane

import (
	"strings"
	"testing"
	"time"

	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
	"fathom/watchers/podlogs"
)

func TestRejectedCandidates(t *testing.T) {
	const (
		prefix       = "E0105 19:49:21.254025       1 leaderelection.go:448] error retrieving resource lock kube-system/kube-scheduler: "
		unauthorized = prefix + "Unauthorized"
		forbidden    = prefix + `leases.coordination.k8s.io "kube-scheduler" is forbidden: User "system:kube-scheduler" cannot get resource "leases"`
		expired      = prefix + `Get "https://10.0.0.2:6443/apis": tls: failed to verify certificate: x509: certificate has expired or is not yet valid`
		refused      = prefix + `Get "https://10.0.0.2:6443/apis": dial tcp 10.0.0.2:6443: connect: connection refused`
		structured   = `E0105 19:49:21.254025       1 leaderelection.go:452] "Error retrieving lease lock" err="Unauthorized" lock="kube-system/kube-scheduler"`
	)
	now := time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)

	for _, c := range []struct {
		name, line, holder string
		from, until        int // seconds ago
		want               string
	}{
		{"an expired client certificate", unauthorized, "cp1_a", 60, 0, "unauthorized on cp2"},
		{"a structured log", structured, "cp1_a", 60, 0, "unauthorized on cp2"},
		{"a missing binding", forbidden, "cp1_a", 60, 0, "forbidden on cp2"},
		{"an expired serving certificate", expired, "cp1_a", 60, 0, "TLS error on cp2"},
		{"an API server that has just started", forbidden, "cp1_a", 6, 0, ""},
		{"an API server that restarts", refused, "cp1_a", 60, 0, ""},
		{"it was repaired", unauthorized, "cp1_a", 200, 50, ""},
		{"it has become the leader", unauthorized, "cp2_a", 60, 5, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var log []podlogs.Line
			for ago := c.from; ago >= c.until; ago -= 3 {
				log = append(log, podlogs.Line{Time: now.Add(-time.Duration(ago) * time.Second), Text: c.line})
			}

			pod := &kinds.PodRow{
				Meta:        kinds.Meta{UID: "uid", Name: "kube-scheduler-cp2"},
				PodTemplate: &kinds.PodTemplate{Owner: kinds.ObjectName{Kind: "Node"}},
				PodState:    &kinds.PodState{},
				Node:        "cp2",
			}
			lease := &collect.Lease{Meta: kinds.Meta{Name: collect.Scheduler}, Holder: c.holder, Renewed: now, Duration: 15 * time.Second}

			found := Judge(Facts{Snapshot: collect.Snapshot{
				HasPods: true,
				Now:     now,
				Pods:    []*kinds.PodRow{pod},
				Nodes:   map[string]*kinds.NodeRow{"cp2": {Meta: kinds.Meta{Name: "cp2"}}},
				Service: collect.Service{Leases: []*collect.Lease{lease}},
				Details: map[string]collect.Details{"uid": {FromLog: collect.FromLog{Rejection: collect.RejectionIn(log, now)}}},
			}})

			var got string
			for _, f := range found.Findings {
				start, _, _ := strings.Cut(f.Fact, ":")
				got += start
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

package controlplane

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fathom/analysis/outage"
	"fathom/cluster"
	"fathom/internal/finding"
	"fathom/test/kit/testraft"
	"fathom/watchers"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

var start = time.Date(2027, 1, 10, 9, 0, 0, 0, time.UTC)

var (
	refused = watchers.Health{Down: true, Failure: cluster.Down, Cause: "connection refused"}
	silent  = watchers.Health{Down: true, Failure: cluster.Down, Silent: true}
	noRoute = watchers.Health{Down: true, Failure: cluster.Unreachable, Cause: "connecting timed out"}
	noLogin = watchers.Health{Failure: cluster.LoginNeeded, Why: "unauthorized (401)"}
	noEtcd  = watchers.Health{Down: true, Failure: cluster.Down, Sick: true, EtcdFails: true, Cause: "the API server is up, but etcd is failing"}
)

// story is two minutes of a cluster with the API servers cp1 and cp2, whose Leases are read from etcd. Times are in seconds.
type story struct {
	endpoint      watchers.Health // from second 30 on, unless it is zero
	endpointUntil int
	stopsAt       map[string]int // by the Lease's name
	skew          time.Duration  // of the cluster's clocks
	etcd          func(*testraft.Cluster)
	node          []outage.Cause
}

const outageBegins, storyEnds = 30, 120

func (s story) leaseAt(second int, name string, period int) *collect.Lease {
	if stop, stops := s.stopsAt[name]; stops {
		second = min(second, stop)
	}

	lease := &collect.Lease{Meta: kinds.Meta{UID: name, Name: name}, Holder: "cp1_a", Duration: 15 * time.Second}
	lease.Renewed = start.Add(s.skew + time.Duration(second/period*period)*time.Second)
	if host, isIdentity := strings.CutPrefix(name, "apiserver-"); isIdentity {
		lease.Labels = kinds.Labels("apiserver.kubernetes.io/identity=kube-apiserver,kubernetes.io/hostname=" + host)
	}

	return lease
}

// tell returns the report of each second.
func (s story) tell() (reports []*Report) {
	var memory Memory

	for second := range storyEnds {
		facts := Facts{Earlier: memory, Node: s.node}
		facts.Snapshot = collect.Snapshot{Now: start.Add(time.Duration(second) * time.Second), HasAPIServer: true, HasHeartbeat: true, HasPods: true}
		facts.Heartbeat.LastOK = facts.Now

		hasRecovered := s.endpointUntil > 0 && second >= s.endpointUntil
		if second >= outageBegins && s.endpoint.Failure != "" && !hasRecovered {
			facts.Heartbeat = s.endpoint
			facts.Heartbeat.LastOK = start.Add(outageBegins * time.Second)
		}

		facts.LeaseState = feed.State{Phase: feed.Live}
		facts.Leases = []*collect.Lease{s.leaseAt(second, collect.Scheduler, 2), s.leaseAt(second, "apiserver-cp1", 10), s.leaseAt(second, "apiserver-cp2", 10)}

		if s.etcd != nil {
			staged := testraft.New(3, facts.Now)
			s.etcd(staged)
			facts.Etcd = staged.Report()
		}

		reports = append(reports, Judge(facts))
		memory = reports[second].Memory
	}

	return reports
}

// describeChain has the findings other than those on single members, each with the cause that it follows from.
func describeChain(r *Report) string {
	var parts []string
	for _, f := range r.Findings {
		if f.Kind == OfEtcd && !f.IsClusterWide {
			continue
		}

		part := f.Cause
		for _, id := range r.Causes[f.ID()] {
			if i := slices.IndexFunc(r.Findings, func(other Finding) bool { return other.ID() == id }); i >= 0 {
				part += " < " + r.Findings[i].Cause
				break
			}
		}
		parts = append(parts, part)
	}

	return strings.Join(parts, "; ")
}

func TestEndpointAndLeases(t *testing.T) {
	allStop := map[string]int{collect.Scheduler: 30, "apiserver-cp1": 30, "apiserver-cp2": 30}
	typo := outage.Cause{Part: collect.APIServer, Finding: finding.Finding{Severity: finding.Critical, Why: "unknown flag --x.", Next: "Correct the flag."}}

	for _, c := range []struct {
		name       string
		story      story
		want, says string
	}{
		{"all is well", story{}, "", ""},
		{"the only API servers are killed", story{endpoint: refused, stopsAt: allStop}, "down; lease expired < down", "No API server renews its Lease"},
		{"they are frozen", story{endpoint: silent, stopsAt: allStop}, "down; lease expired < down", "Run sudo fathom"},
		{"the scheduler had stopped long before", story{endpoint: refused, stopsAt: map[string]int{collect.Scheduler: 2, "apiserver-cp1": 30, "apiserver-cp2": 30}},
			"down; lease expired", ""},
		{"the scheduler could reach another API server", story{endpoint: refused, stopsAt: map[string]int{collect.Scheduler: 30, "apiserver-cp1": 30}},
			"down; lease expired", "still running on cp2"},
		{"only this machine is cut off", story{endpoint: noRoute}, "unreachable", "cannot tell whether that is down or this machine is cut off"},
		{"the login has expired", story{endpoint: noLogin, stopsAt: map[string]int{collect.Scheduler: 30}}, "login needed; lease expired", "cannot tell whether the cluster works"},
		{"etcd has no quorum", story{endpoint: noEtcd, stopsAt: allStop, etcd: func(c *testraft.Cluster) { c.LoseQuorum() }},
			"no-quorum; failing < no-quorum; lease expired < failing", "Repair etcd first"},
		{"etcd is out of reach too", story{endpoint: noRoute, etcd: func(c *testraft.Cluster) { c.OutOfReach(1).OutOfReach(2).OutOfReach(3) }},
			"no-quorum; unreachable", ""},
		{"the node shows why", story{endpoint: refused, stopsAt: allStop, node: []outage.Cause{typo}}, "down; lease expired < down", "Correct the flag."},
		{"the scheduler has time to restart", story{endpoint: refused, endpointUntil: 100, stopsAt: map[string]int{collect.Scheduler: 30}}, "", ""},
		{"only the scheduler has stopped", story{stopsAt: map[string]int{collect.Scheduler: 30}}, "lease expired", ""},
	} {
		last := c.story.tell()[storyEnds-1]

		if got := describeChain(last); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if text := last.APIServer.Why + " " + last.APIServer.Next; !strings.Contains(text, c.says) {
			t.Errorf("%s: %q lacks %q", c.name, text, c.says)
		}
	}
}

// Once a Lease has been renewed, only our own clock decides whether it has expired. The holder's may be far ahead or behind.
func TestLeaseOfAnotherClock(t *testing.T) {
	const never = -1

	for _, c := range []struct {
		name          string
		skew          time.Duration
		stopsAt, want int
	}{
		{"as ours", 0, 20, 51},
		{"ahead", 5 * time.Minute, 20, 51},
		{"a little behind", -20 * time.Second, 20, 36},
		{"renewed", -20 * time.Second, storyEnds, never},
		{"long dead", 0, -3600, 0},
		{"renewed, and far behind", -time.Hour, storyEnds, never},
		{"dead, and far behind", -time.Hour, 0, 4},
	} {
		reports := story{skew: c.skew, stopsAt: map[string]int{collect.Scheduler: c.stopsAt}}.tell()

		if got := slices.IndexFunc(reports, func(r *Report) bool { return r.Scheduler.Cause == LeaseExpired }); got != c.want {
			t.Errorf("%s: expired from second %d on, want %d", c.name, got, c.want)
		}
	}
}

func TestLeftoverLeaseOfAComponentWithoutElection(t *testing.T) {
	pod := &kinds.PodRow{
		Meta:        kinds.Meta{UID: "pod", Name: "kube-scheduler-cp1"},
		PodTemplate: &kinds.PodTemplate{Owner: kinds.ObjectName{Kind: "Node"}},
		PodState:    &kinds.PodState{},
		Node:        "cp1",
	}
	s := story{stopsAt: map[string]int{collect.Scheduler: -3600}}

	for elects, isExpired := range map[string]bool{"true": true, "false": false} {
		facts := Facts{Snapshot: collect.Snapshot{Now: start, HasAPIServer: true, HasHeartbeat: true, HasPods: true}}
		facts.Heartbeat.LastOK, facts.LeaseState = start, feed.State{Phase: feed.Live}
		facts.Leases = []*collect.Lease{s.leaseAt(0, collect.Scheduler, 2), s.leaseAt(0, "apiserver-cp1", 10)}
		facts.Pods = []*kinds.PodRow{pod}
		facts.Details = map[string]collect.Details{pod.UID: {Flags: collect.Flags{"leader-elect": elects}}}

		report := Judge(facts)
		if got := report.Scheduler.Cause; (got == LeaseExpired) != isExpired || len(report.wanted().Specs) != 1 {
			t.Errorf("--leader-elect=%s: the cause is %q, and %d specs are read", elects, got, len(report.wanted().Specs))
		}
	}
}

func TestEveryCauseIsExplained(t *testing.T) {
	for name, c := range causes {
		if c.severity == finding.Info || c.meaning == "" || !strings.HasPrefix(c.source, "https://") {
			t.Errorf("%s: %+v", name, c)
		}
	}
}

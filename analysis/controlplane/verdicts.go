package controlplane

import (
	"net/http"
	"slices"
	"strings"

	"fathom/cluster"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/feed"
)

func (j judge) conclude() {
	j.APIServer = j.verdictOf(collect.APIServer, j.stateOfEndpoint())
	j.Scheduler = j.verdictOf(collect.Scheduler, j.stateOfLease(collect.Scheduler))
	j.ControllerManager = j.verdictOf(collect.ControllerManager, j.stateOfLease(collect.ControllerManager))

	if j.IsProbed && j.HasHeartbeat && j.APIServer.Cause == StateAsking {
		j.await("the API server")
	}
	if j.IsServiceLoading && j.Endpoint() == nil {
		j.await("the Leases")
	}
}

// Endpoint returns the finding on the server in the kubeconfig, or nil.
func (c Conclusions) Endpoint() *Finding {
	if i := slices.IndexFunc(c.Findings, Finding.IsOfEndpoint); i >= 0 {
		return &c.Findings[i]
	}

	return nil
}

// verdictOf withdraws a pass if any replica has a finding. A probe sees only one API server, and a Lease only its present holder.
func (j judge) verdictOf(component string, state finding.Verdict) finding.Verdict {
	found := slices.DeleteFunc(slices.Clone(j.Findings), func(f Finding) bool {
		if f.Kind == OfAPIServer {
			return component != collect.APIServer
		}
		return f.Kind == OfEtcd || f.Subject.Name != component
	})
	if len(found) == 0 {
		return state
	}

	slices.SortStableFunc(found, finding.WorstFirst)
	verdict := finding.Faulty(found[0].Finding)
	if verdict.Health == finding.Down {
		return verdict
	}

	var facts []string
	for _, f := range found {
		facts = append(facts, f.Subject.Name+": "+f.Fact)
	}

	verdict.Fact = strings.Join(facts, "; ")
	return verdict
}

func unknownVerdict(state, why string) finding.Verdict {
	return finding.Verdict{Health: finding.Unknown, Finding: finding.Finding{Cause: state, Fact: why}}
}

// stateOfEndpoint returns the verdict on an endpoint without a finding.
func (j judge) stateOfEndpoint() finding.Verdict {
	beat, ready := j.Heartbeat, j.Readiness
	hasAnswered := !beat.LastOK.IsZero() || ready.Code != 0

	switch {
	case !j.HasHeartbeat:
		return unknownVerdict(StateUnread, "not probed: the source is not an API server")
	case beat.Failure == cluster.LoginNeeded:
		return unknownVerdict(StateLoggingIn, beat.Why)
	case beat.Failure == cluster.Throttled, ready.Failure == cluster.Throttled:
		return finding.Faulty(finding.Finding{Severity: finding.Warning, Cause: StateThrottled, Fact: "429: " + cluster.Throttled.NextStep()})
	case !hasAnswered, beat.Rejections > 0:
		return unknownVerdict(StateAsking, beat.Why)
	case ready.Code == http.StatusForbidden:
		return finding.Is(finding.Fine, "").Unmeasured(StateDenied, "forbidden: cannot get /readyz")
	}

	if j.IsProbed && ready.At.IsZero() {
		j.await("the API server's readiness")
	}
	return finding.Is(finding.Fine, "")
}

// stateOfLease returns the verdict on a component with a leader election, if it has no finding.
func (j judge) stateOfLease(component string) finding.Verdict {
	lease, state := j.LeaseNamed(component), j.LeaseState
	isSuspected := slices.ContainsFunc(j.Suspected, func(f Finding) bool { return f.Kind == OfLease && f.Subject.Name == component })

	switch {
	case state.Phase == feed.Denied:
		return unknownVerdict(StateDenied, "forbidden: needs `list` on `leases` in kube-system")
	case state.Loading() && j.Endpoint() == nil:
		return unknownVerdict(StateAsking, "")
	case state.Phase != feed.Live:
		return unknownVerdict(StateUnread, "cannot read the leader Lease")
	case lease == nil:
		return unknownVerdict(StateUnread, "leader Lease not found")
	case isSuspected:
		return finding.Is(finding.Progressing, StateOverdue)
	case !j.HasPods:
		return finding.Is(finding.Fine, "").Unmeasured(StateHasLeader, "its static pods were not checked")
	}

	return finding.Is(finding.Fine, "")
}

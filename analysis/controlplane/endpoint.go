package controlplane

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	collect "fathom/watchers/controlplane"
	"fathom/watchers/kinds"
)

const endpointID = "apiserver//endpoint"

// findEndpointFault judges the server in the kubeconfig, which may be a load balancer.
func (j judge) findEndpointFault() {
	why, isFaulty := j.describeEndpoint()
	if !isFaulty {
		return
	}

	if why.Cause != NotReady {
		why.Since = j.Heartbeat.LastOK
		j.Memory.OutageFrom = j.Heartbeat.LastOK
		j.Memory.OutageUntil = j.Now
	}
	if why.Cause != LoginNeeded {
		why = j.withOtherServers(withNodeCause(why, j.firstNodeCause("")))
	}

	f := newFinding(OfAPIServer, kinds.Meta{UID: endpointID, Name: "endpoint"}, why)
	f.Place = endpointPlace
	f.IsOutage = true
	f.IsClusterWide = true

	for _, cause := range j.etcdFindings() {
		if j.explainsEndpoint(cause, why.Cause) {
			j.link(endpointID, etcdID(cause))
			f.Next = "Repair etcd first. " + cause.Next
			break
		}
	}

	j.add(f)
}

// describeEndpoint goes by the heartbeat, and by a failed probe until the heartbeat has decided.
func (j judge) describeEndpoint() (why finding.Finding, isFaulty bool) {
	beat, ready := j.Heartbeat, j.Readiness
	isProbeNewer := beat.LastOK.IsZero() && ready.Code == 0 && ready.Failure != "" && !ready.TimedOut

	switch {
	case !j.HasHeartbeat, beat.Failure == cluster.LoginNeeded && beat.Silent:
		return why, false
	case beat.Failure == cluster.LoginNeeded:
		return describeFailure(beat.Failure, cmp.Or(beat.Cause, beat.Why), false), true
	case beat.Sick:
		return j.describeFailing(), true
	case beat.Down:
		return describeFailure(beat.Failure, beat.Cause, beat.Silent), true
	case isProbeNewer, ready.Failure == cluster.LoginNeeded && !beat.LastOK.After(ready.At.Add(probeLife)):
		return describeFailure(ready.Failure, ready.Err, false), true
	case ready.Code >= http.StatusInternalServerError:
		checks := cmp.Or(strings.Join(ready.Failing, ", "), ready.Err)
		return finding.Finding{
			Cause: NotReady,
			Fact:  "readyz: " + checks,
			Why:   "The API server is running, but is not ready. Failing checks: " + figure.WithPeriod(checks),
			Next:  "Wait if it is starting or shutting down. Otherwise, run sudo fathom on a control-plane node, or check its log.",
		}, true
	}

	return why, false
}

// probeLife is longer than the time between two probes of a server that fails.
const probeLife = 5 * time.Second

// describeFailure claims no more than the error proves. detail is untrusted.
func describeFailure(failure cluster.Failure, detail string, isSilent bool) finding.Finding {
	const onNode = "run sudo fathom on a control-plane node to find the cause."

	switch {
	case failure == cluster.LoginNeeded:
		return finding.Finding{
			Cause: LoginNeeded,
			Fact:  "not logged in, so the cluster's state is unknown",
			Why:   "fathom is not logged in, so it cannot tell whether the cluster works: " + figure.WithPeriod(detail),
			Next:  "Log in again, or check the kubeconfig's user.",
		}
	case failure != cluster.Down:
		return finding.Finding{
			Cause: Unreachable,
			Fact:  "API server unreachable: it is down, or this machine is cut off",
			Why:   "fathom cannot connect to the API server, and cannot tell whether that is down or this machine is cut off: " + figure.WithPeriod(detail),
			Next:  "Check the network, VPN, proxy and kubeconfig. If they work, " + onNode,
		}
	case isSilent:
		return finding.Finding{
			Cause: Down,
			Fact:  "API server down: no answer, or this machine's connection is lost",
			Why:   "The API server does not answer. fathom cannot tell whether it is frozen or overloaded, or the connection to it is lost.",
			Next:  "Check the network and VPN. If they work, " + onNode,
		}
	}

	brief, _, _ := strings.Cut(detail, ": check")
	return finding.Finding{
		Cause: Down,
		Fact:  "API server down: " + brief,
		Why:   "The API server is down, or the load balancer or tunnel in front of it: " + figure.WithPeriod(brief),
		Next:  "Check the kubeconfig's server address. If it is right, " + onNode,
	}
}

func (j judge) describeFailing() finding.Finding {
	why := finding.Finding{
		Cause: Failing,
		Fact:  j.Heartbeat.Cause,
		Why:   figure.WithPeriod("The" + strings.TrimPrefix(j.Heartbeat.Cause, "the")),
		Next:  "Run sudo fathom on a control-plane node, or check kube-apiserver's log.",
	}
	if len(j.Readiness.Failing) > 0 {
		why.Why += " Failing checks: " + figure.WithPeriod(strings.Join(j.Readiness.Failing, ", "))
	}

	return why
}

// withOtherServers adds what the API servers' own Leases prove, while these are read from etcd.
func (j judge) withOtherServers(why finding.Finding) finding.Finding {
	if why.Cause != Down && why.Cause != Unreachable {
		return why
	}

	switch running := j.runningServers(); {
	case len(running) > 0:
		hosts := figure.Some(running, 3)
		why.Fact = "API server " + why.Cause + " from here, but running on " + hosts
		why.Why += " By its Lease in etcd, kube-apiserver is still running on " + hosts + "."
		why.Next = "Check the load balancer, the network from this machine, and the kubeconfig's server address."
	case j.haveAllServersStopped():
		why.Why += " No API server renews its Lease in etcd, so other clients have none either."
		if strings.Contains(why.Next, "If ") && len(j.Node) == 0 {
			why.Fact = "API server " + why.Cause + ": no API server renews its Lease"
			why.Next = "Run sudo fathom on a control-plane node to find the cause."
		}
	}

	return why
}

// identityPeriod is twice the time after which an API server renews its Lease.
const identityPeriod = 20 * time.Second

// runningServers returns the hosts of the API servers that have renewed their Lease since the endpoint's outage began.
func (j judge) runningServers() (hosts []string) {
	for _, lease := range j.identityLeases() {
		renewal := j.Memory.Renewals[lease.Name]
		isAfterOutage := renewal.IsFollowed && renewal.SeenAt.Sub(j.Heartbeat.LastOK) > identityPeriod/2
		if isAfterOutage && j.Now.Sub(renewal.SeenAt) < identityPeriod {
			hosts = append(hosts, lease.IdentityHost())
		}
	}

	slices.Sort(hosts)
	return hosts
}

func (j judge) haveAllServersStopped() bool {
	mayRun := func(lease *collect.Lease) bool {
		return j.Now.Sub(j.Memory.Renewals[lease.Name].SeenAt) < identityPeriod
	}

	identities := j.identityLeases()
	return len(identities) > 0 && !slices.ContainsFunc(identities, mayRun)
}

func (j judge) identityLeases() []*collect.Lease {
	return slices.DeleteFunc(slices.Clone(j.Leases), func(lease *collect.Lease) bool { return lease.IdentityHost() == "" })
}

// explainsEndpoint is false for an etcd that fathom merely cannot reach, as both then may only be cut off from this machine.
func (j judge) explainsEndpoint(f raft.Finding, cause string) bool {
	blamesEtcd := j.Heartbeat.EtcdFails || slices.ContainsFunc(j.Readiness.Failing, func(check string) bool { return strings.HasPrefix(check, "etcd") })
	areAllStopped := !slices.ContainsFunc(j.Etcd.Members, func(m *raft.Member) bool { return m.Verdict.Health != finding.Down })

	switch {
	case cause == LoginNeeded:
		return false
	case f.Cause == raft.NoQuorum:
		return j.Etcd.Quorum.Lost || blamesEtcd || areAllStopped
	}
	stopsRequests := f.IsOutage() || hindersClients(f)
	return blamesEtcd && stopsRequests
}

// firstNodeCause returns what this node shows to be wrong with a part, or with any. It is nil if there is nothing.
func (j judge) firstNodeCause(part string) *outage.Cause {
	for i, c := range j.Node {
		stopsEndpoint := part == "" && c.StopsAPIServer()
		isAsked := stopsEndpoint || c.Part == part
		if c.Down() && c.OnlyHere() && isAsked {
			return &j.Node[i]
		}
	}

	return nil
}

func withNodeCause(why finding.Finding, c *outage.Cause) finding.Finding {
	if c == nil {
		return why
	}

	why.Fact = strings.TrimSuffix(c.Why, ".")
	why.Why += " On this node: " + c.Why
	why.Next = c.Next
	return why
}

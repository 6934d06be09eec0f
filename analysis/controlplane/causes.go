package controlplane

import (
	"fathom/cluster"
	"fathom/internal/finding"
)

// The causes of findings, besides those of package raft.
const (
	// These are about the server in the kubeconfig.
	Down        = string(cluster.Down)
	Unreachable = string(cluster.Unreachable)
	LoginNeeded = string(cluster.LoginNeeded)
	Failing     = "failing"
	NotReady    = "not ready"

	NotServing  = "not serving"
	Certificate = "certificate"
	PortBlocked = "port blocked"

	LeaseExpired = "lease expired"
	LostLease    = "lost lease"

	NoStaticPod = "no static pod"
	NotAMember  = "not a member"
	FlagsDiffer = "flags differ"
	CannotLead  = "cannot lead"
	WrongProbe  = "wrong probe"
)

// The causes in a verdict without a finding.
const (
	StateAsking    = "waiting"                 // Unknown: the first answer is awaited
	StateLoggingIn = "waiting for login"       // Unknown: the credential plugin runs
	StateDenied    = "denied"                  // Unknown: the user may not read it
	StateUnread    = "unknown"                 // Unknown: its Lease does not exist, or cannot be read
	StateHasLeader = "has a leader"            // Unknown: its Lease is held, but its replicas were not looked at
	StateOverdue   = "overdue"                 // Progressing: its Lease has just expired, and a standby may take over
	StateThrottled = string(cluster.Throttled) // Degraded
)

// cause has what is the same in all findings with a cause.
type cause struct {
	severity        finding.Severity
	meaning, source string
}

const (
	docs       = "https://kubernetes.io/docs/"
	debugging  = docs + "tasks/debug/debug-cluster/"
	health     = docs + "reference/using-api/health-checks/"
	leases     = docs + "concepts/architecture/leases/"
	staticPods = docs + "tasks/configure-pod-container/static-pod/"
	kubeadmHA  = docs + "setup/production-environment/tools/kubeadm/high-availability/"

	noChanges = "Running pods keep running, but nothing is scheduled, scaled or replaced."
	unknown   = "The cluster may be healthy. What fathom shows of it is not current."
)

var causes = map[string]cause{
	Down:        {finding.Critical, noChanges, debugging},
	Failing:     {finding.Critical, noChanges, health},
	NotReady:    {finding.Critical, "A load balancer sends no requests to an API server that is not ready.", health},
	Unreachable: {finding.Critical, unknown, debugging + "troubleshoot-kubectl/"},
	LoginNeeded: {finding.Critical, unknown, docs + "reference/access-authn-authz/authentication/"},

	NotServing:  {finding.Warning, "The other API servers take its requests, except those from its own node.", kubeadmHA},
	Certificate: {finding.Warning, "Clients that are sent to this API server fail.", docs + "tasks/administer-cluster/kubeadm/kubeadm-certs/"},
	PortBlocked: {finding.Warning, "Clients that are sent to this API server time out.", docs + "reference/networking/ports-and-protocols/"},

	LeaseExpired: {finding.Critical, "The component does no work while it has no leader.", leases},
	LostLease:    {finding.Warning, "The component does no work until another replica has taken over.", leases},
	CannotLead:   {finding.Warning, "The replica cannot take over if the leader fails.", leases},

	NoStaticPod: {finding.Warning, "The component has one replica less than it should.", staticPods},
	WrongProbe:  {finding.Warning, "The kubelet restarts a container that fails its startup or liveness probe.", staticPods},
	NotAMember:  {finding.Warning, "With stacked etcd, the node's API server has no storage.", kubeadmHA},
	FlagsDiffer: {finding.Warning, "The cluster behaves differently depending on which replica does the work.", kubeadmHA},
}

// Package outage says why the control plane of a node is down: the cause, its evidence and the next step. It walks
// the dependency chain in chain.go, leads with the first link that fails, and quotes that component's own error.
// Consequences are left out. The evidence comes from package host.
package outage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/watchers/host"
)

// Cause is something that is wrong on a node. All its texts are untrusted.
type Cause struct {
	finding.Finding
	Part     string // a component, or one of the parts below
	Evidence []string

	crashingPod    string // namespace/name of the add-on whose crash loop it is
	allowsRecovery bool   // an exception to what BlocksRecovery says of its kind
	seenByClients  bool   // see OnlyHere
	adminOnly      bool   // only the administrator's kubeconfig is affected, so it explains no later link
}

// The parts of a node besides its components and the kubelet.
const (
	Runtime      = "runtime"
	Manifests    = "manifests"
	Disks        = "disks"
	Certificates = "certificates"
	Credentials  = "credentials"
	Recovery     = "recovery"
	Endpoint     = "endpoint"
	Node         = "node"
	Network      = "network"
	DNS          = "dns"
)

// The kinds of causes. Their names are in JSON.
const (
	Unfinished    = "unfinished-recovery"
	DiskFull      = "disk-full"
	DataDamaged   = "data-damaged"
	DataLost      = "data-lost"
	Expired       = "certificate"
	Shadowed      = "manifest-copy"
	BadManifest   = "manifest-invalid"
	NoManifest    = "manifest-missing"
	BadConfig     = "config-invalid"
	BadFlag       = "flag"
	NoFile        = "file-missing"
	PortTaken     = "port-taken"
	Frozen        = "frozen"
	RuntimeDown   = "runtime-down"
	KubeletDown   = "kubelet-down"
	NoSpace       = "etcd-full"
	Removed       = "member-removed"
	Webhook       = "webhook"
	NotStarted    = "not-started"
	Exits         = "exits"
	NoQuorum      = "no-quorum"
	MemberDown    = "member-down"
	Unanswered    = "no-answer"
	FlagsDiffer   = "flags-differ"
	NotAuthorized = "credentials"
	NoSandbox     = "pod-sandbox"
	ProbeFails    = "probe"
	NoLease       = "leader-election"
	EndpointDown  = "endpoint-down"
	NotRegistered = "node-missing"
	NotReady      = "node-not-ready"
	NodeCondition = "node-condition"

	Stalled         = "stalled"
	Preflight       = "preflight"
	Firewall        = "firewall"
	AddonNotReady   = "addon-not-ready"
	NoServices      = "service-proxy"
	NoDNS           = "dns"
	NoKubeletAccess = "kubelet-access"
)

// Down reports whether something does not work because of it.
func (c Cause) Down() bool { return c.Severity == finding.Critical }

// OnlyHere reports whether it says more than the servers, or their silence, tell every client.
func (c Cause) OnlyHere() bool { return !c.seenByClients }

// StopsAPIServer reports whether it is in a link of the chain that clients of the API server need.
func (c Cause) StopsAPIServer() bool {
	return !slices.Contains([]string{host.Scheduler, host.ControllerManager, Node, Network, DNS}, c.Part)
}

// Report is what is known of a node at one time. It is immutable.
type Report struct {
	*host.Evidence
	Causes []Cause // the first one explains most
	Parts  []Part

	failed   map[string]bool // links of the chain that fail, or need one that does
	downPods map[string]string
}

// Down reports whether something does not work.
func (r *Report) Down() bool { return len(r.Causes) > 0 && r.Causes[0].Down() }

// Has returns the first cause of one of some kinds, or nil.
func (r *Report) Has(kinds ...string) *Cause {
	if i := slices.IndexFunc(r.Causes, func(c Cause) bool { return slices.Contains(kinds, c.Cause) }); i >= 0 {
		return &r.Causes[i]
	}
	return nil
}

// Explain applies the rules.
func Explain(e *host.Evidence) *Report {
	r := &Report{Evidence: e}
	r.walk()
	r.mentionNewerFiles()
	r.mentionFirewall()
	slices.SortStableFunc(r.Causes, func(a, b Cause) int { return finding.WorstFirst(a, b) })
	r.Parts = r.parts()
	r.downPods = r.findDownPods()
	return r
}

// newCause masks the texts of a cause. Evidence that is empty is left out.
func newCause(level finding.Severity, kind, part, why, next string, evidence ...string) *Cause {
	c := Cause{Finding: finding.Finding{Severity: level, Cause: kind, Why: mask.Text(why), Next: mask.Text(next)}, Part: part}
	for _, e := range evidence {
		if e != "" {
			c.Evidence = append(c.Evidence, mask.Text(e))
		}
	}
	return &c
}

// add adds a cause. The result is valid until the next is added.
func (r *Report) add(level finding.Severity, kind, part, why, next string, evidence ...string) *Cause {
	r.Causes = append(r.Causes, *newCause(level, kind, part, why, next, evidence...))
	return &r.Causes[len(r.Causes)-1]
}

// level is critical if something is down, and otherwise a warning.
func level(down bool) finding.Severity {
	if down {
		return finding.Critical
	}
	return finding.Warning
}

// ago says how long before the evidence something was.
func (r *Report) ago(t time.Time) string {
	if t.IsZero() {
		return "at an unknown time"
	}
	return figure.Age(max(0, r.At.Sub(t))) + " ago"
}

func (r *Report) recovery() {
	switch x := r.Recovery; {
	case x == nil:
	case x.Running:
		r.add(level(!x.Serving), Unfinished, Recovery, fmt.Sprintf("fathom recover is running in another terminal. Current step: %s.", x.Doing), "Wait for it to complete.").Since = x.Began
	default:
		r.add(level(!x.Serving), Unfinished, Recovery, fmt.Sprintf("A recovery was interrupted. Last step: %s.", cmp.Or(x.Doing, "unknown")),
			"Run fathom recover. It rechecks the node and asks how to continue.", "state file: "+host.RecoveryFile).Since = x.Began
	}
}

func (r *Report) credentials() {
	if r.Node.Unauthorized && !r.isDown(Certificates) {
		r.add(finding.Warning, NotAuthorized, Credentials, "The API server rejected the credentials in "+r.Credentials.Kubeconfig+": Unauthorized.",
			"Check that the client certificate is signed by the CA in the API server's --client-ca-file (see :certs).", quote(host.APIServer, r.currentLog(host.APIServer).Last("Unable to authenticate")))
	}
	if file := r.Credentials.Kubeconfig; r.Credentials.Refused && file == "/etc/kubernetes/admin.conf" && r.Has(DataLost) == nil {
		r.add(finding.Warning, NotAuthorized, Credentials, "The admin.conf user cannot list nodes: Forbidden.",
			cmp.Or(r.otherKubeconfig(), "Check the ClusterRoleBinding kubeadm:cluster-admins."))
	}
}

// otherKubeconfig offers the kubeconfig that needs no RBAC, if this node has a valid one.
func (r *Report) otherKubeconfig() string {
	const file = "/etc/kubernetes/super-admin.conf"
	if r.Credentials.Kubeconfig == file || !slices.ContainsFunc(r.Certificates, func(c host.Certificate) bool { return c.Where == file && r.At.Before(c.NotAfter) }) {
		return ""
	}
	return "To access the cluster in the meantime: fathom --kubeconfig " + file
}

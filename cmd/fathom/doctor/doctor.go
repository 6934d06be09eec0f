// Package doctor reports what fathom can reach, with which certificates and permissions, and how the control plane is doing.
package doctor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"fathom/analysis/outage"
	"fathom/analysis/raft"
	"fathom/cluster"
)

// Report is the result of [Examine]. The JSON names are stable. All strings are untrusted.
type Report struct {
	ReadOnly     bool                `json:"readOnly"`
	Identity     cluster.Identity    `json:"identity"`
	Kubernetes   *KubeReport         `json:"kubernetes,omitempty"`
	Etcd         *EtcdReport         `json:"etcd,omitempty"`
	EtcdPods     *EtcdPodsReport     `json:"etcdPods,omitempty"`
	Certificates []CertificateReport `json:"certificates"`
	Access       []AccessReport      `json:"access"`
	Missing      []cluster.Missing   `json:"missing"`
	// Problem says why nothing can be shown. It is empty if something can.
	Problem string `json:"problem,omitempty"`
	// Failures has a line for each thing that does not work.
	Failures []string `json:"failures"`

	isEtcdNamed     bool // see [cluster.Cluster.IsEtcdNamed]
	isForwardBroken bool // a requested port-forward, or its client certificate, cannot be used
}

// KubeReport describes the API server.
type KubeReport struct {
	Server     string  `json:"server"`
	Source     string  `json:"source"`
	Reachable  bool    `json:"reachable"`
	LatencyMS  float64 `json:"latencyMs"`
	Version    string  `json:"version,omitempty"`
	ClusterUID string  `json:"clusterUid,omitempty"` // of the namespace kube-system
	// Changed says that the context now leads to a different cluster.
	Changed   string          `json:"changed,omitempty"`
	Livez     []cluster.Check `json:"livez,omitempty"`
	Readyz    []cluster.Check `json:"readyz,omitempty"`
	Resources int             `json:"resources"`
	Partial   []string        `json:"partial,omitempty"` // groups that could not be discovered
	Error     string          `json:"error,omitempty"`
	Failure   cluster.Failure `json:"failure,omitempty"` // the class of Error

	// These come from [controlplane.Report].
	Components []ComponentReport `json:"components,omitempty"`
	Pending    []string          `json:"pending,omitempty"` // what had not been decided at the timeout
}

func (k *KubeReport) fail(err error) {
	k.Error, k.Failure = cluster.Explain(err), cluster.FailureOf(err)
}

// EtcdReport describes etcd.
type EtcdReport struct {
	Source    string           `json:"source"`
	Prefix    string           `json:"prefix"`
	Endpoints []EndpointReport `json:"endpoints"`
	// Unverified are the endpoints whose certificates are not verified.
	Unverified []string `json:"unverifiedEndpoints,omitempty"`
	// SameCluster says whether this etcd stores the objects of this API server: "yes", "no" or "unknown". It is found
	// by comparing the UID of the namespace kube-system.
	SameCluster string `json:"sameCluster"`
	ClusterUID  string `json:"clusterUid,omitempty"` // of the namespace kube-system, according to etcd
	// Elsewhere says why fathom thinks that etcd belongs to another cluster.
	Elsewhere string `json:"elsewhere,omitempty"`

	// The rest comes from [raft.Report]. It is empty if every endpoint rejects fathom's credentials.
	Quorum   string          `json:"quorum,omitempty"`
	Members  []MemberReport  `json:"members"`
	Findings []FindingReport `json:"findings"`
	Pending  []string        `json:"pending,omitempty"` // the measurements that had not ended at the timeout
	// NotChecked names what the verdicts leave out.
	NotChecked []string `json:"notChecked,omitempty"`

	isUndecided bool
}

// EndpointReport describes one etcd endpoint.
type EndpointReport struct {
	Endpoint  string   `json:"endpoint"`
	Learned   bool     `json:"learned"`   // from the member list
	Reachable bool     `json:"reachable"` // it returned its status
	Denied    bool     `json:"denied"`    // it answered, but refused to return its status to this user
	LatencyMS float64  `json:"latencyMs"`
	Version   string   `json:"version,omitempty"`
	MemberID  string   `json:"memberId,omitempty"` // hexadecimal
	ClusterID string   `json:"clusterId,omitempty"`
	Name      string   `json:"name,omitempty"`
	Role      string   `json:"role,omitempty"` // as [raft.Member.Role]
	Leader    bool     `json:"leader"`
	Learner   bool     `json:"learner"`
	Errors    []string `json:"errors,omitempty"`
	Error     string   `json:"error,omitempty"`
	// Peers is what the other members report about one that is not reachable at the address that it advertises.
	Peers raft.Hearsay `json:"peers,omitempty"`

	needsLogin bool // it wants another client certificate or password
}

// CertificateReport describes a certificate, either ours or a server's.
type CertificateReport struct {
	Use      string    `json:"use"`    // "client certificate for the API server"
	Source   string    `json:"source"` // file, or host and port
	Subject  string    `json:"subject"`
	NotAfter time.Time `json:"notAfter"`
	DaysLeft int       `json:"daysLeft"` // negative if it has expired
	Status   string    `json:"status"`   // "ok", "expires soon" (less than 30 days), "expired", "not valid yet"
}

// AccessReport says whether the user has a permission.
type AccessReport struct {
	Verb     string `json:"verb"`
	Resource string `json:"resource"` // with group and subresource: "deployments.apps/scale"
	// Namespace is the namespace that the question was about. If it is empty, the question was about all namespaces, or
	// the resource is cluster-scoped.
	Namespace     string `json:"namespace,omitempty"`
	AllNamespaces bool   `json:"allNamespaces,omitempty"`
	Allowed       bool   `json:"allowed"`
	For           string `json:"for"`     // why fathom needs it
	Blocked       bool   `json:"blocked"` // refused in read-only mode, whatever the API server allows
	Error         string `json:"error,omitempty"`
}

// Examine examines everything that is configured. It takes as long as its context allows, but usually a second or
// two. It changes nothing, and works in read-only mode too. It checks permissions for one namespace or, if it is
// empty, for all of them.
func Examine(ctx context.Context, c *cluster.Cluster, namespace string) Report {
	return ExamineOnNode(ctx, c, namespace, func() *outage.Report { return nil })
}

// ExamineOnNode is [Examine] on a control-plane node. awaitNode returns what that shows, or nil.
func ExamineOnNode(ctx context.Context, c *cluster.Cluster, namespace string, awaitNode func() *outage.Report) Report {
	d := &doctor{c: c, namespace: namespace, Report: Report{
		ReadOnly: c.ReadOnly(), Identity: c.Identity(), Certificates: []CertificateReport{}, Access: []AccessReport{}, Missing: append([]cluster.Missing{}, c.Missing()...),
	}}
	var wg sync.WaitGroup
	judgeControlPlane := func(*raft.Report, *outage.Report) {}
	if c.Kube() != nil {
		judgeControlPlane = d.watchControlPlane(ctx)
		wg.Go(func() { d.kube(ctx) })
	}
	if c.Etcd() != nil {
		wg.Go(func() { d.etcd(ctx) })
	} else if c.Kube() != nil && !c.Options().Etcd.Disabled {
		wg.Go(func() { d.etcdPods(ctx) })
	}
	wg.Go(func() { c.Recognize(ctx) })
	wg.Wait()
	judgeControlPlane(d.verdicts, awaitNode())
	d.recognized(c.Recognition())
	slices.SortFunc(d.Certificates, func(a, b CertificateReport) int { return strings.Compare(a.Use+a.Source, b.Use+b.Source) })
	if !d.reachable() {
		d.Problem = d.problem()
	}
	d.isEtcdNamed = c.IsEtcdNamed()
	d.isForwardBroken = c.ForwardNotice() != ""
	d.Failures = d.findFailures()
	return d.Report
}

// recognized adds the cluster's identity to the report. It only compares what the API server and etcd say now, not what
// is remembered.
func (d *doctor) recognized(r *cluster.Recognition) {
	if d.Kubernetes != nil {
		d.Kubernetes.ClusterUID, d.Kubernetes.Changed = r.Kube.UID, r.Changed()
	}
	if d.Etcd == nil {
		return
	}
	d.Etcd.ClusterUID, d.Etcd.Elsewhere, d.Etcd.SameCluster = r.Etcd.UID, r.Elsewhere(), "unknown"
	switch {
	case r.Kube.State == cluster.Silent:
	case r.Verdict() == cluster.Same:
		d.Etcd.SameCluster = "yes"
	case r.Verdict() == cluster.Different:
		d.Etcd.SameCluster = "no"
	}
}

func (r Report) reachable() bool {
	return r.Kubernetes != nil && r.Kubernetes.Reachable ||
		r.Etcd != nil && slices.ContainsFunc(r.Etcd.Endpoints, func(e EndpointReport) bool { return e.Reachable })
}

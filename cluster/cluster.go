// Package cluster connects to a cluster. It handles kubeconfigs, etcd discovery, TLS, the read-only guard, the
// cluster's identity, and permissions.
//
// [Open] is the only way to create clients. It puts the guard (package guard) into every rest.Config and every gRPC
// connection. Do not use rest.AnonymousClientConfig on a configuration from this package, because it removes the guard.
package cluster

import (
	"context"
	"io"
	"os"

	"fathom/cluster/credentials"
	"fathom/cluster/guard"
)

// ErrReadOnly matches, with errors.Is, the error of every request that was refused in read-only mode. Use errors.As
// with *guard.Refused to find out which request it was.
var ErrReadOnly = guard.ErrReadOnly

// AnswerError says why fathom rejected a server's answer: it was a redirect to another server, or too long.
type AnswerError = guard.AnswerError

// Options say what to connect to.
type Options struct {
	// Flags are kubectl's flags. It is nil if none was given.
	Flags *Flags
	// ReadOnly makes the guard refuse every request that can change the cluster. It cannot be turned off later.
	ReadOnly bool
	Etcd     EtcdOptions
	// KubeOptional lists an unusable kubeconfig as missing instead of failing, for commands that read files. A context
	// that is asked for by name is still required.
	KubeOptional bool
	// Demo means that Etcd holds sample data. No kubeconfig is read, and there is no API server.
	Demo bool
	// Memory is where recognized clusters are remembered. It may be nil.
	Memory *Memory
	// Log receives what failing credential plugins write to standard error. If nil, that is discarded.
	Log io.Writer
	// Logins keeps the credential plugins of all clusters that share it from opening a login each. It may be nil.
	Logins *credentials.Gate
	// LogIn is for a context that is opened on behalf of a command, to log in before the first request. It may be nil.
	LogIn func(context.Context, ...*Cluster) error
	// Requests is where every request is written down. It may be nil.
	Requests guard.Log
	// OnOverride is called by Open with [Identity.Override], unless that is empty. It may be nil.
	OnOverride func(warning string)
	// Prometheus is the address from --prometheus, for the first context. PrometheusOf, which may be nil, has the configured ones.
	Prometheus   string
	PrometheusOf func(Identity) PrometheusTarget
	// ForwardOf returns what is configured for reaching a context's etcd through its API server. It may be nil.
	ForwardOf func(Identity) ForwardOptions
	// AuditLogs are the paths from --audit-log, for the first context.
	AuditLogs []string
	// Dial replaces the network for requests. Only tests set it.
	Dial dialFunc
}

// EtcdOptions say how to find etcd.
type EtcdOptions struct {
	Endpoints []string // --etcd-endpoints; each element may contain several, separated by commas
	CACert    string   // --etcd-cacert: file
	Cert      string   // --etcd-cert: file
	Key       string   // --etcd-key: file
	// ServerName (--etcd-tls-server-name) is what the members' certificates must name, instead of their endpoints' hosts.
	ServerName string
	// MetricsURLs are the URLs of the members' metrics (--etcd-metrics-urls). Each element may contain several,
	// separated by commas. If empty, fathom looks at the static pod manifests and then tries the client URLs.
	MetricsURLs []string
	Prefix      string // --etcd-prefix: the prefix of the API server's keys; if empty, fathom finds it
	HostRoot    string // --host-root: where the control-plane node's file system is mounted; default "/"
	// Env reads an environment variable (ETCDCTL_*). Default: os.Getenv.
	Env func(string) string
	// Forward (--etcd-forward) reaches the members' pods through the API server, instead of searching this machine.
	Forward bool
	// Disabled turns off the search for etcd. Why is the reason to show to the user.
	Disabled bool
	Why      string
}

func (o EtcdOptions) getenv(name string) string {
	if o.Env == nil {
		return os.Getenv(name)
	}
	return o.Env(name)
}

// Missing is an optional part that was not found, and how to provide it.
type Missing struct {
	What  string   `json:"what"`            // "Kubernetes API server", "etcd"
	Why   string   `json:"why"`             // one sentence
	Tried []string `json:"tried,omitempty"` // flags, variables and files that were checked
	Fix   string   `json:"fix"`             // one sentence: what to do

	IsRefused bool `json:"-"` // it was configured, but fathom does not connect
}

// Identity says what fathom is connected to. It is always on screen. All of it is untrusted text.
type Identity struct {
	Context   string `json:"context,omitempty"`
	Cluster   string `json:"cluster,omitempty"`
	User      string `json:"user,omitempty"` // followed by "as X" when impersonating
	Server    string `json:"server,omitempty"`
	Namespace string `json:"namespace,omitempty"` // from the context or -n; "default" if neither names one
	Named     bool   `json:"-"`                   // the context or -n names the namespace
	// Source is the kubeconfig file, "in-cluster" or "flags".
	Source string `json:"source,omitempty"`
	// Override warns that the context's cluster or user hides a different one in another kubeconfig file.
	Override string `json:"override,omitempty"`
}

// Cluster is a connection to an API server, an etcd, or both. Open creates it without any network traffic.
type Cluster struct {
	opt        Options
	guard      *guard.Guard
	route      Route
	kube       *Kube
	etcd       *Etcd
	missing    []Missing
	identity   Identity
	others     []string // names of the other contexts
	recognizer *recognizer
	prometheus PrometheusTarget // the named one

	isEtcdNamed bool

	wantedForward ForwardOptions // until ForwardEtcd is called
	forward       *EtcdForward
	forwardNotice string
}

// Kube returns the API server, or nil if there is none.
func (c *Cluster) Kube() *Kube { return c.kube }

// Etcd returns the etcd, or nil if there is none.
func (c *Cluster) Etcd() *Etcd { return c.etcd }

// Missing returns what was not found, what was tried, and how to provide it.
func (c *Cluster) Missing() []Missing { return c.missing }

// ReadOnly reports whether the guard refuses changes.
func (c *Cluster) ReadOnly() bool { return c.guard.ReadOnly() }

// Guard returns the guard that checks every request to this cluster.
func (c *Cluster) Guard() *guard.Guard { return c.guard }

// Identity returns what fathom is connected to.
func (c *Cluster) Identity() Identity { return c.identity }

// OtherContexts returns the names of the kubeconfig's other contexts, sorted. They are untrusted text.
func (c *Cluster) OtherContexts() []string { return c.others }

// Options returns the options that were passed to Open. Use WithContext on them to open another context.
func (c *Cluster) Options() Options { return c.opt }

// Close closes all connections. Running requests fail.
func (c *Cluster) Close() {
	if c.kube != nil {
		c.kube.close()
	}
	if c.etcd != nil {
		c.etcd.close()
	}
	if c.forward != nil {
		c.forward.close()
	}
}

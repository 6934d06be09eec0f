package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"k8s.io/client-go/rest"

	"fathom/cluster/discover"
	"fathom/cluster/guard"
	"fathom/internal/mask"
)

// Open finds out what can be reached and creates guarded clients. It reads files, and sends nothing but the DNS queries
// of ETCDCTL_DISCOVERY_SRV. It returns an error if something that was given explicitly (a flag, KUBECONFIG, ETCDCTL_*)
// is wrong. What is merely absent is listed in [Cluster.Missing]. Open also succeeds if there is neither an API server
// nor an etcd; Preflight and Doctor report that.
func Open(o Options) (*Cluster, error) {
	namespace := str(copyFlags(o.Flags).Namespace)
	if err := checkNamespaces(namespace); err != nil {
		return nil, err
	}

	c := &Cluster{opt: o, guard: guard.New(o.ReadOnly).Logging(o.Requests), recognizer: newRecognizer(o.Memory)}
	if err := c.openKube(); err != nil {
		return nil, err
	}
	if err := cmp.Or(c.namePrometheus(), c.openEtcd(), c.prepareForward()); err != nil {
		c.Close()
		return nil, err
	}
	c.recognizer.named(c.identity) // before the server is set to etcd's, because then no API server was named
	if c.kube == nil {             // -n also applies to dumps, snapshots and etcd
		c.identity.Namespace, c.identity.Named = namespace, namespace != ""
	}
	if c.kube == nil && c.etcd != nil {
		c.identity.Server, c.identity.Source = c.etcd.members[0].Endpoint, c.etcd.source
	}
	return c, nil
}

func (c *Cluster) openKube() error {
	k, err := loadKube(c.opt)
	if err == nil {
		k.config.Dial = dialAndRecognize(c.opt.dialer(5*time.Second), c.recognizer)
		c.kube, err = newKube(k.config, c.guard, c.opt.Log)
		if err != nil {
			err = &kubeProblem{why: fmt.Sprintf("%s: %s", k.where(), mask.OneLine(err.Error())), fix: fixKube, explicit: k.explicit}
		}
	}
	if err == nil {
		c.identity, c.others, c.kube.cert = k.identity, k.others, k.cert
		c.route = k.route
		if k.identity.Override != "" && c.opt.OnOverride != nil {
			c.opt.OnOverride(k.identity.Override)
		}
		if c.kube.login != nil {
			c.kube.login.Reload = rereader(c.opt, k.identity.Context, k.config.Host)
			c.kube.login.WatchKubeconfig(k.files)
			c.kube.login.Gate = c.opt.Logins
			c.kube.login.Context = k.identity.Context
		}
		return nil
	}
	var p *kubeProblem
	if !errors.As(err, &p) || p.explicit && !c.opt.tolerates(p) {
		return err
	}
	c.missing = append(c.missing, Missing{What: WhatKube, Why: p.why, Tried: p.tried, Fix: p.fix})
	return nil
}

// rereader reads the configuration of a context again. It rejects credentials for another server, because they would be
// sent to this one. Like [dialAndRecognize], it must not refer to the Cluster.
func rereader(o Options, context, server string) func() (*rest.Config, error) {
	o.Flags = copyFlags(o.Flags)
	if context != "" {
		o.Flags.Context = &context
	}

	return func() (*rest.Config, error) {
		k, err := loadKube(o)
		if err != nil {
			return nil, err
		}
		if k.config.Host != server {
			return nil, fmt.Errorf("%s now points to a different server", k.where())
		}
		return k.config, nil
	}
}

// The parts that can be missing.
const (
	WhatKube = "Kubernetes API server"
	WhatEtcd = "etcd"
)

func (c *Cluster) openEtcd() error {
	o := c.opt.Etcd
	if o.Disabled {
		c.withoutEtcd(cmp.Or(o.Why, "etcd access is disabled"), "pass --etcd-endpoints")
		return nil
	}
	switch {
	case o.Forward && len(o.Endpoints) > 0:
		return errors.New("--etcd-forward finds the members by itself: remove it, or --etcd-endpoints")
	case o.Forward && !c.ReadOnly():
		return nil
	case o.Forward: // it is ignored, and so are the certificates that were given for it
		o.CACert, o.Cert, o.Key = "", "", ""
	}
	f, missing, err := discover.Find(discover.Options{
		Endpoints: o.Endpoints, CACert: o.CACert, Cert: o.Cert, Key: o.Key, Prefix: o.Prefix, HostRoot: o.HostRoot, Env: o.Env,
	})
	if err != nil {
		return err
	}
	if missing != nil {
		if c.kube != nil && !c.ReadOnly() {
			missing.Fix += ". If etcd runs as pods, pass --etcd-forward or press ctrl+e"
		}
		c.withoutEtcd(missing.Why, missing.Fix, missing.Tried...)
		return nil
	}
	c.isEtcdNamed = f.Explicit
	given, err := metricsURLs(o.MetricsURLs)
	if err != nil {
		return err
	}
	e := &Etcd{source: f.Source, given: f.Explicit, guard: c.guard, opt: c.opt, connected: c.recognizer.again, metrics: given, localMetrics: f.Metrics}
	e.guesses, e.ownPeerURLs = f.Guesses, f.OwnPeerURLs
	e.settings = f.Settings
	if f.Prefix != "" {
		e.prefix.known.Store(&f.Prefix)
	}
	if f.User != "" {
		e.account = newAccount(f.User, f.Password)
	}
	if e.account != nil && c.ReadOnly() {
		e.account = nil
		if f.Cert == "" {
			c.missing = append(c.missing, Missing{
				What: WhatEtcd, IsRefused: true,
				Why: "read-only mode blocks etcd password authentication, because each login is a Raft proposal",
				Fix: "use a client certificate whose common name is an etcd user with read permission, or set ETCDCTL_AUTH_JWT_TOKEN",
			})
			return nil
		}
	}
	cfg, leaf, err := etcdTLS(f)
	if err == nil {
		e.tls = cfg
		if cfg != nil {
			cfg.ServerName = cmp.Or(o.ServerName, f.ServerName)
		}
		e.plain = e.newPlain()
		if f.SkipVerify {
			e.skipVerifying(f.Endpoints)
		}
		e.cert = ClientCertificate{Use: "client certificate for etcd", Source: f.Cert, Leaf: leaf}
		for _, u := range f.Endpoints {
			if err = e.add(u, false); err != nil {
				break
			}
		}
	}
	if err != nil {
		e.close()
		if f.Explicit {
			return fmt.Errorf("%s (from %s): check that --etcd-cacert, --etcd-cert and --etcd-key are readable, and that the key matches the certificate", mask.OneLine(err.Error()), f.Source)
		}
		c.withoutEtcd(fmt.Sprintf("%s (from %s)", mask.OneLine(err.Error()), f.Source), "pass --etcd-endpoints, --etcd-cacert, --etcd-cert and --etcd-key")
		return nil
	}
	c.etcd = e
	return nil
}

// withoutEtcd records why there is no etcd.
func (c *Cluster) withoutEtcd(why, fix string, tried ...string) {
	c.missing = append(c.missing, Missing{What: WhatEtcd, Why: why, Tried: tried, Fix: fix})
}

// request is what net/http writes before the cause of an error.
var request = regexp.MustCompile(`\b(Get|Head|Post|Put|Patch|Delete) "[^"]*": `)

// OpenEtcd is like [Open] for an etcd whose options are complete. It does not look at kubeconfigs, the environment or
// the node's files, and is always read-only. It is used for the temporary member of a restore drill.
func OpenEtcd(o EtcdOptions) (*Cluster, error) {
	o.Env = func(string) string { return "" }
	c := &Cluster{opt: Options{ReadOnly: true, Etcd: o}, guard: guard.New(true), recognizer: newRecognizer(nil)}
	if err := c.openEtcd(); err != nil {
		return nil, err
	}
	if c.etcd == nil {
		c.Close()
		return nil, errors.New("no etcd endpoint specified")
	}
	return c, nil
}

// TakeEtcd gives a cluster that was opened without an etcd the one that o finds, if it belongs to this cluster. Use it
// after switching contexts: the etcd that was given or found on this machine may belong to either context. free means
// that the first context's API server has never answered, so there is no proof that the etcd belongs to it; in that
// case, the etcd is used unless something suggests otherwise. The result is in [Cluster.Etcd] and [Cluster.Missing].
// Call TakeEtcd before anything else uses the cluster.
func (c *Cluster) TakeEtcd(ctx context.Context, o EtcdOptions, free bool) {
	if c.etcd != nil || o.Disabled || o.Forward {
		return
	}
	without := c.opt.Etcd
	c.opt.Etcd = o
	c.missing = slices.DeleteFunc(c.missing, func(m Missing) bool { return m.What == WhatEtcd })
	if err := c.openEtcd(); err != nil {
		c.withoutEtcd(err.Error(), "pass --etcd-endpoints")
	}
	if c.etcd == nil {
		return
	}
	r := c.Recognize(ctx)
	if v := r.Verdict(); v == Same || free && v != Different {
		return
	}
	c.etcd.close()
	c.etcd, c.opt.Etcd = nil, without
	c.isEtcdNamed = false
	c.withoutEtcd("the configured endpoints point to "+r.OfEtcd(time.Now()), "start fathom with --context "+c.identity.Context+" and that cluster's --etcd-endpoints")
	c.recognizer.learn(func(r *Recognition) { r.Etcd, r.EtcdID, r.endpoints = Sign{}, 0, "" })
}

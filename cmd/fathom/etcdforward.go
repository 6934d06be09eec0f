package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"fathom/cluster"
	"fathom/internal/config/settings"
	"fathom/internal/private"
	"fathom/internal/safe"
	"fathom/ui/pane"
)

func forwardOptions(s settings.Etcd) (cluster.ForwardOptions, error) {
	caCert, caErr := private.Path(s.CACert.Value)
	cert, certErr := private.Path(s.Cert.Value)
	key, keyErr := private.Path(s.Key.Value)

	return cluster.ForwardOptions{Enabled: s.Forward, CACert: caCert, Cert: cert, Key: key}, errors.Join(caErr, certErr, keyErr)
}

// forwardOf returns the lookup for the file as it is now. The first entry that matches counts.
func (c *config) forwardOf() func(cluster.Identity) cluster.ForwardOptions {
	contexts := c.Contexts

	return func(id cluster.Identity) cluster.ForwardOptions {
		for _, e := range contexts {
			if o, err := forwardOptions(e.Value.Etcd); err == nil && e.Value.Etcd.Line != 0 && isFor(e.Name, id) {
				return o
			}
		}
		return cluster.ForwardOptions{}
	}
}

// forwardEtcd is [cluster.Cluster.ForwardEtcd] for a command that has no screen for the notice.
func forwardEtcd(ctx context.Context, c *cluster.Cluster) {
	c.ForwardEtcd(ctx)
	warnOfForward(c)
}

func warnOfForward(c *cluster.Cluster) {
	if c.ForwardNotice() != "" {
		fmt.Fprintf(os.Stderr, "fathom: %s\n", safe.String(c.ForwardNotice()))
	}
}

var _ pane.EtcdForwarder = (*source)(nil)

// CanForwardEtcd implements pane.EtcdForwarder.
func (s *source) CanForwardEtcd() error {
	switch c := s.env.Cluster; {
	case s.present != s:
		return errors.New("cannot forward to etcd from a saved state: return to the cluster first")
	case c.Etcd() != nil || c.EtcdForward() != nil:
		return errors.New("already connected to etcd")
	case c.ReadOnly():
		return errors.New("cannot forward to etcd: read-only mode blocks port-forwards")
	case s.all.flags.noEtcd:
		return errors.New("cannot forward to etcd: disabled by --no-etcd")
	case c.Kube() == nil:
		return errors.New("cannot forward to etcd without an API server")
	}

	return nil
}

// ForwardEtcd implements pane.EtcdForwarder.
func (s *source) ForwardEtcd(ctx context.Context) (*pane.Source, error) {
	if collector := s.env.Source.Collector(); collector != nil {
		if text, failed := collector.DescribeRecording(); text != "" && !failed {
			return nil, errors.New("reconnecting would interrupt the recording: restart fathom with --etcd-forward")
		}
	}

	opts := s.env.Cluster.Options()
	if name := s.env.Cluster.Identity().Context; name != "" {
		opts.Flags = s.all.opts.WithContext(name).Flags
	}
	opts.Etcd = cluster.EtcdOptions{Forward: true, Prefix: opts.Etcd.Prefix, HostRoot: opts.Etcd.HostRoot, Env: opts.Etcd.Env}
	if first := s.all.opts.Etcd; first.Forward && !s.env.Cluster.Options().Etcd.Disabled { // another attempt
		opts.Etcd = first
	}

	c, err := s.all.openAndLogIn(ctx, opts)
	if err != nil {
		return nil, err
	}
	if c.ForwardEtcd(ctx); c.EtcdForward() == nil {
		c.Close()
		return nil, errors.New(c.ForwardNotice())
	}

	ctx, cancel := context.WithTimeout(ctx, reachPatience)
	defer cancel()
	return s.all.wire(ctx, c)
}

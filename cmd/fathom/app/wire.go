package app

import (
	"context"
	"os"
	"time"

	"fathom/actions"
	"fathom/actions/journal"
	"fathom/actions/registry"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/views"
	kubeviews "fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/etcd"
	"fathom/watchers/etcd/check"
)

// Tick returns the interval between frames, which is longer over SSH.
func Tick(env func(string) string) time.Duration {
	if OverSSH(env) {
		return 250 * time.Millisecond
	}
	return 100 * time.Millisecond
}

// OverSSH reports whether the terminal is at the other end of an SSH connection.
func OverSSH(env func(string) string) bool {
	return env("SSH_TTY") != "" || env("SSH_CONNECTION") != ""
}

// NewProcess returns what all clusters share.
func NewProcess(th *theme.Theme, version string) *views.Process {
	return &views.Process{Theme: th, Now: time.Now, Journal: journal.Default(), Version: version}
}

// Wire starts the watchers of a cluster in a process. The connections then belong to the result, and are closed if there is none.
func Wire(ctx context.Context, p *views.Process, c *cluster.Cluster, onPanic func(run.Panic)) (*views.Env, error) {
	g := run.NewGroup(ctx, onPanic)
	env := &views.Env{Process: p, Cluster: c, Group: g, Changes: run.NewGroup(ctx, onPanic)}
	if k := c.Kube(); k != nil {
		hub, err := watchers.NewHub(g, k.Config(), watchers.Options{
			MinPublish: Tick(os.Getenv), FallbackNamespaces: watchers.Named(c.Identity().Namespace), Client: k.ClientFor,
		})
		if err != nil {
			env.Close()
			return nil, err
		}
		env.Hub, env.Rollout = hub, kubeviews.RolloutOf(hub)
	}
	if e := c.Etcd(); e != nil {
		env.Etcd = etcd.NewWatcher(g, e)
		env.Check = check.New(g, env.Etcd)
	}
	hub, watcher := env.Hub, env.Etcd
	g.Go("which cluster this is", func(ctx context.Context) {
		var change *cluster.Change
		c.KeepRecognized(ctx, func(r *cluster.Recognition) {
			if r.Change != change {
				if change = r.Change; hub != nil && change.Live {
					hub.ReadAgain()
				}
			}
			if watcher != nil {
				watcher.Report("cluster", etcd.Elsewhere(r))
			}
		})
	})
	env.Runner = actions.NewRunner(c, p.Journal, p.Version, registry.Known())
	return env, nil
}

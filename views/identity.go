package views

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"fathom/analysis/controlplane"
	"fathom/cluster"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
)

// identityCache keeps the identity between updates.
type identityCache struct {
	at  time.Time
	key string
	cur pane.Identity
}

// Identity implements pane.Opener. It reads the latest state of the watchers at most ten times a second.
func (c *Catalog) Identity() pane.Identity {
	now := c.env.Now()
	if now.Sub(c.identity.at) < 100*time.Millisecond && c.identity.cur.Gen > 0 {
		return c.identity.cur
	}
	c.identity.at = now
	id := c.env.Cluster.Identity()
	next := pane.Identity{
		Context: safe.String(id.Context), Cluster: safe.String(id.Cluster), User: safe.String(id.User), Server: safe.String(id.Server),
		ReadOnly: c.env.Cluster.ReadOnly(), Health: c.health(now), NeedsLogin: c.env.NeedsLogin(),
	}
	next.Locked = !next.ReadOnly && c.env.Runner != nil && c.env.Runner.Locked()
	next.WithoutKubernetes = c.env.WithoutKubernetes()
	which := c.env.Cluster.Recognition()
	if c.env.IsDemo() {
		next.Context = safe.Lit("demo")
	} else if next.WithoutKubernetes {
		next.Context = safe.Lit("etcd")
	} else if c.env.Cluster.APIServer() == nil {
		next.Context = safe.Lit("etcd only")
		if name := which.EtcdName(); name != "" {
			next.Context, next.Known = safe.Sprintf("%s's etcd", name), safe.Sprintf("last seen %s ago", figure.Age(now.Sub(which.EtcdOf.At)))
		}
	} else {
		next.Known = standing(which, c.env.Raft != nil, now)
	}
	source, news := c.source(now)
	news = cmp.Or(which.Changed(), news, c.env.UnparsedNews(), c.env.hostNews(), c.env.Cluster.ForwardNotice())
	if id.Override != "" && !c.env.Source.ShowsFile() { // neither may hide the other
		news = strings.TrimSpace(id.Override + ". " + news)
	}
	next.Alert, next.Source, next.News = alert(which), source, safe.String(news)
	switch {
	case c.env.Past() != nil && !c.env.Source.ShowsFile(): // the context's own past; its health is that of the present
		next.Known, next.Health = safe.Text{}, nil
	case c.env.isSaved(): // the cluster that fathom is connected to may be another
		next.Context, next.Server, next.Known, next.Alert, next.Health = safe.Text{}, safe.Text{}, safe.Text{}, nil, nil
	}
	key := fmt.Sprint(next)
	if key != c.identity.key {
		c.identity.key = key
		for _, other := range c.env.Cluster.OtherContexts() {
			next.Others = append(next.Others, safe.String(other))
		}
		next.Gen = c.identity.cur.Gen + 1
		c.identity.cur = next
	}
	return c.identity.cur
}

// standing says how certain the name of the API server's cluster is. That a tenant may not read kube-system is normal,
// and only matters if there is an etcd to compare with.
func standing(r *cluster.Recognition, hasEtcd bool, now time.Time) safe.Text {
	switch {
	case r.Kube.State == cluster.Told, r.Kube.State == cluster.Withheld && !hasEtcd:
		return safe.Text{}
	case r.Kube.State != cluster.Silent:
		return safe.Lit("cluster ID unknown")
	case r.Last != nil:
		return safe.Sprintf("last seen %s ago", figure.Age(max(0, now.Sub(r.Last.At))))
	}
	return safe.Lit("not connected yet")
}

// alert says in the first line that etcd belongs to another cluster, or that the context has led to another one since
// fathom was started.
func alert(r *cluster.Recognition) []safe.Text {
	switch {
	case r.Verdict() != cluster.Different && r.Change != nil && r.Change.Live:
		return []safe.Text{safe.Sprintf("cluster changed at %s", r.Change.Since.Format("15:04")), safe.Lit("cluster changed")}
	case r.Verdict() != cluster.Different:
		return nil
	case r.EtcdOf != nil:
		return []safe.Text{safe.Sprintf("etcd %x belongs to %s", r.EtcdID, r.EtcdName()), safe.Sprintf("%s's etcd", r.EtcdName()), safe.Lit("other cluster's etcd")}
	}
	return []safe.Text{safe.Sprintf("etcd %x belongs to another cluster", r.EtcdID), safe.Lit("another cluster's etcd"), safe.Lit("other cluster's etcd")}
}

// health says in the first line whether the API server and etcd answer.
func (c *Catalog) health(now time.Time) []draw.Span {
	var out []draw.Span
	add := func(st theme.Style, text string) {
		out = append(out, draw.Span{Text: safe.Sprintf("%c %s ", c.env.Theme.StateGlyph(st), safe.String(text)), Style: st})
	}
	if c.env.Hub != nil && (c.env.Source == nil || c.env.Hub.API() != nil) {
		add(apiHealth(c.env.ControlPlane().Report(), now))
	}
	if c.env.Raft != nil {
		add(etcdHealth(c.env.Raft.Report()))
	}
	return out
}

func apiHealth(r *controlplane.Report, now time.Time) (theme.Style, string) {
	v := r.APIServer

	var age string
	if !v.Since.IsZero() {
		age = " " + figure.Age(now.Sub(v.Since))
	}

	switch {
	case v.Cause == controlplane.StateLoggingIn:
		return theme.Warn, v.Cause
	case v.Cause == controlplane.LoginNeeded:
		return theme.Bad, v.Cause
	case v.Health == finding.Down:
		return theme.Bad, "API " + v.Cause + age
	case v.Cause == controlplane.StateThrottled:
		return theme.Warn, "API " + v.Cause
	case v.Health == finding.Degraded: // one of several, while the endpoint answers
		return theme.Warn, "API up, " + v.Cause
	case v.Cause == controlplane.StateAsking:
		return theme.Pending, "API"
	default:
		return theme.Good, "API up"
	}
}

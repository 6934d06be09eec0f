package etcd

import (
	"testing"
	"time"

	"fathom/cluster"
	"fathom/internal/testutil/testviews"
	"fathom/theme"
	"fathom/views"
	"fathom/views/list"
	"fathom/watchers"
	"fathom/watchers/etcd/keys"
	"fathom/watchers/feed"
)

// pictureEnv returns an environment without a cluster.
func pictureEnv(ascii bool) *views.Env {
	return &views.Env{Cluster: &cluster.Cluster{}, Theme: theme.New(theme.Options{ASCII: ascii, NoColor: ascii}), Now: func() time.Time { return testviews.Now },
		Scans: &keys.SpaceScans{}}
}

// rowsOf returns the rows of a list.
func rowsOf[R feed.Row](p *list.Pane) (rows []R) {
	p.Sync()
	for _, r := range p.Shown.All() {
		rows = append(rows, r.(R))
	}
	return rows
}

// envOf returns an environment with a cluster, until the test ends.
func envOf(t *testing.T, c *cluster.Cluster) *views.Env {
	env := pictureEnv(false)
	env.Cluster, env.Group = c, testviews.Group(t)
	env.Changes = env.Group.Child()
	if k := c.Kube(); k != nil {
		hub, err := watchers.NewHub(env.Group, k.Config(), watchers.Options{Client: k.ClientFor})
		if err != nil {
			t.Fatal(err)
		}
		env.Hub = hub
	}
	return env
}

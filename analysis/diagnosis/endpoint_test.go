package diagnosis

import (
	"testing"
	"time"

	"fathom/analysis/controlplane"
	"fathom/internal/run"
	"fathom/test/kit/testclock"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testraft"
	"fathom/test/kit/testwatch"
	"fathom/watchers"
	"fathom/watchers/feed"
)

func TestDeadAPIServerComesFirstInEveryNamespace(t *testing.T) {
	for _, c := range []struct {
		name, namespace string
		etcd            func(*testraft.Cluster)
		want            string
	}{
		{"all namespaces", "", nil, "apiserver endpoint"},
		{"one namespace", "shop", nil, "apiserver endpoint"},
		{"above a stopped member", "", func(c *testraft.Cluster) { c.Stop(3) }, "apiserver endpoint"},
		{"below a lost quorum", "shop", func(c *testraft.Cluster) { c.LoseQuorum() }, "etcd cluster"},
	} {
		testclock.Run(t, c.name, func(t *testing.T) {
			group := run.NewGroup(t.Context(), nil)
			t.Cleanup(group.Stop)

			api := testwatch.NewAPI(t)
			api.Stop()
			service := New(testorigin.HubOf(api, watchers.Options{BeatTimeout: time.Second}), nil)

			if c.etcd != nil {
				staged := testraft.New(3, time.Now())
				c.etcd(staged)
				service.ControlPlane().Consult(controlplane.Witnesses{Etcd: fixedJudge{staged.Report()}})
			}

			view := service.Incidents(group, Scope{Namespace: c.namespace}, &Request{})
			t.Cleanup(view.Close)
			list := view.Feed(feed.Query{Key: func(r feed.Row) feed.SortKey { return r.(*Entry).Order }, Sort: "cause"})
			t.Cleanup(list.Close)

			<-time.After(10 * time.Second) // of the bubble's clock

			rows := list.Snapshot()
			if rows.Len() == 0 {
				t.Fatalf("no row: %+v", rows.State)
			}
			if got := Describe(rows.Row(0).(*Entry).ObjectName()); got != c.want {
				t.Errorf("the first row is about %s, want %s", got, c.want)
			}
		})
	}
}

package fleet

import (
	"testing"
	"testing/synctest"
	"time"

	"fathom/internal/testutil/testenv"
	"fathom/internal/testutil/testorigin"
	"fathom/internal/testutil/testviews"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/kube/diagnose"
	"fathom/watchers/feed"
)

const (
	slowWorkload = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db, creationTimestamp: "2000-01-01T00:00:00Z"},
		spec: {replicas: 1}, status: {replicas: 1, updatedReplicas: 1}}`
	slowPod = `{apiVersion: v1, kind: Pod, metadata: {name: db-0, namespace: shop, creationTimestamp: "2000-01-01T00:00:00Z",
			ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]},
		spec: {nodeName: a, containers: [{name: app, readinessProbe: {tcpSocket: {port: 80}}}]},
		status: {phase: Running, startTime: "2000-01-01T00:00:00Z", conditions: [{type: Ready, status: "False", lastTransitionTime: "2000-01-01T00:00:00Z"}],
			containerStatuses: [{name: app, started: true, state: {running: {startedAt: "2000-01-01T00:00:00Z"}}}]}}`
)

func TestMergedFaultsCountStartingWorkloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var members []*views.Member
		for _, name := range []string{"eu", "us"} {
			origin := testorigin.New()
			if name == "us" {
				origin.PutYAML(t, slowWorkload, slowPod)
			}

			env := testenv.OfOrigin(t, origin)
			members = append(members, &views.Member{Name: name, Env: env, Catalog: views.NewCatalog(env, []views.View{diagnose.FaultsView().Merging()}, "shop")})
		}

		first := members[0].Env
		catalog, err := NewCatalog(&views.Env{Process: first.Process, Group: first.Group, Members: members})
		if err != nil {
			t.Fatal(err)
		}
		p, err := catalog.Pane(pane.Ref{View: "faults", Namespace: "shop"})
		if err != nil {
			t.Fatal(err)
		}
		p.Open()
		t.Cleanup(p.Close)

		for range 90 {
			<-time.After(time.Second) // of the bubble's clock
			p.Sync()
		}

		caveat := p.Title().Caveat
		testviews.MustSay(t, caveat.Mark, "us: 1 starting")
		testviews.MustSay(t, caveat.Text, "StatefulSet shop/db")
	})
}

func TestSurveyCountsStartingWorkloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := testenv.OfOrigin(t, testorigin.New().PutYAML(t, slowWorkload, slowPod))

		s := newSurvey(clusterRow{member: &views.Member{Name: "us", Env: env}, status: Status{Phase: Live}}, feed.NewStaticSource(env.Group))
		s.open()
		defer s.close()

		<-time.After(90 * time.Second) // of the bubble's clock
		s.findWorstFault()

		columns := clusterColumns()
		worst := columns[len(columns)-1]
		if shown, _ := worst.Cell(&s.row, time.Now()); shown != "none; 1 starting, not ready yet" || worst.Printed(&s.row) != "none" {
			t.Errorf("shows %q, and prints %q", shown, worst.Printed(&s.row))
		}
	})
}

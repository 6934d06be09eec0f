package diagnose

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fathom/test/kit/testenv"
	"fathom/test/kit/testorigin"
	"fathom/test/kit/testraft"
	"fathom/views/kube"
)

func TestOnlyNewIncidentsAreAnnouncedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := testorigin.New().PutYAML(t, lacking("old", "flags"))
		env := testenv.OfOrigin(t, origin)
		if AnnounceIncidents(env, "") != nil {
			t.Error("it announces without --notify")
		}

		search := kube.WatchIncidents(env, "")
		defer search.Close()
		faults := search.Feed(kube.WorstIncidentFirst())
		defer faults.Close()

		a := &announcer{began: time.Now(), seenAt: map[string]time.Time{}}
		newsOfAMinute := func() string {
			var news []string
			for range 60 {
				<-time.After(time.Second)
				news = append(news, a.newsOfFaults(faults.Snapshot(), time.Now())...)
			}
			return strings.Join(news, "; ")
		}

		if news := newsOfAMinute(); news != "" || faults.Snapshot().Len() != 1 {
			t.Errorf("the %d faults of the start are announced as %q", faults.Snapshot().Len(), news)
		}

		origin.PutYAML(t, lacking("api", "settings"), lacking("web", "settings"))
		if news, want := newsOfAMinute(), "Pod shop/api: configuration"; news != want {
			t.Errorf("got %q, want %q", news, want)
		}
	})
}

func TestLostLeaderAndQuorumAreAnnouncedOnce(t *testing.T) {
	fresh := func() *testraft.Cluster { return testraft.New(3, time.Now()) }
	a := &announcer{}

	for i, step := range []struct {
		cluster *testraft.Cluster
		want    string
	}{
		{fresh().LoseQuorum(), ""}, // found at the start
		{fresh().Elect(1), ""},
		{fresh().Elect(2), ""},
		{fresh().Elect(1).Stop(2), "etcd has lost its leader " + fresh().Member(2).GetName()},
		{fresh().Elect(1).Stop(2), ""},
		{fresh().LoseQuorum(), "etcd has lost its quorum"},
		{fresh().LoseQuorum(), ""},
	} {
		if got := strings.Join(a.newsOfEtcd(step.cluster.Report()), "; "); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

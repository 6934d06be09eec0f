package fleet

import (
	"testing"
	"time"

	"fathom/views"
	"fathom/watchers/feed"
)

func TestSummaryIsCompleteOnlyIfEveryClusterAnswers(t *testing.T) {
	members := []*views.Member{{Name: "eu"}, {Name: "us"}}

	for _, phase := range []Phase{Connecting, Login, LoginNeeded, Stale, Forbidden, Unreachable} {
		summary := Summary{Members: members, Statuses: []Status{{Phase: Live}, {Phase: phase}}}

		state := summary.State()
		if !state.Partial || state.Why != "without us ("+string(phase)+")" || summary.Count() != "1 of 2 clusters" {
			t.Errorf("with one cluster %s: %s, %+v", phase, summary.Count(), state)
		}
	}

	summary := Summary{Members: members, Statuses: []Status{{Phase: Live}, {Phase: NotServed}}}
	if state := summary.State(); state != (feed.State{Phase: feed.Live}) || summary.Count() != "2 clusters" {
		t.Errorf("with a kind that one cluster lacks: %s, %+v", summary.Count(), state)
	}
}

func TestSummaryIsAsOldAsItsOldestCluster(t *testing.T) {
	oldest := time.Unix(100, 0)
	summary := Summary{
		Members:  []*views.Member{{Name: "eu"}, {Name: "us"}},
		Statuses: []Status{{Phase: Stale, Since: oldest.Add(time.Minute)}, {Phase: Stale, Since: oldest}},
	}

	if state := summary.State(); state.Phase != feed.Stale || !state.Since.Equal(oldest) {
		t.Errorf("the state is %+v", state)
	}
}

func TestNoFaultsNeedsACompleteSearch(t *testing.T) {
	live := Status{Phase: Live}

	for want, row := range map[string]clusterRow{
		"? none found, but not all could be read: nodes": {status: live, search: feed.State{Phase: feed.Denied, Why: "nodes"}},
		"0 none":       {status: live, search: feed.State{Phase: feed.Live}},
		"? checking…":  {status: live, search: feed.State{Phase: feed.Live, Doing: "reading pods"}},
		"? timeout":    {status: Status{Phase: Stale, Why: "timeout"}, search: feed.State{Phase: feed.Live}},
		"2+ OOMKilled": {status: live, search: feed.State{Phase: feed.Live, Partial: true}, faults: 2, worst: "OOMKilled"},
		"? none found, but not all could be read: pods": {status: live, search: feed.State{Phase: feed.Live, Partial: true, Why: "pods"}},
	} {
		count, _ := row.describeFaultCount()
		worst, _ := row.describeWorst()

		if got := count + " " + worst; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestA401IsNeverCalledForbidden(t *testing.T) {
	for rows, want := range map[feed.Phase]Phase{
		feed.Connecting: LoginNeeded,
		feed.Denied:     LoginNeeded,
		feed.Live:       Live, // a watch outlives its credentials
		feed.Stale:      Stale,
	} {
		if got := combine(Status{Phase: LoginNeeded, rejected: true}, feed.State{Phase: rows}); got.Phase != want {
			t.Errorf("rows %v: %s, want %s", rows, got.Phase, want)
		}
	}
}

func TestStatusCombinesConnectionAndRows(t *testing.T) {
	for _, test := range []struct {
		connection Phase
		rows       feed.Phase
		want       Phase
	}{
		{Live, feed.Live, Live},
		{Live, feed.Connecting, Connecting},
		{Live, feed.Stale, Stale},
		{Live, feed.Denied, Forbidden},
		{Live, feed.Unsupported, NotServed},
		{Login, feed.Live, Login},
		{LoginNeeded, feed.Stale, LoginNeeded},
		{Unreachable, feed.Connecting, Unreachable},
		{Stale, feed.Live, Stale},
		{Stale, feed.Connecting, Unreachable}, // there are no rows to be stale
		{Stale, feed.Unsupported, Stale},
		{Connecting, feed.Stale, Connecting}, // just after a login
	} {
		if got := combine(Status{Phase: test.connection}, feed.State{Phase: test.rows}); got.Phase != test.want {
			t.Errorf("connection %s, rows %v: %s, want %s", test.connection, test.rows, got.Phase, test.want)
		}
	}
}

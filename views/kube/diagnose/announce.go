package diagnose

import (
	"context"
	"maps"
	"time"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/diagnosis"
	"fathom/analysis/raft"
	"fathom/internal/figure"
	"fathom/internal/finding"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/views"
	"fathom/views/kube"
	"fathom/watchers/feed"
)

const (
	announceEvery = time.Second
	// startTime is how long it may take to find what was broken before fathom started, if the search cannot be completed.
	startTime = 30 * time.Second
	// relapseTime is how long an incident must have been gone before its return is news.
	relapseTime = 10 * time.Minute
)

// announcer finds the news for --notify, whichever view is on screen.
type announcer struct {
	began       time.Time
	wasComplete bool                 // the faults of the start are known
	seenAt      map[string]time.Time // by incident

	hadQuorum bool
	leader    uint64 // the last one that was seen, until it is announced as lost
}

// AnnounceIncidents notifies of new critical faults in a selection of namespaces, and of a lost leader or quorum of etcd, until
// the context is closed. It returns nil without --notify.
func AnnounceIncidents(env *views.Env, namespace string) tea.Cmd {
	if env.Notify == "" || env.Notify == "off" {
		return nil
	}

	faults := func() *feed.Snapshot { return &feed.Snapshot{} }
	if env.Hub != nil && !env.WithoutKubernetes() {
		faults = kube.WatchIncidents(env, namespace).Feed(kube.WorstIncidentFirst()).Snapshot
	}

	a := &announcer{began: time.Now(), seenAt: map[string]time.Time{}}
	return a.await(env, faults)
}

func (a *announcer) await(env *views.Env, faults func() *feed.Snapshot) tea.Cmd {
	return env.Go(views.Job{What: "awaiting new incidents"}, func(ctx context.Context) tea.Msg {
		for run.Sleep(ctx, announceEvery, nil) {
			var news []string
			if env.Raft != nil {
				news = a.newsOfEtcd(env.Raft.Report())
			}
			news = append(news, a.newsOfFaults(faults(), time.Now())...)

			if len(news) > 0 {
				text := "fathom " + env.Cluster.Identity().Context + ": " + mask.Line(figure.Some(news, 2))
				return tea.Batch(env.Announce(text), a.await(env, faults))()
			}
		}

		return nil
	})
}

// newsOfFaults names objects and causes, but quotes no log: a notification outlasts the screen.
func (a *announcer) newsOfFaults(faults *feed.Snapshot, now time.Time) (news []string) {
	for _, row := range faults.All() {
		e := row.(*diagnosis.Entry)
		isQuorum := e.Of == diagnosis.Etcd && e.Cause == raft.NoQuorum // that is news of etcd
		if e.Worst < finding.Critical || isQuorum {
			continue
		}

		_, isKnown := a.seenAt[e.ID()]
		isOfTheStart := !a.wasComplete && e.Since.Before(a.began.Add(startTime))
		if !isKnown && !isOfTheStart {
			news = append(news, diagnosis.Describe(e.ObjectName())+": "+e.Cause)
		}
		a.seenAt[e.ID()] = now
	}

	if state := faults.State; state.Phase == feed.Live && state.Doing == "" { // what was not read has not ended
		a.wasComplete = true
		maps.DeleteFunc(a.seenAt, func(_ string, at time.Time) bool { return now.Sub(at) > relapseTime })
	}

	return news
}

// newsOfEtcd is silent about a leadership that was only moved.
func (a *announcer) newsOfEtcd(report *raft.Report) []string {
	if report == nil {
		return nil
	}

	quorum, former := report.Quorum, report.MemberByID(a.leader)
	isGone := quorum.Lost || quorum.NoAnswer

	switch {
	case isGone && a.hadQuorum:
		a.hadQuorum, a.leader = false, 0
		if quorum.NoAnswer {
			return []string{"no etcd member answers"}
		}
		return []string{"etcd has lost its quorum"}
	case former != nil && former.Verdict.Health == finding.Down:
		a.leader = 0
		return []string{"etcd has lost its leader " + former.GetName()}
	case quorum.Has:
		a.hadQuorum = true
		if former == nil || former.Verdict.Health == finding.Fine { // a failed leader is replaced before it is proven down
			a.leader = quorum.Leader
		}
	}

	return nil
}

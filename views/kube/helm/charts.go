package helm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"fathom/analysis/diagnosis"
	"fathom/analysis/helm"
	"fathom/internal/coverage"
	"fathom/internal/run"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
	"fathom/watchers/scan"
)

// releases are the rows of a list of releases. Only the Secret of a release says from which chart it was made, and that can have a megabyte. So
// these are read once, one after the other, while the list is open.
type releases struct {
	verdicts  *diagnosis.Subscription
	hub       *watchers.Hub
	group     *run.Group
	in        kinds.Resource // where Helm keeps them
	namespace string
	of        string // the release whose revisions are listed; empty for the newest revision of each release
	asked     atomic.Pointer[scan.Asked]

	// Only the question uses these.
	secrets map[string]feed.Row    // those of releases, by ID
	charts  map[string]chart       // see chartKey
	rows    map[string]*releaseRow // of the last answer, by ID
}

// chart is the outcome of reading a release's Secret.
type chart struct {
	helm.Summary
	gap    coverage.Gap
	readAt time.Time
}

// chartKey changes when the Secret has to be read again.
func (r *releaseRow) chartKey() string { return r.UID + " " + r.status() }

const (
	chartsPerAnswer    = 20
	chartTimePerAnswer = 200 * time.Millisecond
	chartRetry         = 10 * time.Second // after a server error
)

func newReleases(service *diagnosis.Service, g *run.Group, in kinds.Resource, namespace, of string) *releases {
	verdicts := service.Subscribe(diagnosis.Demand{Namespace: namespace, Resources: []kinds.Resource{diagnosis.Release}, Optional: true})
	return &releases{hub: service.Hub(), verdicts: verdicts, group: g, in: in, namespace: namespace, of: of, charts: map[string]chart{}}
}

func (r *releases) key() watchers.Key { return watchers.Key{GVR: r.in.GVR, Namespace: r.namespace} }

func (r *releases) begin() kube.Search {
	asked := scan.Ask(r.group, r.hub, nil, scan.Question{
		Watches:  []scan.Watch{{Resource: r.in.GVR.Resource, Key: r.key(), Needed: true}},
		Verdicts: r.verdicts,
		Take:     r.takeSecrets,
		Answer:   r.answer,
	})

	r.asked.Store(asked)
	asked.Again()
	return asked
}

func (r *releases) takeSecrets(in watchers.Inputs) {
	full, changes := in.Changes(r.key())
	if full {
		r.secrets = map[string]feed.Row{}
	}

	for before, after := range changes {
		if after == nil {
			delete(r.secrets, before.ID())
		} else if name, _, ok := helm.ParseSecretName(after.GetName()); ok && (r.of == "" || r.of == name) {
			r.secrets[after.ID()] = after
		}
	}
}

// answer lists the releases, and reads a few more charts. A new release is shown before its chart is read.
func (r *releases) answer(ctx context.Context, lists scan.Lists) scan.Answer {
	listed := r.listed(slices.Collect(maps.Values(r.secrets)))
	previous := r.rows
	r.rows = make(map[string]*releaseRow, len(listed))

	var answer scan.Answer
	var due, read int
	began := time.Now()

	for _, row := range listed {
		shown := previous[row.ID()]

		if !lists.Stale && r.isChartDue(&row) {
			due++
			if shown != nil && read < chartsPerAnswer && time.Since(began) < chartTimePerAnswer {
				r.readChart(ctx, lists.Reader, &row)
				read++
			}
		}

		chart := r.charts[row.chartKey()]
		coverage.Record(ctx, chart.gap)

		verdict := r.verdicts.Verdict(diagnosis.Release, &row.Meta)
		row.Summary, row.health, row.problem = chart.Summary, verdict.Health, verdict.Why
		row.cause = verdict.Cause
		if shown == nil || *shown != row {
			shown = &row
		}
		r.rows[row.ID()] = shown
		answer.Rows = append(answer.Rows, shown)
	}

	// Also after the last read, or its duration would delay the next answer.
	if due > 0 {
		answer.Doing = fmt.Sprintf("%d/%d charts", len(listed)-due+read, len(listed))
		if asked := r.asked.Load(); asked != nil {
			asked.Again()
		}
	}

	return answer
}

// listed returns the rows for some Secrets, without their charts.
func (r *releases) listed(secrets []feed.Row) (rows []releaseRow) {
	history := map[string][]releaseRow{}
	for _, s := range secrets {
		name, revision, _ := helm.ParseSecretName(s.GetName())
		id := s.GetNamespace() + "/" + name
		history[id] = append(history[id], releaseRow{Meta: *kinds.MetaOf(s), in: r.in, release: name, revision: revision})
	}
	for _, id := range slices.Sorted(maps.Keys(history)) {
		all := history[id]
		slices.SortFunc(all, func(a, b releaseRow) int { return cmp.Compare(a.revision, b.revision) })
		previous := 0
		for i, row := range all {
			row.previous, row.newest, previous = previous, all[len(all)-1].revision, row.revision
			if r.of != "" || i == len(all)-1 {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (r *releases) isChartDue(row *releaseRow) bool {
	chart, known := r.charts[row.chartKey()]
	return !known || chart.gap.Fails() && time.Since(chart.readAt) >= chartRetry
}

func (r *releases) readChart(ctx context.Context, reader watchers.Reader, row *releaseRow) {
	secret := reader.Get(ctx, r.in.GVR, row.Namespace, row.Name)

	read := chart{gap: watchers.GapOf(r.in.GVR.Resource, secret.Err), readAt: time.Now()}
	if secret.Found() {
		read.Summary = helm.Summarize(ctx, secret.Object)
	}

	if ctx.Err() == nil {
		r.charts[row.chartKey()] = read
	}
}

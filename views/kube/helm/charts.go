package helm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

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
// these are read once, while the list is open.
type releases struct {
	verdicts  *diagnosis.Subscription
	hub       *watchers.Hub
	group     *run.Group
	in        kinds.Resource // where Helm keeps them
	namespace string
	of        string // the release whose revisions are listed; empty for the newest revision of each release
	asked     atomic.Pointer[scan.Asked]

	// Only the question uses these.
	secrets map[string]feed.Row // those of releases, by ID
	listed  []releaseRow        // made from secrets, without charts; nil after these have changed
	mayList bool                // no list has been tried for the charts of listed
	charts  map[chartKey]chart
	rows    map[string]*releaseRow // of the last answer, by ID
}

// chart is the outcome of reading a release's Secret.
type chart struct {
	helm.Summary
	gap    coverage.Gap
	readAt time.Time
}

// chartKey changes when the Secret has to be read again.
type chartKey struct{ namespace, name, uid, status string }

func (r *releaseRow) chartKey() chartKey { return chartKey{r.Namespace, r.Name, r.UID, r.status()} }

const (
	chartTimePerAnswer = 200 * time.Millisecond
	chartRetry         = 10 * time.Second // after a server error
)

func newReleases(service *diagnosis.Service, g *run.Group, in kinds.Resource, namespace, of string) *releases {
	verdicts := service.Subscribe(diagnosis.Demand{Namespace: namespace, Resources: []kinds.Resource{diagnosis.Release}, Optional: true})
	return &releases{hub: service.Hub(), verdicts: verdicts, group: g, in: in, namespace: namespace, of: of, charts: map[chartKey]chart{}}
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
		r.listed = nil
	}

	for before, after := range changes {
		if after == nil {
			delete(r.secrets, before.ID())
			r.listed = nil
		} else if name, _, ok := helm.ParseSecretName(after.GetName()); ok && (r.of == "" || r.of == name) {
			r.secrets[after.ID()] = after
			r.listed = nil
		}
	}
}

// answer lists the releases, and reads a few more charts. A new release is shown before its chart is read.
func (r *releases) answer(ctx context.Context, lists scan.Lists) scan.Answer {
	if r.listed == nil {
		r.listed = r.rowsOf(slices.Collect(maps.Values(r.secrets)))
		r.mayList = true
	}

	previous := r.rows
	r.rows = make(map[string]*releaseRow, len(r.listed))

	var due []*releaseRow
	for i := range r.listed {
		if row := &r.listed[i]; previous[row.ID()] != nil && !lists.Stale && r.isChartDue(row) {
			due = append(due, row)
		}
	}
	r.getCharts(ctx, lists.Reader, r.listCharts(ctx, lists.Reader, due))

	var answer scan.Answer
	var unread int

	for _, row := range r.listed {
		shown := previous[row.ID()]
		if !lists.Stale && r.isChartDue(&row) {
			unread++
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
	if len(due)+unread > 0 {
		answer.Doing = fmt.Sprintf("%d/%d charts", len(r.listed)-unread, len(r.listed))
		if asked := r.asked.Load(); asked != nil {
			asked.Again()
		}
	}

	return answer
}

// rowsOf returns the rows for some Secrets, without their charts.
func (r *releases) rowsOf(secrets []feed.Row) (rows []releaseRow) {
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

// listCharts reads charts with one list where that is cheaper than a request for each. It returns the rows that are still due.
func (r *releases) listCharts(ctx context.Context, reader watchers.Reader, due []*releaseRow) []*releaseRow {
	areMostDue := len(due) > max(run.MostAtOnce, len(r.listed)/2)
	isExact := r.namespace == "" || !watchers.Several(r.namespace) // otherwise the list may have Secrets that nobody asked for
	if !r.mayList || !areMostDue || !isExact || !r.hub.Offers().Has(watchers.APIServer) {
		return due
	}

	wanted := sets.New[chartKey]()
	for _, row := range due {
		wanted.Insert(row.chartKey())
	}

	// A failure is no gap, because the requests for single Secrets follow.
	helm.ListPayloads(coverage.Untracked(ctx), reader, r.in, r.namespace, r.of, func(o metav1.Object, payload helm.Payload) {
		key := chartKey{o.GetNamespace(), o.GetName(), string(o.GetUID()), o.GetLabels()["status"]}
		if wanted.Has(key) {
			r.keepChart(ctx, key, chart{Summary: payload.Summarize(ctx), readAt: time.Now()})
		}
	})
	r.mayList = ctx.Err() != nil

	return slices.DeleteFunc(due, func(row *releaseRow) bool { return !r.isChartDue(row) })
}

// getCharts reads as many Secrets as it can begin in the time of one answer.
func (r *releases) getCharts(ctx context.Context, reader watchers.Reader, due []*releaseRow) {
	inTime, cancel := context.WithTimeout(ctx, chartTimePerAnswer)
	defer cancel()

	var mu sync.Mutex
	run.Each(inTime, r.hub.ListsAtOnce(), due, func(_ int, row *releaseRow) {
		secret := reader.Get(ctx, r.in.GVR, row.Namespace, row.Name)

		read := chart{gap: watchers.GapOf(r.in.GVR.Resource, secret.Err), readAt: time.Now()}
		if secret.Found() {
			read.Summary = helm.Summarize(ctx, secret.Object)
		}

		mu.Lock()
		defer mu.Unlock()
		r.keepChart(ctx, row.chartKey(), read)
	})
}

// keepChart drops a chart whose read may have been cut short.
func (r *releases) keepChart(ctx context.Context, key chartKey, read chart) {
	if ctx.Err() == nil {
		r.charts[key] = read
	}
}

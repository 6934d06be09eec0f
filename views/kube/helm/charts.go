package helm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"fathom/analysis/helm"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/views/kube"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

// releases are the rows of a list of releases. Only the Secret of a release says from which chart it was made, and that can have a megabyte. So
// these are read once, one after the other, while the list is open.
type releases struct {
	hub       *watchers.Hub
	group     *run.Group
	in        kinds.Resource // where Helm keeps them
	namespace string
	of        string // the release whose revisions are listed; empty for the newest revision of each release
	board     *feed.StaticSource
	end       context.CancelFunc

	running sync.Mutex              // held while it runs; guards the fields below
	charts  map[string]helm.Summary // see chartKey
	rows    map[string]*releaseRow
	unread  []*releaseRow
	state   feed.State
	refused string // why charts could not be read
}

// chartKey changes when the Secret has to be read again.
func (r *releaseRow) chartKey() string { return r.UID + " " + r.status() }

const (
	chartPause = 10 * time.Millisecond  // between two Secrets
	chartRetry = time.Second            // after the API server has not answered
	chartCheck = 100 * time.Millisecond // how often to look whether there are new releases
)

func newReleases(h *watchers.Hub, g *run.Group, in kinds.Resource, namespace, of string) *releases {
	return &releases{hub: h, group: g, in: in, namespace: namespace, of: of, board: feed.NewStaticSource(g), end: func() {}, charts: map[string]helm.Summary{}}
}

// begin reads until Close is called. What was read before is kept.
func (r *releases) begin() kube.Search {
	ctx, cancel := context.WithCancel(r.group.Context())
	r.end = cancel
	r.group.Go("reading the charts of releases", func(context.Context) { defer cancel(); r.run(ctx) })
	return r
}

// Feed implements kube.Search.
func (r *releases) Feed(q feed.Query) *feed.Feed { return r.board.Open(q) }

// Close implements kube.Search.
func (r *releases) Close() { r.end() }

func (r *releases) run(ctx context.Context) {
	r.running.Lock() // the goroutine that Close interrupted may not have ended yet
	defer r.running.Unlock()
	f := r.hub.Open(watchers.Key{GVR: r.in.GVR, Namespace: r.namespace}, feed.Query{Match: func(s feed.Row) bool {
		name, _, ok := helm.ParseSecretName(s.GetName())
		return ok && (r.of == "" || r.of == name)
	}})
	defer f.Close()
	var seen *feed.Snapshot
	for pause := time.Duration(0); run.Sleep(ctx, pause, nil); {
		if s := f.Snapshot(); s != seen {
			seen = s
			r.take(s)
		}
		if len(r.unread) == 0 {
			pause = chartCheck
			continue
		}
		pause = chartPause
		if err := r.read(ctx, r.unread[0]); err != nil {
			pause = chartRetry
		}
	}
}

// take shows the releases of a snapshot, with the charts that are known.
func (r *releases) take(s *feed.Snapshot) {
	before := r.rows
	listed := r.listed(s.All())
	r.rows, r.unread, r.state = make(map[string]*releaseRow, len(listed)), nil, s.State
	rows := make([]feed.Row, len(listed))
	for i, row := range listed {
		by, known := r.charts[row.chartKey()]
		row.Summary = by
		now := &row
		if was := before[row.UID]; was != nil && *was == row {
			now = was // it counts as unchanged
		}
		if rows[i], r.rows[row.UID] = now, now; !known {
			r.unread = append(r.unread, now)
		}
	}
	r.board.Set(r.progress(), rows...)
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

// progress is the state of the list. As long as charts are read, it says how many are missing.
func (r *releases) progress() feed.State {
	st := r.state
	st.Why = cmp.Or(st.Why, r.refused)
	if n := len(r.rows); st.Phase == feed.Live && len(r.unread) > 0 {
		st.Doing = fmt.Sprintf("%d/%d charts", n-len(r.unread), n)
	}
	return st
}

// read reads the chart of the next release. If it cannot be read, it stays empty. There is only an error if the API server has not answered.
func (r *releases) read(ctx context.Context, row *releaseRow) error {
	var by helm.Summary
	secret, err := r.hub.Object(ctx, r.in.GVR, row.Namespace, row.Name)
	if err == nil {
		by = helm.Summarize(ctx, secret)
	} else if status := apierrors.APIStatus(nil); !errors.As(err, &status) {
		return err
	} else if !apierrors.IsNotFound(err) {
		r.refused = "no charts: " + cluster.Explain(err)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	r.charts[row.chartKey()] = by
	now := *row
	now.Summary = by
	r.rows[row.UID], r.unread = &now, r.unread[1:]
	r.board.Put(r.progress(), &now)
	return nil
}

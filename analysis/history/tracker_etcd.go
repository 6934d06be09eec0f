package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/kinds"
	"fathom/watchers/stored"
	"fathom/watchers/versions"
)

const historySource = "etcd history"

// followHistory reads etcd's history and then follows it. After an error it goes on where it left off.
func (t *Tracker) followHistory(ctx context.Context) {
	for {
		gaps := t.readHistory(ctx)
		interim := false
		t.update(func(f *findings) bool {
			f.following = false
			interim = f.history != nil && f.history.Interim
			return false
		})
		if ctx.Err() != nil {
			return
		}

		t.setGaps(historySource, gaps)
		t.finish(ctx, readingHistory)

		retries := interim || slices.ContainsFunc(gaps, coverage.Gap.Fails)
		if !retries || !run.Sleep(ctx, retryInterval, nil) {
			return
		}
	}
}

// readHistory returns at once if there is no history, and otherwise when the history ends or fails.
func (t *Tracker) readHistory(ctx context.Context) []coverage.Gap {
	if t.query.Unasked {
		return nil
	}

	ctx, ledger := coverage.Track(ctx)

	r := t.request()
	r.follow = !t.isSaved()
	r.caughtUp = func() {
		t.update(func(f *findings) bool {
			f.following = true
			return false
		})
		t.setGaps(historySource, ledger.Gaps())
		t.finish(ctx, readingHistory)
	}

	err := t.etcd.changes(ctx, r)
	if errors.Is(err, stored.ErrRewound) {
		t.noteRewind()
		return t.readHistory(ctx)
	}
	if err != nil {
		return append(ledger.Gaps(), watchers.GapOf(historySource, err))
	}

	return ledger.Gaps()
}

// openEtcd shows the reach and the elections before the changes, which may take long.
func (t *Tracker) openEtcd(ctx context.Context) (*stored.History, error) {
	history, err := t.sources.Chooser.History(ctx)
	if err != nil {
		return nil, err
	}

	t.update(func(f *findings) bool {
		f.history = history
		return true
	})
	t.addElections(history.Elections)

	return history, nil
}

func (t *Tracker) noteRewind() {
	t.etcd = newEtcdSource(t.sources.Chooser, t.openEtcd)

	t.update(func(f *findings) bool {
		now := time.Now()
		f.changes.forgetEtcd()
		f.outages.add(versions.Gap{Since: now.Add(-retryInterval), Until: now, Why: stored.ErrRewound.Error(), Restore: true})

		return true
	})
}

func electionEntry(term uint64, at time.Time, summary string) *Change {
	return &Change{
		Key:       "term " + strconv.FormatUint(term, 10),
		At:        at.Truncate(time.Second),
		Estimated: true,
		Type:      Election,
		Object:    Object{ObjectName: kinds.ObjectName{Kind: "etcd"}},
		Summary:   summary,
		Source:    FromEtcd,
		Warning:   true,
	}
}

// addElections adds the terms in the WAL. One that was seen live is kept, because that names the leader.
func (t *Tracker) addElections(elections []stored.Election) {
	for _, election := range elections {
		entry := electionEntry(election.Term, election.At, fmt.Sprintf("leader election (term %d)", election.Term))
		if t.isNew(entry) {
			t.add(entry)
		}
	}
}

func (t *Tracker) readLiveElections() {
	if t.sources.Etcd == nil || t.sources.Etcd.Snapshot() == nil {
		return
	}

	for _, leadership := range t.sources.Etcd.Snapshot().Timeline {
		if leadership.First || leadership.Term == 0 {
			continue
		}

		summary := fmt.Sprintf("%s elected leader (term %d)", leadership.LeaderName, leadership.Term)
		entry := electionEntry(leadership.Term, leadership.At, summary)
		entry.Estimated = false
		entry.Details = leadership.Before

		if leadership.Leader == 0 {
			entry.Key += " lost"
			entry.Summary = "no leader"
		}
		t.add(entry)
	}
}

// historyGaps returns a row for the start of a history, and one for each hole in it.
func historyGaps(history *stored.History, diffsSince time.Time) []*Change {
	if history == nil || len(history.Spans) == 0 {
		return nil
	}

	var gaps []*Change
	reached := history.Spans[0]

	switch {
	case reached.Restore != "":
		gaps = append(gaps, gapEntry("start", reached.Since, reached.Restore))
	case reached.From > 1 && !diffsSince.Before(reached.Since):
		gaps = append(gaps, gapEntry("start", reached.Since, "etcd history starts here; older rows are inferred and incomplete"))
	}

	for _, span := range history.Spans[1:] {
		if span.From > reached.To+1 {
			summary := fmt.Sprintf("no etcd history for revisions %d to %d", reached.To+1, span.From-1)
			if !reached.Until.IsZero() {
				summary += ", since ~" + figure.Clock(reached.Until)
			}
			gaps = append(gaps, gapEntry(strconv.FormatInt(span.From, 10), span.Since, summary))
		}

		if span.To > reached.To {
			reached = span
		}
	}

	if !history.Ends.IsZero() {
		gaps = append(gaps, gapEntry("end", history.Ends, "etcd history ends here; newer rows are inferred and incomplete"))
	}

	for _, gap := range gaps {
		gap.At = gap.At.Truncate(time.Second)
		gap.Estimated = true
		gap.Source = FromEtcd
	}

	return gaps
}

// describeHistory says how far back each part of a history reaches.
func describeHistory(history *stored.History) []string {
	switch {
	case history == nil:
		return nil
	case history.Origin == nil:
		return append([]string{"No etcd history: " + history.Why + "."}, history.Notes...)
	}

	var parts []string
	for _, span := range history.Spans {
		since := "revision " + strconv.FormatInt(span.From, 10)
		if !span.Since.IsZero() {
			since = "~" + figure.Clock(span.Since)
		}

		part := span.Name + " since " + since
		if !span.Exact {
			part += " (some diffs unknown)"
		}
		parts = append(parts, part)
	}

	notes := []string{"History: " + strings.Join(parts, "; ") + "."}
	if !history.HasSecretUpdates() {
		notes = append(notes, "Of Secrets, a running etcd reports only deletions.")
	}

	return append(notes, history.Notes...)
}
